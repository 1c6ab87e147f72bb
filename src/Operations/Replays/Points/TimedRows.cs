using Pipeline.Operations.Replays.Reading;
using Pipeline.Operations.Retention;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Operations.Replays.Points;

/// <summary>A stored event's record, and the values that only its row has.</summary>
/// <param name="Tool">The event's own tool, or its batch's.</param>
sealed record TimedRow(
    ConsumerPartition Partition,
    StoredRecord Record,
    DateTime OccurredAt,
    string Tenant,
    string? Tool,
    string UserId,
    string ProjectId
)
{
    public OwnPoint ToPoint() =>
        new(
            (long)EventPoint.GetTimestamp(OccurredAt.ToUnixUs(), Record.EventId!.Value),
            LineProtocol.TagAsStored(IdText.Normal(UserId)),
            LineProtocol.TagAsStored(IdText.Normal(ProjectId)),
            LineProtocol.TagAsStored(Tool ?? "")
        );
}

/// <summary>
/// Reads a revision's rows by event time. The tables are in log order, and an event can be logged days after it
/// happened, so each week gets a small temporary index on event time.
/// </summary>
sealed class TimedRows(NpgsqlConnection session, string revision)
{
    /// <summary>
    /// The rows in a range, unless it is already as short as possible. They take a second or two to write. Smaller
    /// ranges cost more in total, because each deletion scans all series.
    /// </summary>
    const int RowsMax = 10_000;

    static readonly TimeSpan Shortest = TimeSpan.FromSeconds(1);

    const string InRange = "occurred_at >= $1 AND occurred_at < $2";

    TimeSpan _length = TimeSpan.FromHours(1);

    /// <summary>The weeks without a valid index. An index build that failed halfway leaves an invalid one.</summary>
    string Unindexed =>
        $"""
            SELECT week FROM ({WeekRetention.Weeks(revision)}) AS weeks
            WHERE NOT EXISTS (SELECT FROM pg_index i WHERE i.indexrelid = to_regclass('{revision}.' || week || '_times')
                AND i.indisvalid) ORDER BY 1
            """;

    /// <summary>Doesn't block writers, and skips the weeks that are already indexed.</summary>
    public async Task IndexAsync(CancellationToken cancellationToken)
    {
        foreach (var week in await WeeksAsync(Unindexed, cancellationToken))
        {
            await DropIndexAsync(week, cancellationToken);
            await Migrations.RunAsync(
                session,
                $"CREATE INDEX CONCURRENTLY {week}_times ON {revision}.{week} USING brin (occurred_at timestamptz_minmax_multi_ops) WITH (pages_per_range = 32)",
                cancellationToken
            );
        }
    }

    public async Task DropIndexesAsync(CancellationToken cancellationToken)
    {
        foreach (
            var week in await WeeksAsync(
                $"SELECT week FROM ({WeekRetention.Weeks(revision)}) AS weeks",
                cancellationToken
            )
        )
            await DropIndexAsync(week, cancellationToken);
    }

    Task DropIndexAsync(string week, CancellationToken cancellationToken) =>
        Migrations.RunAsync(session, $"DROP INDEX CONCURRENTLY IF EXISTS {revision}.{week}_times", cancellationToken);

    Task<List<string>> WeeksAsync(string sql, CancellationToken cancellationToken) =>
        session.Command(sql).ToListAsync<string>(cancellationToken);

    /// <summary>
    /// Finds the start of a range that ends at <paramref name="until"/> and has few rows or is short.
    /// </summary>
    public async Task<DateTime> RangeStartAsync(DateTime since, DateTime until, CancellationToken cancellationToken)
    {
        if (!await HasTooManyAsync(since, until, cancellationToken))
            return since;
        // Start with the previous range's length, and halve or double it as often as necessary.
        if (await HasTooManyAsync(until - _length, until, cancellationToken))
            do _length /= 2;
            while (_length > Shortest && await HasTooManyAsync(until - _length, until, cancellationToken));
        else
            while (!await HasTooManyAsync(until - (_length * 2), until, cancellationToken))
                _length *= 2;
        // A point's time is whole milliseconds plus a fraction derived from the event id.
        var from = until - _length;
        from = from.AddTicks(-(from.Ticks % TimeSpan.TicksPerMillisecond));
        return from > since ? from : since;
    }

