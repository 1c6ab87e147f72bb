using Pipeline.Operations.Replays.History;
using Pipeline.Operations.Replays.Repairs;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations.Replays.Diff;

/// <summary>
/// Compares the aggregates of a replay with those of the live revision at the same offsets. Rows are summed over
/// partitions first.
/// </summary>
sealed class RevisionDiffReader(NpgsqlDataSource database, DataCatalog? catalog = null)
{
    /// <summary>The number of differences listed per column.</summary>
    const int ListedMax = 10;

    /// <summary>
    /// Finds the 15-minute buckets whose events are all in the partial replay and have no running totals.
    /// </summary>
    const string WholeBuckets = $$"""
        CREATE TEMPORARY TABLE whole_buckets ON COMMIT DROP AS
        SELECT tenant, user_id, project_id, bucket FROM (
            SELECT e.tenant, e.user_id, e.project_id,
                date_bin('15 min', e.occurred_at, timestamptz '2000-01-01 00:00Z') AS bucket, count(*) AS events
            FROM {1}.events e JOIN {1}.offsets o USING (log_id)
            JOIN control.replay_logs r ON r.revision = '{0}' AND r.topic_id = o.topic_id AND r.partition = o.partition
            WHERE e."offset" >= r.starts_at AND e."offset" < r.ends_at AND {{EventSql.IsAggregated}}
            GROUP BY 1, 2, 3, 4 HAVING count(e.grown_us) = 0) AS inside
        JOIN (SELECT tenant, user_id, project_id, bucket, sum(events) AS events FROM {1}.activity GROUP BY 1, 2, 3, 4)
            AS counted USING (tenant, user_id, project_id, bucket)
        WHERE inside.events = counted.events
        """;

    const string OffsetsApart = $$"""
        SELECT coalesce(sum(abs(o.next_offset - coalesce(m.next_offset, o.first_offset))), 0)::bigint
            + {{EarlierDays.PendingCount}}
        FROM {1}.offsets o LEFT JOIN {0}.offsets m USING (consumer, topic_id, partition)
        """;

    static readonly string EventTypeName =
        "CASE event_type"
        + string.Concat(Enum.GetValues<EventType>().Skip(1).Select(t => $" WHEN {(int)t} THEN '{t.Name()}'"))
        + " END";

    sealed record BucketCounts(long Live, long OnlyLive, long OnlyReplay, long Differing);

    /// <param name="tolerance">The relative difference up to which two values count as equal.</param>
    /// <param name="withChanges">
    /// Whether to compute the API's metrics, which reads all aggregates of each tenant that differs.
    /// </param>
    public async Task<RevisionDiff> ReadAsync(
        Replay replay,
        double tolerance,
        CancellationToken cancellationToken,
        bool withChanges = true
    )
    {
        var replays = new ReplayStore(database);
        var remaining = (await replays.ProgressAsync(replay, cancellationToken)).Remaining;
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await BeginAsync(session, replay, cancellationToken);
        var live = await RevisionSql.LiveAsync(session, cancellationToken);
        var apart = replay.IsPartial
            ? remaining
            : await session.Command(OffsetsApart.In(replay.Revision, live)).SingleAsync<long>(cancellationToken);
        await Migrations.RunAsync(session, "SET LOCAL work_mem = '256MB'; SET LOCAL jit = off", cancellationToken);
        if (replay.IsPartial)
            await Migrations.RunAsync(session, WholeBuckets.In(replay.Revision, live), cancellationToken);
        var sums = new ComparedSums(live, replay.IsPartial, tolerance);
        await Migrations.RunAsync(session, sums.Suspected(replay.Revision), cancellationToken);
        await Migrations.RunAsync(session, sums.Table(replay.Revision), cancellationToken);
        var tasks = replay.IsPartial
            ? default
            : await ComparedTasks.CompareAsync(session, replay.Revision, live, tolerance, cancellationToken);
        var counts = (await QueryAsync<BucketCounts>(session, sums.Counts(), cancellationToken)).Single();
        var (metrics, largest) = (new List<MetricDiff>(), new List<RowDiff>());
        foreach (var column in sums.Columns)
            if (await ReadTotalsAsync(session, sums, column, (live, replay.Revision), cancellationToken) is { } totals)
            {
                metrics.Add(totals);
                largest.AddRange(await ReadLargestAsync(session, sums, column, cancellationToken));
            }
        return new RevisionDiff(
            replay.Name,
            tolerance,
            apart == 0,
            apart,
            counts.Live + counts.OnlyReplay,
            counts.OnlyLive,
            counts.OnlyReplay,
            counts.Differing,
            [.. metrics.OrderByDescending(m => m.Rows).ThenBy(m => m.Metric, StringComparer.Ordinal)],
            largest
        )
        {
            RestatedFrom = await replays.RestatedFromAsync(replay, cancellationToken),
            Changes =
                withChanges && !replay.IsPartial
                    ? await MetricChanges.ReadAsync(session, replay.Revision, live, tolerance, cancellationToken)
                    : [],
            DifferingTasks = tasks.Differing,
            PendingTasks = tasks.Pending,
            Repair =
                withChanges && replay.Repair is not null
                    ? await new RepairDiffReader(session, replay.Revision, live).ReadAsync(
                        catalog?.Steps<IClosedMonths>() ?? [],
                        cancellationToken
                    )
                    : null,
        };
    }

