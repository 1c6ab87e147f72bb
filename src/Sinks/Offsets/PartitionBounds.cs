namespace Pipeline.Sinks.Offsets;

/// <summary>Ingest wrote at From and at Until - 1. Offsets in between may belong to other producers.</summary>
readonly record struct AcceptedRange(int Partition, long From, long Until);

/// <summary>
/// Records a partition's first offset written by Ingest, and its first offset read by events-postgres. If Ingest's is
/// lower, accepted events were lost. Both offsets are in one row, and whichever is recorded second opens the incident.
/// </summary>
static class PartitionBounds
{
    const string OpenIncident = """
        INSERT INTO control.incidents (kind, topic, topic_id, partition, is_event_topic, from_offset, to_offset)
        SELECT 'first_start', topic, topic_id, partition, true, accepted_from, read_from FROM bounds
        WHERE accepted_from < read_from
        ON CONFLICT (topic_id, partition) WHERE kind = 'first_start' DO NOTHING
        """;

    const string RecordRead = $"""
        WITH bounds AS (
            INSERT INTO control.partition_bounds AS b (topic, topic_id, partition, read_from) VALUES ($1, $2, $3, $4)
            ON CONFLICT (topic_id, partition) DO UPDATE SET read_from = coalesce(b.read_from, $4) RETURNING *)
        {OpenIncident}
        """;

    const string RecordAccepted = $"""
        WITH bounds AS (
            INSERT INTO control.partition_bounds AS b (topic, topic_id, partition, accepted_from, accepted_until)
            SELECT $1, $2, * FROM unnest($3::int[], $4::bigint[], $5::bigint[]) ORDER BY 3
            ON CONFLICT (topic_id, partition) DO UPDATE
            SET accepted_from = least(b.accepted_from, excluded.accepted_from),
                accepted_until = greatest(b.accepted_until, excluded.accepted_until)
            RETURNING *)
        {OpenIncident}
        """;

    public static Task RecordReadAsync(
        NpgsqlConnection session,
        ConsumerPartition source,
        long from,
        CancellationToken cancellationToken
    ) =>
        session
            .Command(RecordRead, source.Topic, PartitionHistory.GetKafkaId(source.TopicId), source.Partition, from)
            .RunAsync(cancellationToken);

    public static Task RecordAcceptedAsync(
        NpgsqlDataSource database,
        string topic,
        string topicId,
        IReadOnlyCollection<AcceptedRange> ranges,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(
                RecordAccepted,
                topic,
                topicId,
                ranges.Select(r => r.Partition).ToArray(),
                ranges.Select(r => r.From).ToArray(),
                ranges.Select(r => r.Until).ToArray()
            )
            .RunAsync(cancellationToken);

    /// <returns>The lowest known offset of an accepted event in each partition.</returns>
    public static async Task<Dictionary<int, long>> ReadAcceptedAsync(
        NpgsqlDataSource database,
        string topicId,
        CancellationToken cancellationToken
    )
    {
        const string Select = """
            SELECT partition, accepted_from FROM control.partition_bounds WHERE topic_id = $1 AND accepted_from >= 0
            """;
        return (await database.Command(Select, topicId).ToListAsync<(int, long)>(cancellationToken)).ToDictionary();
    }
}
