using Pipeline.Operations.Erasure;
using static Pipeline.Sinks.Offsets.PartitionHistory;

namespace Pipeline.Operations.Retention;

/// <summary>A topic that Pipeline created, or that an operator handed over.</summary>
/// <param name="OldestRecordAt">No remaining record is older. Null if the last pass found it to be unmanaged.</param>
/// <param name="Problem">Why the last pass couldn't delete what was due.</param>
sealed record ManagedTopic(string Topic, string TopicId, DateTime? OldestRecordAt, string? Problem);

/// <summary>The records of a partition that were stored long enough ago.</summary>
/// <param name="Offset">The offset after the last of them.</param>
/// <param name="LoggedBy">Kafka logged them by this time, allowing a minute for its clock by default.</param>
/// <param name="InfluxOffset">How far events-influx has read. Null if the installation has no InfluxDB.</param>
sealed record DueRecords(int Partition, long Offset, DateTime LoggedBy, long? InfluxOffset);

/// <summary>Records the managed topics, and when their records were stored. The README has the rules.</summary>
sealed class ManagedTopics(NpgsqlDataSource database, RetentionOptions options, TimeProvider clock)
{
    /// <summary>The earlier of two clocks, so that one that is ahead deletes nothing early.</summary>
    const string Cutoff = "least(clock_timestamp(), @now) - @period";

    /// <summary>Leaves out a partition that Kafka has lost records of, until it is read in the new generation.</summary>
    const string OpenPartitions = """
        SELECT o.topic_id, o.partition, o.next_offset, coalesce(h.generation, 0) AS generation FROM pipeline.offsets o
        LEFT JOIN control.partition_heads h ON (h.topic_id, h.partition) = (@topicId, o.partition)
        WHERE consumer = 'events-postgres' AND closed_at IS NULL
            AND o.topic_id = concat(@topicId, '~' || nullif(h.generation, 0))
        """;

    /// <summary>Marks changed offsets. A partition has at most 200 marks that aren't due, and one that is.</summary>
    static readonly string Mark = $"""
        WITH superseded AS (
            DELETE FROM control.stored_marks m WHERE {KafkaIdSql("m.topic_id")} = @topicId AND m.marked_at < (
                SELECT max(marked_at) FROM control.stored_marks
                WHERE {KafkaIdSql("topic_id")} = @topicId AND partition = m.partition AND marked_at < {Cutoff}))
        INSERT INTO control.stored_marks (topic_id, partition, marked_at, next_offset)
        SELECT topic_id, partition, clock_timestamp(), next_offset FROM ({OpenPartitions}) AS o
        WHERE NOT EXISTS (SELECT FROM control.stored_marks m WHERE (m.topic_id, m.partition) = (o.topic_id, o.partition)
            AND (m.next_offset = o.next_offset OR m.marked_at > now() - @period / 200))
        ON CONFLICT DO NOTHING
        """;

    static readonly string SelectDue = $"""
        SELECT o.partition, least(m.next_offset, o.next_offset) AS "offset", m.marked_at + @period / 10000 AS logged_by,
            (SELECT coalesce(p.next_offset, 0) FROM control.erasing_stores
                WHERE store = '{ErasureRequests.InfluxDb}' AND NOT is_given_up) AS influx_offset
        FROM ({OpenPartitions}) AS o
        CROSS JOIN LATERAL (
            SELECT * FROM control.stored_marks WHERE (topic_id, partition) = (o.topic_id, o.partition)
                AND marked_at < {Cutoff} ORDER BY marked_at DESC LIMIT 1) AS m
        LEFT JOIN control.places p ON (p.consumer_group, p.topic_id, p.partition, p.generation)
            = (@influxGroup, @topicId, o.partition, o.generation)
        """;

    /// <summary>How long a record stays after it was stored.</summary>
    public TimeSpan Period => options.Records;

    public Task<List<ManagedTopic>> ListAsync(CancellationToken cancellationToken) =>
        database
            .Command("SELECT topic, topic_id, oldest_record_at, problem FROM control.managed_topics ORDER BY topic")
            .ToListAsync<ManagedTopic>(cancellationToken);

    public Task AddAsync(string topic, string topicId, CancellationToken cancellationToken)
    {
        const string Upsert = """
            INSERT INTO control.managed_topics (topic, topic_id) VALUES ($1, $2)
            ON CONFLICT (topic) DO UPDATE SET topic_id = $2, oldest_record_at = DEFAULT, problem = NULL
            """;
        return database.Command(Upsert, topic, topicId).RunAsync(cancellationToken);
    }

    /// <summary>Saves the result of a pass, unless the topic has been recorded with another id since.</summary>
    public Task SaveAsync(ManagedTopic topic, CancellationToken cancellationToken) =>
        database
            .NamedCommand(
                """
                UPDATE control.managed_topics SET oldest_record_at = @oldestRecordAt, problem = @problem
                WHERE topic_id = @topicId
                """,
                topic
            )
            .RunAsync(cancellationToken);

    /// <summary>Marks how far the topic is stored now, and returns the partitions that have records to delete.</summary>
    public async Task<List<DueRecords>> MarkAndFindDueAsync(
        string topicId,
        string influxGroup,
        CancellationToken cancellationToken
    )
    {
        var values = new
        {
            topicId,
            influxGroup,
            now = clock.GetUtcNow().UtcDateTime,
            Period,
        };
        await database.NamedCommand(Mark, values).RunAsync(cancellationToken);
        return await database.NamedCommand(SelectDue, values).ToListAsync<DueRecords>(cancellationToken);
    }
}