    /// <summary>
    /// Takes one snapshot of both revisions. For a full replay, live batches wait briefly until it has caught up.
    /// </summary>
    async Task<NpgsqlTransaction> BeginAsync(
        NpgsqlConnection session,
        Replay replay,
        CancellationToken cancellationToken
    )
    {
        // While days without stored events are being copied, the replay is already held, and is behind anyway.
        if (
            !replay.IsPartial
            && replay.State == ReplayState.Running
            && !await LacksDaysAsync(session, replay, cancellationToken)
        )
        {
            await using var hold = new ReplayHold(database, replay.Revision);
            try
            {
                return await hold.SnapshotAsync(session, cancellationToken);
            }
            catch (Exception e)
                when (e is ReplayBehindException or PostgresException { SqlState: PostgresErrorCodes.LockNotAvailable })
            {
                // The replay is still far behind. The response reports by how much.
            }
        }
        return await ReplayHold.BeginSnapshotAsync(session, cancellationToken);
    }

    static async Task<bool> LacksDaysAsync(
        NpgsqlConnection session,
        Replay replay,
        CancellationToken cancellationToken
    ) =>
        await session
            .Command($"SELECT {EarlierDays.PendingCount.In(replay.Revision)}")
            .SingleAsync<long?>(cancellationToken) > 0;

    /// <summary>Runs a statement without a timeout, because it can scan all aggregates.</summary>
    static Task<List<T>> QueryAsync<T>(NpgsqlConnection session, string sql, CancellationToken cancellationToken) =>
        new NpgsqlCommand(sql, session) { CommandTimeout = 0 }.ToListAsync<T>(cancellationToken);

    /// <returns>Null if the column is equal everywhere.</returns>
    static async Task<MetricDiff?> ReadTotalsAsync(
        NpgsqlConnection session,
        ComparedSums sums,
        string column,
        (string Live, string Replay) revisions,
        CancellationToken cancellationToken
    )
    {
        string Total(string revision) => sums.Sums.Contains(column) ? sums.TotalOf(column, revision) : "NULL::float8";
        var sql = $"""
            SELECT '{column}' AS metric, n AS rows, {Total(revisions.Live)} AS live, {Total(revisions.Replay)} AS replay
            FROM (SELECT count(*) AS n FROM compared WHERE {sums.Differs(column)}) AS found WHERE n > 0
            """;
        return (await QueryAsync<MetricDiff>(session, sql, cancellationToken)).SingleOrDefault();
    }

    static Task<List<RowDiff>> ReadLargestAsync(
        NpgsqlConnection session,
        ComparedSums sums,
        string column,
        CancellationToken cancellationToken
    )
    {
        var (live, replay) = sums.Sums.Contains(column)
            ? ($"live_{column}", $"replay_{column}")
            : ("NULL::float8", "NULL::float8");
        var sql = $"""
            SELECT '{column}' AS metric, tenant, user_id, project_id, bucket, {EventTypeName} AS event_type, tool,
                annotation_type, {live} AS live, {replay} AS replay
            FROM compared c WHERE {sums.Differs(column)}
            ORDER BY abs({live} - {replay}) DESC, tenant, user_id, project_id, bucket, c.event_type, tool,
                annotation_type
            LIMIT {ListedMax}
            """;
        return QueryAsync<RowDiff>(session, sql, cancellationToken);
    }
}
