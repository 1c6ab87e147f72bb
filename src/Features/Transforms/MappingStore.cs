using Pipeline.Sinks.Offsets;

namespace Pipeline.Features.Transforms;

/// <param name="IsMapped">False once an operator has said that it is no longer mapped.</param>
sealed record MappedTopic(string Topic, string Tenant, string Transform, bool IsMapped = true);

/// <summary>The mapped topics, and how far each partition is mapped.</summary>
sealed class MappingStore(NpgsqlDataSource database)
{
    const string Register = """
        INSERT INTO control.mapped_topics SELECT true, * FROM unnest($1::text[], $2::text[], $3::text[])
        ON CONFLICT (topic) DO UPDATE SET (is_mapped, tenant, transform) = (true, excluded.tenant, excluded.transform)
        WHERE mapped_topics IS DISTINCT FROM excluded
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

    /// <returns>Null if no processor has ever had the topic.</returns>
    public async Task<MappedTopic?> ForgetAsync(string topic, CancellationToken cancellationToken) =>
        (
            await database
                .Command(
                    "UPDATE control.mapped_topics SET is_mapped = false WHERE topic = $1 RETURNING topic, tenant, transform, is_mapped",
                    topic
                )
                .ToListAsync<MappedTopic>(cancellationToken)
        ).FirstOrDefault();

    /// <summary>The truncations of the topic. From each one's offset, the records of earlier generations are gone.</summary>
    public Task<List<(string TopicId, int Partition, int Generation, long From)>> ListLossesAsync(
        string topic,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(
                "SELECT topic_id, partition, generation, from_offset FROM control.incidents WHERE topic = $1 AND generation > 0",
                topic
            )
            .ToListAsync<(string, int, int, long)>(cancellationToken);

    public Task RegisterAsync(IReadOnlyList<MappedTopic> topics, CancellationToken cancellationToken) =>
        database
            .Command(
                Register,
                topics.Select(t => t.Topic).ToArray(),
                topics.Select(t => t.Tenant).ToArray(),
                topics.Select(t => t.Transform).ToArray()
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
