using Pipeline.Features.Labels.Agreement;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Features.Labels.Scoring;

/// <summary>Runs a <see cref="LabelAnalysisJob"/> for each project that has changed, in one process at a time.</summary>
sealed class LabelAnalysisWorker(
    NpgsqlDataSource database,
    [FromKeyedServices(LabelAnalysisWorker.Sessions)] WorkSessions sessions,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<LabelAnalysisWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    public const string Sessions = "label-analysis";

    /// <summary>Seconds of extra pause per second of work, which limits the load while labels keep arriving.</summary>
    const int PauseFactor = 5,
        PauseSecondsMax = 120;

    /// <summary>A suspended process loses the lock after this time.</summary>
    const string SessionSettings =
        "SET idle_session_timeout = '6min'; SET idle_in_transaction_session_timeout = '1min';";

    /// <summary>
    /// Also deletes the results of projects that have lost their labels or changed their links. The order is random,
    /// so that a project that always fails can't block the others.
    /// </summary>
    const string OutdatedSql = $"""
        WITH groups AS ({LabelGroup.AllSql}), obsolete AS (
            DELETE FROM control.label_results WHERE (tenant, project_ids) NOT IN (SELECT tenant, project_ids FROM groups))
        SELECT tenant, project_ids[1] FROM groups g LEFT JOIN control.label_results r USING (tenant, project_ids)
        WHERE r.fingerprint IS DISTINCT FROM g.fingerprint
            OR r.consensus = '' AND r.result ->> 'error' IS NOT NULL AND r.computed_at < now() - interval '1 hour'
        ORDER BY random()
        """;

    protected override TimeSpan Interval => TimeSpan.FromSeconds(5);

    protected override string FailureMessage =>
        "Analyzing labels failed. The Quality page shows the previous results until it succeeds.";

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) =>
        Interval + TimeSpan.FromSeconds(Math.Min(PauseFactor * elapsed.TotalSeconds, PauseSecondsMax));

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var outdated = await database.Command(OutdatedSql).ToListAsync<(string, string)>(cancellationToken);
        if (outdated.Count == 0)
            return;
        await using var session = await sessions.TryLockExclusiveAsync(Sessions, SessionSettings, cancellationToken);
        if (session is null)
            return;
        foreach (var (tenant, projectId) in outdated)
            await LabelAnalysisJob.RunAsync(session, tenant, projectId, cancellationToken);
    }
}
