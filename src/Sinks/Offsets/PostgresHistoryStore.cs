using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;

namespace Pipeline.Sinks.Offsets;

/// <summary>Stores partition histories in the schema <c>control</c>, for all consumers and revisions.</summary>
/// <remarks>
/// Array parameters are wrapped in subqueries, which hide their lengths from the planner. It would otherwise plan the
/// statement again for each call.
/// </remarks>
sealed class PostgresHistoryStore(
    NpgsqlDataSource database,
    [FromKeyedServices(Dependencies.Postgres)] Breaker postgres
) : IHistoryStore
{
    const string PartitionFilter = "topic_id = $1 AND partition = $2";

    const string SelectRanges = $"""
        SELECT first_offset, next_offset, checksums, offsets FROM control.record_checksums WHERE {PartitionFilter}
        """;

    static readonly string AllGenerationsFilter =
        $"consumer = 'events-postgres' AND {PartitionHistory.KafkaIdSql("topic_id")} = $1 AND partition = $2";

    public async Task<PartitionHistory> OpenAsync(
        string topic,
        string topicId,
        int partition,
        CancellationToken cancellationToken
    )
    {
        var selectHead = $"""
            WITH created AS (
                INSERT INTO control.partition_heads (topic_id, partition) VALUES ($1, $2) ON CONFLICT DO NOTHING)
            SELECT coalesce(h.generation, 0), coalesce(h.next_offset, 0), coalesce(o.topic_id, $1),
                coalesce(o.next_offset, 0)
            FROM (SELECT) AS one LEFT JOIN control.partition_heads h ON {PartitionFilter}
                LEFT JOIN (SELECT * FROM pipeline.offsets WHERE {AllGenerationsFilter} AND closed_at IS NULL) AS o ON true
            """;
        const string SelectLosses = $"""
            SELECT from_offset, to_offset, stops_partition AND acknowledged_at IS NULL AS stops_partition
            FROM control.incidents WHERE {PartitionFilter} AND generation <= $3 ORDER BY generation
            """;
        var history = new PartitionHistory(topic, topicId, partition, []);
        var heads = await QueryAsync<(int, long, string, long)>(selectHead, history, [], cancellationToken);
        var (generation, head, storedId, storedTo) = heads[0];
        if (generation > 0)
            history = history with
            {
                Losses = await QueryAsync<LostTail>(SelectLosses, history, [generation], cancellationToken),
            };
        return history with { Head = head, StoredTo = history.GetResumePosition(storedId, storedTo).Offset };
    }

    public async Task<RecordedRanges?[]> ReadAsync(
        IReadOnlyList<(PartitionHistory History, long From, long Next)> requests,
        CancellationToken cancellationToken
    )
    {
        const string InPartition = "(topic_id, partition) = (p.topic_id, p.partition)";
        const string Select = $"""
            SELECT p.number::int - 1 AS index, h.generation, h.next_offset AS head, r.*
            FROM unnest((SELECT $1), (SELECT $2), (SELECT $3), (SELECT $4))
                    WITH ORDINALITY AS p (topic_id, partition, first, next, number)
                JOIN control.partition_heads h USING (topic_id, partition)
                LEFT JOIN LATERAL (
                    SELECT first_offset, next_offset, checksums, offsets FROM control.record_checksums
                    WHERE {InPartition} AND next_offset > p.first AND first_offset < p.next AND first_offset >= (
                        SELECT coalesce(max(first_offset), 0) FROM control.record_checksums
                        WHERE {InPartition} AND first_offset <= p.first)
                    ORDER BY first_offset) AS r ON true
            ORDER BY r.first_offset
            """;
        object?[] arrays =
        [
            requests.Select(r => r.History.TopicId).ToArray(),
            requests.Select(r => r.History.Partition).ToArray(),
            requests.Select(r => r.From).ToArray(),
            requests.Select(r => r.Next).ToArray(),
        ];
        var recorded = new RecordedRanges?[requests.Count];
        foreach (var rows in (await QueryAsync<Row>(Select, arrays, cancellationToken)).GroupBy(row => row.Index))
            recorded[rows.Key] = new(
                rows.First().Generation,
                rows.First().Head,
                [.. rows.Where(row => row.Checksums is not null).Select(row => row.ToRange())]
            );
        return recorded;
    }

    public async Task<ChecksumRange?> FindLastAsync(
        PartitionHistory history,
        long before,
        CancellationToken cancellationToken
    )
    {
        const string Select = $"""
            ({SelectRanges} AND first_offset < $3 AND (offsets IS NULL OR offsets[1] < least($3, next_offset))
                ORDER BY first_offset DESC LIMIT 1)
            UNION ALL ({SelectRanges} AND first_offset < $3 ORDER BY first_offset LIMIT 1)
            ORDER BY first_offset DESC LIMIT 1
            """;
        return (await QueryAsync<Row>(Select, history, [before], cancellationToken)).FirstOrDefault()?.ToRange();
    }

    public async Task<bool[]> TryAppendAsync(
        IReadOnlyList<(PartitionHistory History, ChecksumRange Range)> ranges,
        bool skipsLocked,
        CancellationToken cancellationToken
    )
    {
        const string IsCurrent =
            "(h.topic_id, h.partition, h.generation, h.next_offset) = (g.topic_id, g.partition, g.generation, g.head)";
        // Commit asynchronously. The batch's commit follows, and flushes this one to disk too.
        var append = $"""
            WITH locked AS MATERIALIZED (
                SELECT g.* FROM unnest((SELECT $1), (SELECT $2), (SELECT $3), (SELECT $4), (SELECT $5), (SELECT $6),
                        (SELECT $7), (SELECT $8)) WITH ORDINALITY
                        AS g (topic_id, partition, generation, head, first, next, checksums, offsets, number)
                    JOIN control.partition_heads h ON {IsCurrent}
                FOR NO KEY UPDATE OF h {(skipsLocked ? "SKIP LOCKED" : "")}),
            head AS (
                UPDATE control.partition_heads h SET next_offset = g.next FROM locked g WHERE {IsCurrent} RETURNING g.*),
            added AS (
                INSERT INTO control.record_checksums (topic_id, partition, first_offset, next_offset, checksums, offsets)
                SELECT topic_id, partition, first, next, checksums::int[], offsets::bigint[] FROM head WHERE first < next)
            SELECT number::int - 1, set_config('synchronous_commit', 'off', true) FROM head
            """;
        object?[] arrays =
        [
            ranges.Select(r => r.History.TopicId).ToArray(),
            ranges.Select(r => r.History.Partition).ToArray(),
            ranges.Select(r => r.History.Generation).ToArray(),
            ranges.Select(r => r.History.Head).ToArray(),
            ranges.Select(r => r.Range.From).ToArray(),
            ranges.Select(r => r.Range.Next).ToArray(),
            ranges.Select(r => ToLiteral(r.Range.Checksums)).ToArray(),
            ranges
                .Select(r => r.Range.Offsets.Length == r.Range.Next - r.Range.From ? null : ToLiteral(r.Range.Offsets))
                .ToArray(),
        ];
        var isAppended = new bool[ranges.Count];
        foreach (var (index, _) in await QueryAsync<(int, string)>(append, arrays, cancellationToken))
            isAppended[index] = true;
        return isAppended;

        // An array can't hold arrays of different lengths.
        static string ToLiteral<T>(T[] numbers) => $"{{{string.Join(',', numbers)}}}";
    }

    public Task<List<StoredOrigin>> ReadOriginsAsync(
        PartitionHistory history,
        long from,
        long next,
        CancellationToken cancellationToken
    )
    {
        var select = $"""
            SELECT o.topic_id, r.* FROM pipeline.offsets o, LATERAL (
                SELECT "offset", true AS is_event, logged_at, received_at, header FROM pipeline.events
                WHERE log_id = o.log_id AND "offset" >= $3 AND "offset" < $4
                UNION ALL
                SELECT "offset", false, logged_at, logged_at, NULL FROM pipeline.dead_letters
                WHERE (consumer, topic_id, partition) = (o.consumer, o.topic_id, o.partition)
                    AND "offset" >= $3 AND "offset" < $4) AS r
            WHERE {AllGenerationsFilter}
            """;
        return QueryAsync<StoredOrigin>(select, history, [from, next], cancellationToken);
    }

    public async Task<bool> TryRecordLossAsync(
        PartitionHistory history,
        Divergence divergence,
        bool isEventTopic,
        CancellationToken cancellationToken
    )
    {
        // Lock in a separate statement, so that the next one sees the ranges that were appended during the wait.
        const string Lock = $"""
            SELECT next_offset FROM control.partition_heads WHERE {PartitionFilter} AND generation = $3 FOR UPDATE
            """;
        const string IsPartition = "topic_id = @topicId AND partition = @partition";
        const string Record = $"""
            WITH head AS (
                UPDATE control.partition_heads SET generation = generation + 1, next_offset = least(next_offset, @from)
                WHERE {IsPartition} RETURNING generation),
            removed AS (DELETE FROM control.record_checksums WHERE {IsPartition} AND first_offset >= @from),
            shortened AS (
                UPDATE control.record_checksums SET next_offset = @from
                WHERE {IsPartition} AND first_offset < @from AND next_offset > @from)
            INSERT INTO control.incidents (topic_id, partition, from_offset, to_offset, topic, is_event_topic,
                lost_after, generation, stops_partition)
            SELECT @topicId, @partition, @from, @to, @topic, @isEventTopic,
                CASE WHEN @lostAfter::timestamptz < now() THEN @lostAfter END, generation, @isEventTopic AND EXISTS (
                SELECT FROM control.retention JOIN control.live USING (revision)
                WHERE @rereadFrom::timestamptz < greatest(ledger_from, ledger_until, rows_from))
            FROM head
            """;
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        var head = await session
            .Command(Lock, history.TopicId, history.Partition, history.Generation)
            .FirstOrDefaultAsync<long?>(cancellationToken);
        if (head is null)
            return false;
        await session
            .NamedCommand(
                Record,
                new
                {
                    history.TopicId,
                    history.Partition,
                    from = divergence.Offset,
                    to = Math.Max(head.Value, history.ReadTo),
                    history.Topic,
                    isEventTopic,
                    divergence.LostAfter,
                    divergence.RereadFrom,
                }
            )
            .RunAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return true;
    }

    /// <param name="values">The SQL parameters, starting at $3.</param>
    Task<List<T>> QueryAsync<T>(
        string sql,
        PartitionHistory history,
        object?[] values,
        CancellationToken cancellationToken
    ) => QueryAsync<T>(sql, [history.TopicId, history.Partition, .. values], cancellationToken);

    Task<List<T>> QueryAsync<T>(string sql, object?[] values, CancellationToken cancellationToken) =>
        postgres.RunPreliminaryAsync(token => database.Command(sql, values).ToListAsync<T>(token), cancellationToken);

    sealed record Row(long FirstOffset, long NextOffset, int[]? Checksums, long[]? Offsets)
    {
        public int Index { get; init; }

        public int Generation { get; init; }

        public long Head { get; init; }

        public ChecksumRange ToRange()
        {
            var offsets = Offsets ?? [.. Enumerable.Range(0, Checksums!.Length).Select(i => FirstOffset + i)];
            return new ChecksumRange(FirstOffset, NextOffset, offsets, Checksums!).Before(NextOffset);
        }
    }
}