    Task<bool> HasTooManyAsync(DateTime from, DateTime until, CancellationToken cancellationToken) =>
        session
            .Command(
                $"SELECT count(*) > {RowsMax} FROM (SELECT FROM {revision}.events WHERE {InRange} LIMIT {RowsMax + 1}) AS rows",
                from,
                until
            )
            .SingleAsync<bool>(cancellationToken);

    /// <summary>The rows in [from, until), in no particular order.</summary>
    public IAsyncEnumerable<TimedRow> ReadAsync(DateTime from, DateTime until, CancellationToken cancellationToken) =>
        ReadAsync(InRange, [from, until], cancellationToken);

    /// <summary>The rows of one tool on these UTC days. It needs no index, and scans the weeks once.</summary>
    public IAsyncEnumerable<TimedRow> ReadToolAsync(
        string tenant,
        string tool,
        DateTime[] days,
        CancellationToken cancellationToken
    ) =>
        ReadAsync(
            $"""
            e.tenant = $1 AND e.tool = $2 AND date_trunc('day', occurred_at, 'UTC') = ANY ($3)
                AND e.logged_at >= $4 - {EventSql.MaxSkew}
            """,
            [tenant, tool, days, days.Min()],
            cancellationToken
        );

    IAsyncEnumerable<TimedRow> ReadAsync(string filter, object[] values, CancellationToken cancellationToken) =>
        session
            .Command(
                $"""
                SELECT o.topic, o.topic_id, o.partition, e."offset", e.logged_at, e.received_at, e.event_id, e.header,
                    e.value, e.occurred_at, e.tenant, e.tool, e.user_id, e.project_id
                FROM {revision}.unpacked_events e JOIN {revision}.offsets o USING (log_id)
                WHERE {EventSql.IsAggregated} AND {filter}
                """,
                values
            )
            .StreamAsync<Row>(cancellationToken)
            .Select(row => new TimedRow(
                new ConsumerPartition("events-influx", row.Topic, row.TopicId, row.Partition),
                new StoredRecord(
                    row.Offset,
                    row.LoggedAt,
                    row.ReceivedAt,
                    row.EventId,
                    GrownUs: null,
                    Key: null,
                    row.Header is null ? [] : [new(Topics.IngestHeaderName, row.Header)],
                    row.Value
                ),
                row.OccurredAt,
                row.Tenant,
                row.Tool,
                row.UserId,
                row.ProjectId
            ));

    sealed record Row(
        string Topic,
        string TopicId,
        int Partition,
        long Offset,
        DateTime LoggedAt,
        DateTime ReceivedAt,
        Guid EventId,
        byte[]? Header,
        byte[] Value,
        DateTime OccurredAt,
        string Tenant,
        string? Tool,
        string UserId,
        string ProjectId
    );

    /// <summary>The next offset that events-postgres will store in each partition.</summary>
    public async Task<IReadOnlyDictionary<(string TopicId, int Partition), long>> StoredOffsetsAsync(
        CancellationToken cancellationToken
    )
    {
        var offsets = await session
            .Command(
                $"SELECT topic_id, partition, next_offset FROM {revision}.offsets "
                    + "WHERE consumer = 'events-postgres' AND closed_at IS NULL"
            )
            .ToListAsync<(string TopicId, int Partition, long Next)>(cancellationToken);
        return offsets.ToDictionary(o => (PartitionHistory.GetKafkaId(o.TopicId), o.Partition), o => o.Next);
    }
}
