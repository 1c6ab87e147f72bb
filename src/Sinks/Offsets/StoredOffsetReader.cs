namespace Pipeline.Sinks.Offsets;

/// <summary>Reads the offsets of the events-postgres consumer in the live revision.</summary>
sealed class StoredOffsetReader(NpgsqlDataSource database)
{
    static readonly string Sql = $"""
        SELECT partition, next_offset FROM pipeline.offsets
        WHERE consumer = 'events-postgres' AND {PartitionHistory.KafkaIdSql("topic_id")} = $1 AND closed_at IS NULL
        """;

    /// <returns>The first offset that is not stored, for each partition that has ever had an owner.</returns>
    public async Task<IReadOnlyDictionary<int, long>> ReadAsync(string topicId, CancellationToken cancellationToken) =>
        (await database.Command(Sql, topicId).ToListAsync<(int, long)>(cancellationToken)).ToDictionary();
}
