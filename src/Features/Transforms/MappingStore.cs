using Pipeline.Sinks.Offsets;

namespace Pipeline.Features.Transforms;

/// <param name="IsMapped">False once no processor is configured to map it.</param>
sealed record MappedTopic(string Topic, string Tenant, string Transform, bool IsMapped = true);

/// <summary>The mapped topics, and how far each partition is mapped.</summary>
sealed class MappingStore(NpgsqlDataSource database)
{
    const string Register = """
        WITH given AS (SELECT * FROM unnest($1::text[], $2::text[], $3::text[]) AS g (topic, tenant, transform)),
            ended AS (UPDATE control.mapped_topics SET is_mapped = false
                WHERE is_mapped AND topic <> ALL ($1) AND seen_at < now() - $4)
        INSERT INTO control.mapped_topics SELECT now(), true, * FROM given
        ON CONFLICT (topic) DO UPDATE SET (seen_at, is_mapped, tenant, transform) = (now(), true, excluded.tenant, excluded.transform)
        """;

    const string Incident = """
        INSERT INTO control.incidents (kind, topic, topic_id, partition, is_event_topic, from_offset, to_offset)
        """;

    const string Begin = $"""
        WITH new AS (INSERT INTO control.mapped_partitions (topic, topic_id, partition, generation, next_offset)
                VALUES ($1, $2, $3, $4, $5) ON CONFLICT DO NOTHING),
            replaced AS (DELETE FROM control.mapped_partitions WHERE topic = $1 AND topic_id <> $2 RETURNING *)
        {Incident} SELECT 'recreation', topic, topic_id, partition, true, next_offset, next_offset FROM replaced WHERE $6
        """;

    const string Skip = $"""
        WITH skipped AS (UPDATE control.mapped_partitions SET generation = $3, next_offset = $5
            WHERE topic_id = $1 AND partition = $2 AND (generation, next_offset) < ($3, $5) RETURNING *)
        {Incident} SELECT 'expiry', topic, topic_id, partition, true, $4, $5 FROM skipped
        """;

    /// <summary>A previous owner of the partition can't move the position back.</summary>
    const string Advance = """
        UPDATE control.mapped_partitions p SET generation = g.generation, next_offset = g.next_offset
        FROM unnest($1::text[], $2::int[], $3::int[], $4::bigint[]) AS g (topic_id, partition, generation, next_offset)
        WHERE (p.topic_id, p.partition) = (g.topic_id, g.partition) AND (p.generation, p.next_offset) < (g.generation, g.next_offset)
        """;

    public Task<List<MappedTopic>> ListAsync(CancellationToken cancellationToken) =>
        database
            .Command("SELECT topic, tenant, transform, is_mapped FROM control.mapped_topics ORDER BY 1")
            .ToListAsync<MappedTopic>(cancellationToken);

    /// <summary>Records this process's topics, and ends the others that no process has recorded for some time.</summary>
    public Task RegisterAsync(
        IReadOnlyList<MappedTopic> topics,
        TimeSpan endedAfter,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(
                Register,
                topics.Select(t => t.Topic).ToArray(),
                topics.Select(t => t.Tenant).ToArray(),
                topics.Select(t => t.Transform).ToArray(),
                endedAfter
            )
            .RunAsync(cancellationToken);

    /// <param name="topicId">Kafka's id.</param>
    /// <returns>The position of each partition that has ever had an owner.</returns>
    public async Task<Dictionary<int, (string GenerationId, long Next)>> ReadAsync(
        string topicId,
        CancellationToken cancellationToken
    ) =>
        (
            await database
                .Command(
                    "SELECT partition, generation, next_offset FROM control.mapped_partitions WHERE topic_id = $1",
                    topicId
                )
                .ToListAsync<(int Partition, int Generation, long Next)>(cancellationToken)
        ).ToDictionary(p => p.Partition, p => (p.Generation == 0 ? topicId : $"{topicId}~{p.Generation}", p.Next));

    /// <param name="reportsRecreation">Whether an earlier topic with this name opens an incident.</param>
    public Task BeginAsync(
        ConsumerPartition partition,
        long start,
        bool reportsRecreation,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(
                Begin,
                partition.Topic,
                KafkaId(partition),
                partition.Partition,
                Generation(partition),
                start,
                reportsRecreation
            )
            .RunAsync(cancellationToken);

    /// <summary>Moves past records that Kafka deleted before they were mapped, and opens an incident.</summary>
    public Task SkipExpiredAsync(
        ConsumerPartition partition,
        long from,
        long to,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(Skip, KafkaId(partition), partition.Partition, Generation(partition), from, to)
            .RunAsync(cancellationToken);

    public Task AdvanceAsync(
        IReadOnlyList<(ConsumerPartition Partition, long Next)> positions,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(
                Advance,
                positions.Select(p => KafkaId(p.Partition)).ToArray(),
                positions.Select(p => p.Partition.Partition).ToArray(),
                positions.Select(p => Generation(p.Partition)).ToArray(),
                positions.Select(p => p.Next).ToArray()
            )
            .RunAsync(cancellationToken);

    static string KafkaId(ConsumerPartition partition) => PartitionHistory.GetKafkaId(partition.TopicId);

    static int Generation(ConsumerPartition partition) => PartitionHistory.ParseGeneration(partition.TopicId);
}
