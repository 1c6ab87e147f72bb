namespace Pipeline.Sinks.Offsets;

/// <param name="Generation">The partition's generation when the offset was reached.</param>
sealed record SavedOffset(long NextOffset, int Generation, bool IsOlderThanADay)
{
    /// <summary>
    /// The offset to resume from if Kafka has no committed offset. Null if it was saved within the last day. Kafka
    /// can't have expired such a recent offset, so an operator must have deleted it to reread the partition.
    /// </summary>
    public long? FallbackOffset => IsOlderThanADay ? NextOffset : null;
}

/// <summary>
/// A backup of the offsets that consumer groups commit to Kafka, for when Kafka expires them. Here,
/// <see cref="ConsumerPartition.Consumer"/> is the full name of the group.
/// </summary>
sealed class GroupOffsetStore(NpgsqlDataSource database)
{
    const string Select = """
        SELECT next_offset, generation, noted_at < now() - interval '1 day' AS is_older_than_a_day
        FROM control.places WHERE consumer_group = $1 AND topic_id = $2 AND partition = $3
        """;

    /// <summary>
    /// Skips an offset beyond <see cref="PartitionHistory.Head"/>, because saving it would hide that PostgreSQL was
    /// restored to an earlier state.
    /// </summary>
    const string Upsert = """
        INSERT INTO control.places (consumer_group, topic_id, partition, topic, next_offset, generation, noted_at)
        SELECT $1, $2, $3, $4, $5, $6, now() WHERE NOT EXISTS (
            SELECT FROM control.partition_heads WHERE topic_id = $2 AND partition = $3 AND next_offset < $5)
        ON CONFLICT (consumer_group, topic_id, partition)
        DO UPDATE SET next_offset = excluded.next_offset, generation = excluded.generation,
            noted_at = excluded.noted_at
        """;

    public Task<SavedOffset?> ReadAsync(ConsumerPartition source, CancellationToken cancellationToken) =>
        database
            .Command(Select, source.Consumer, source.TopicId, source.Partition)
            .FirstOrDefaultAsync<SavedOffset>(cancellationToken);

    public Task SaveAsync(
        ConsumerPartition source,
        int generation,
        long nextOffset,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(Upsert, source.Consumer, source.TopicId, source.Partition, source.Topic, nextOffset, generation)
            .RunAsync(cancellationToken);
}
