using Pipeline.Operations.Erasure;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.Postgres.Schema.Declarations;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Replays.History;

/// <summary>
/// Copies the live metrics of the days whose rows retention dropped to a replay; <c>control.earlier_days</c> records
/// the cutoff. No table holds the live totals as of the oldest retained row, so the replay first reads all rows. When
/// both revisions are at the same offsets, everything that counts in earlier days is replaced with the live data.
/// </summary>
/// <param name="session">Unpooled, because its settings are changed.</param>
/// <param name="beforeCommit">For tests; null in production.</param>
sealed class EarlierDays(
    NpgsqlConnection session,
    NpgsqlDataSource database,
    DataCatalog catalog,
    Replay replay,
    Action? beforeCommit = null
)
{
    /// <summary>Days and weeks are in UTC, and an event's time is at most 25 hours after its log time.</summary>
    static readonly TimeSpan SkewMax = TimeSpan.FromHours(25);

    /// <summary>The progress and the queues of the task follower and the daily rollup.</summary>
    static readonly string[] ProgressTables =
    [
        "followed_logs",
        "followed",
        "changed_tasks",
        "changed_task_days",
        "days_state",
        "changed_days",
    ];

    internal const string Add = """
        INSERT INTO control.earlier_days (revision, restated_from) VALUES ($1, $2);
        """;

    /// <summary>
    /// Copies the ids whose rows were dropped, with log ids that the replay doesn't use, so a later copy is a
    /// duplicate. If a week was removed by hand, earlier ones may still have rows, which the replay must store.
    /// </summary>
    internal const string CopyIds = $$"""
        INSERT INTO {0}.event_ledger (event_id, "offset", logged_at, log_id, tenant, digest)
        SELECT l.event_id, l."offset", l.logged_at, -l.log_id, l.tenant, l.digest FROM {1}.event_ledger l
            JOIN control.retention r ON r.revision = '{1}' AND l.logged_at < r.rows_from
            WHERE NOT {{RedactedEvents.IsErased}} AND NOT EXISTS (SELECT FROM {1}.events e
                WHERE (e.log_id, e."offset", e.logged_at) = (l.log_id, l."offset", l.logged_at) AND e.logged_at < r.rows_from);
        INSERT INTO {0}.weeks SELECT monday, false, removed_at FROM {1}.weeks WHERE removed_at IS NOT NULL;
        INSERT INTO control.retention (revision, rows_from, ledger_from) SELECT '{0}', rows_from, ledger_from
        FROM control.retention WHERE revision = '{1}'
        ON CONFLICT (revision) DO UPDATE SET rows_from = excluded.rows_from, ledger_from = excluded.ledger_from
        """;

    /// <summary>1 until the revision has its earlier days, then 0.</summary>
    internal const string PendingCount =
        "(SELECT count(*) FROM control.earlier_days WHERE revision = '{0}' AND taken_at IS NULL)";

    /// <summary>Whether any running replay has yet to copy its earlier days.</summary>
    internal const string AnyPending = """
        SELECT EXISTS (SELECT FROM control.earlier_days JOIN control.replays USING (revision) WHERE taken_at IS NULL
            AND state = 'running')
        """;

    /// <param name="rowsFrom">The rows logged before this time were dropped.</param>
    /// <returns>The first day that still has all its rows.</returns>
    public static DateTime RestatedFrom(DateTime rowsFrom) => (rowsFrom + SkewMax).AddTicks(-1).Date.AddDays(1);

    /// <summary>Copies the days in one transaction, so a crash leaves nothing half done.</summary>
    /// <returns>False if the replay is still behind, or a concurrent change requires another attempt.</returns>
    public async Task<bool> TryCopyAsync(CancellationToken cancellationToken)
    {
        await using var hold = new ReplayHold(database, replay.Revision);
        try
        {
            // 1. Take a snapshot of both revisions at the same offsets. The replay waits until the hold ends.
            await using var transaction = await hold.SnapshotAsync(session, cancellationToken);
            await hold.ExtendAsync(cancellationToken);
            // 2. Lock in the same order as partition owners. A change to these rows after the snapshot fails a later
            // step.
            await RunAsync(
                $"SELECT FROM control.replays WHERE revision = '{replay.Revision}' FOR SHARE",
                cancellationToken
            );
            await RunAsync($"LOCK TABLE {replay.Revision}.offsets IN EXCLUSIVE MODE", cancellationToken);
            foreach (var table in ProgressTables)
                await RunAsync($"SELECT FROM {replay.Revision}.{table} FOR UPDATE", cancellationToken);
            if (await FindAsync(cancellationToken) is not ({ } live, var from))
                return false;
            // 3. Objects come first, because their contributions are derived from the rows that are replaced next.
            await new EarlierObjects(session, replay.Revision, live, from).CopyAsync(cancellationToken);
            await new EarlierRows(session, catalog, replay.Revision, live, from).CopyAsync(cancellationToken);
            // 4. This fails if another revision became live since the snapshot, or an erasure was requested, which may
            // already have finished in the live revision.
            await RunAsync(
                $"""
                SELECT FROM control.tombstone_state FOR UPDATE; SELECT FROM control.live FOR SHARE;
                UPDATE control.earlier_days SET taken_at = clock_timestamp() WHERE revision = '{replay.Revision}'
                """,
                cancellationToken
            );
            beforeCommit?.Invoke();
            await transaction.CommitAsync(cancellationToken);
            return true;
        }
        catch (Exception e) when (IsTransient(e))
        {
            return false;
        }
    }

    static bool IsTransient(Exception e) =>
        e is ReplayBehindException or PostgresException { SqlState: PostgresErrorCodes.SerializationFailure }
        || RevisionSql.IsLockConflict(e);

    /// <returns>No live revision if there is nothing to copy, or an erasure is in progress.</returns>
    Task<(string? Live, DateTime From)> FindAsync(CancellationToken cancellationToken) =>
        session
            .Command(
                $"""
                SELECT live.revision, restated_from FROM control.live, control.earlier_days e WHERE e.revision = $1
                    AND taken_at IS NULL
                    AND NOT {ErasureRequests.AnyPendingInPostgres}
                """,
                replay.Revision
            )
            .FirstOrDefaultAsync<(string?, DateTime)>(cancellationToken);

    Task RunAsync(string sql, CancellationToken cancellationToken) =>
        Migrations.RunAsync(session, sql, cancellationToken);
}
