using Pipeline.Operations.Erasure;
using Pipeline.Operations.Retention;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Replays.Points;

/// <summary>
/// Records the progress of a rewrite in <c>control.point_rewrites</c>. Each update is one statement, so after a crash
/// only the last range is repeated.
/// </summary>
/// <param name="session">Unpooled, because it holds the lock that admits one process.</param>
sealed class PointRewriteSession(NpgsqlConnection session)
{
    /// <summary>The lock that <see cref="ErasureWorker"/> takes for InfluxDB.</summary>
    const string ErasureLock = $"hashtextextended('pipeline.erasure.{ErasureRequests.InfluxDb}', 0)";

    public NpgsqlConnection Connection => session;

    /// <returns>The pending rewrite, or null.</returns>
    public async Task<PointRewrite?> FindAsync(CancellationToken cancellationToken)
    {
        const string Pending = $"""
            SELECT number, revision, coalesce(written_from, date_trunc('second', clock_timestamp()) + {EventSql.MaxSkew}) AS
                until,
                requested_at < clock_timestamp() - interval '1 day' AS is_overdue,
                written_from IS NOT NULL AS has_progress, touched_at IS NULL AS is_new
            FROM control.point_rewrites WHERE finished_at IS NULL
            """;
        var rewrite = await session.Command(Pending).FirstOrDefaultAsync<PointRewrite>(cancellationToken);
        if (rewrite is not { IsNew: true })
            return rewrite;
        // The events-influx consumers read this version with each batch. When it changes, they query again for the event
        // times that they got from the replaced revision. A week that is being dropped finishes first, and after that
        // none is dropped until the rewrite ends.
        await Migrations.RunAsync(session, Tombstones.IncrementVersion, cancellationToken);
        await TouchAsync(rewrite, cancellationToken);
        return rewrite;
    }

    /// <returns>The event time from which all rows are retained, or null if none were removed.</returns>
    public async Task<DateTime?> RowsFromAsync(CancellationToken cancellationToken)
    {
        await RemovedWeeks.RecordAsync(session, cancellationToken);
        return await session.Command(PointRewrites.RowsFrom).SingleAsync<DateTime?>(cancellationToken);
    }

    /// <summary>The tenants that have a bucket, except <c>default</c>.</summary>
    public Task<List<string>> TenantsAsync(CancellationToken cancellationToken) =>
        session
            .Command($"SELECT tenant FROM control.point_buckets WHERE tenant <> '{Topics.DefaultTenant}'")
            .ToListAsync<string>(cancellationToken);

    /// <summary>Records that, from this time on, every point is in the bucket of its own tenant.</summary>
    public Task RecordSeparateBucketsAsync(DateTime since, CancellationToken cancellationToken) =>
        session
            .Command(
                $"UPDATE control.point_buckets SET shared_until = $1 WHERE tenant = '{Topics.DefaultTenant}' AND shared_until > $1 "
                    + "AND NOT EXISTS (SELECT FROM control.point_rewrites WHERE why_kept IS NOT NULL)",
                since
            )
            .RunAsync(cancellationToken);

    /// <summary>Call this before changing anything in InfluxDB.</summary>
    /// <returns>False if there was another promotion.</returns>
    public Task<bool> TouchAsync(PointRewrite rewrite, CancellationToken cancellationToken) =>
        UpdateAsync("touched_at = clock_timestamp()", [rewrite.Number], cancellationToken);

    /// <param name="whyKept">Why the range still has outdated points, or null.</param>
    public Task<bool> RecordProgressAsync(
        PointRewrite rewrite,
        DateTime from,
        string? whyKept,
        CancellationToken cancellationToken
    ) =>
        UpdateAsync(
            "written_from = $2, problem = NULL, why_kept = coalesce(why_kept, $3)",
            [rewrite.Number, from, (object?)whyKept ?? DBNull.Value],
            cancellationToken
        );

    /// <summary>Records why an undo left outdated points. It is reported until the next rewrite.</summary>
    public Task RecordKeptAsync(string whyKept, CancellationToken cancellationToken) =>
        session
            .Command(
                """
                INSERT INTO control.point_rewrites (revision, finished_at, why_kept)
                SELECT revision, clock_timestamp(), $1 FROM control.live ON CONFLICT (is_one) DO UPDATE SET why_kept = $1
                """,
                whyKept
            )
            .RunAsync(cancellationToken);

    public Task RecordErrorAsync(PointRewrite rewrite, string error, CancellationToken cancellationToken) =>
        UpdateAsync("problem = $2", [rewrite.Number, error], cancellationToken);

    /// <param name="whyKept">Why the points are unchanged, or null if they were rewritten.</param>
    public Task FinishAsync(PointRewrite rewrite, string? whyKept, CancellationToken cancellationToken) =>
        UpdateAsync(
            "finished_at = clock_timestamp(), problem = $2",
            [rewrite.Number, (object?)whyKept ?? DBNull.Value],
            cancellationToken
        );

    /// <summary>
    /// Waits for a running InfluxDB erasure and blocks further ones. Their scan could miss points that are written from
    /// rows which were read before they were erased.
    /// </summary>
    public Task LockErasuresAsync(CancellationToken cancellationToken) =>
        Migrations.RunAsync(session, $"SELECT pg_advisory_lock({ErasureLock})", cancellationToken);

    public Task UnlockErasuresAsync(CancellationToken cancellationToken) =>
        Migrations.RunAsync(session, $"SELECT pg_advisory_unlock({ErasureLock})", cancellationToken);

    async Task<bool> UpdateAsync(string change, object[] values, CancellationToken cancellationToken) =>
        await session
            .Command($"UPDATE control.point_rewrites SET {change} WHERE number = $1", values)
            .RunAsync(cancellationToken) > 0;
}
