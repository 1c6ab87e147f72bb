using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Undo;

namespace Pipeline.Operations.Replays.Points;

/// <summary>
/// Checks that a random sample of stored events have their InfluxDB points. That finds a loss of any cause, such as a
/// recreated bucket or a consumer group that was reset. An event without a point stays in the sample, so the result
/// doesn't change by chance.
/// </summary>
sealed class MissingPointCheck(NpgsqlDataSource database, PointLookup influx)
{
    const int SampleSize = 64;

    /// <summary>How far a draw looks past events that have no points.</summary>
    const int SkippedOffsetsMax = 1000;

    /// <summary>
    /// <c>processed</c> is what both consumers have passed; $1 is the group of events-influx. Half of the offsets are
    /// uniform. The others have a log-uniform distance from the end, which finds a short gap while it is new.
    /// <c>draws</c> is materialized, or PostgreSQL would reuse the value of the <c>random()</c> that it sorts by.
    /// </summary>
    static readonly string SelectSample = $"""
        WITH processed AS (
            SELECT o.log_id, o.topic_id, o.partition, o.first_offset,
                CASE WHEN o.closed_at < now() - interval '1 hour' THEN o.next_offset
                    ELSE least(o.next_offset, coalesce(p.next_offset, 0)) END AS until
            FROM pipeline.offsets o LEFT JOIN control.places p ON p.consumer_group = $1 AND p.partition = o.partition
                AND p.topic_id = {PartitionHistory.KafkaIdSql("o.topic_id")}
                AND p.generation >= coalesce(nullif(split_part(o.topic_id, '~', 2), '')::int, 0)),
        draws AS MATERIALIZED (
            SELECT log_id, until - ceil(CASE WHEN n % 2 = 0 THEN random() * (until - first_offset)
                ELSE power(until - first_offset, random()) - random() END)::bigint AS start
            FROM processed, generate_series(1, {SampleSize}) AS n WHERE until > first_offset),
        sample AS (
            (SELECT p.*, start FROM processed p JOIN draws USING (log_id) ORDER BY random() LIMIT {SampleSize})
            UNION SELECT p.*, m."offset" FROM processed p JOIN control.missing_points m USING (topic_id, partition))
        SELECT e.user_id, e.event_id, e.occurred_at, e.tenant, s.topic_id, s.partition, e."offset", e.value
        FROM sample s, LATERAL (SELECT * FROM pipeline.events
            WHERE log_id = s.log_id AND "offset" >= s.start AND "offset" < s.until
                AND ({EventSql.IsAggregated} OR "offset" >= s.start + {SkippedOffsetsMax}) ORDER BY "offset" LIMIT 1) AS e
        WHERE {EventSql.IsAggregated} AND e.occurred_at >= coalesce(({PointRewrites.RowsFrom}), '-infinity')
            AND (e.tenant = '{Topics.DefaultTenant}' OR e.tenant IN (SELECT tenant FROM control.point_buckets))
            AND NOT EXISTS (SELECT FROM pipeline.dead_letters d
                WHERE (d.consumer, d.topic_id, d.partition, d."offset") = ('events-influx', s.topic_id, s.partition, e."offset"))
        """;

    /// <summary>Null while a rewrite, an undo or an erasure deletes points. It changes when another one is requested.</summary>
    const string SelectVersion = $"""
        SELECT version + coalesce((SELECT number FROM control.point_rewrites), 0) FROM control.tombstone_state
        WHERE NOT ({PointRewrites.IsPending} OR {UndoneEvents.AnyPending}
            OR EXISTS (SELECT FROM control.undos WHERE cardinality(days) > 0)
            OR EXISTS (SELECT FROM control.erasure_steps WHERE verified_at IS NULL AND given_up_at IS NULL))
        """;

    const string Insert = """
        INSERT INTO control.missing_points (topic_id, partition, "offset")
        SELECT * FROM unnest($1::text[], $2::int[], $3::bigint[]) ORDER BY 1, 2, 3 ON CONFLICT DO NOTHING
        """;

    /// <param name="group">The consumer group of events-influx.</param>
    /// <returns>Whether a point is missing that a rewrite would add.</returns>
    /// <exception cref="InfluxUnavailableException">InfluxDB is unavailable, or rejected the query.</exception>
    public async Task<bool> RunAsync(string group, CancellationToken cancellationToken)
    {
        if (await ReadVersionAsync(cancellationToken) is not { } version)
            return false;
        var sample = await database.Command(SelectSample, group).ToListAsync<Row>(cancellationToken);
        List<Row> missing = [];
        foreach (var tenant in sample.Where(IsValid).GroupBy(row => row.Tenant))
            missing.AddRange(await influx.FindMissingAsync(tenant.Key, tenant, cancellationToken));
        if (await ReadVersionAsync(cancellationToken) != version)
            return false;
        await using var batch = database.CreateBatch();
        batch.BatchCommands.Add(new("DELETE FROM control.missing_points"));
        batch.BatchCommands.Add(
            SqlCommands.BatchCommand(
                Insert,
                missing.Select(row => row.TopicId).ToArray(),
                missing.Select(row => row.Partition).ToArray(),
                missing.Select(row => row.Offset).ToArray()
            )
        );
        await batch.ExecuteNonQueryAsync(cancellationToken);
        return missing.Count > 0;
    }

    Task<long?> ReadVersionAsync(CancellationToken cancellationToken) =>
        database.Command(SelectVersion).FirstOrDefaultAsync<long?>(cancellationToken);

    /// <summary>A rewrite leaves out a stored event that is no longer valid.</summary>
    static bool IsValid(Row row)
    {
        var parsed = default(ParsedEvent);
        return !EventParser.Parse(row.Value, ref parsed).Exists;
    }

    sealed record Row(
        string UserId,
        Guid EventId,
        DateTime OccurredAt,
        string Tenant,
        string TopicId,
        int Partition,
        long Offset,
        byte[] Value
    ) : ExpectedPoint(UserId, EventId, OccurredAt);
}
