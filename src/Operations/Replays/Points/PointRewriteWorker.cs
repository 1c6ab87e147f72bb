using Pipeline.Hosting.Lifetime;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Operations.Replays.Points;

/// <summary>Rewrites points after promotions and undos. An advisory lock admits one process.</summary>
sealed class PointRewriteWorker(
    NpgsqlDataSource database,
    [FromKeyedServices(PointRewriteWorker.Sessions)] WorkSessions sessions,
    SchemaReady schema,
    PointRewriter rewriter,
    IPointCorrection correction,
    StopTokens stopTokens,
    TimeProvider clock,
    ILogger<PointRewriteWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    public const string Sessions = "points";

    protected override TimeSpan Interval => TimeSpan.FromSeconds(5);

    protected override string FailureMessage =>
        "The point rewriter failed. After a promotion or an undo, InfluxDB has outdated points until a retry succeeds.";

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) => Interval;

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        // Check on the pool first: a dedicated session is expensive, and most installations never promote a replay.
        if (
            !await PointRewrites.AnyPendingAsync(database, cancellationToken)
            && !await correction.AnyDueAsync(database, cancellationToken)
        )
            return;
        await using var locked = await sessions.TryLockExclusiveAsync("points", "", cancellationToken);
        if (locked is null)
            return;
        var session = new PointRewriteSession(locked);
        await rewriter.RunAsync(session, stopTokens with { Refusing = cancellationToken });
        await correction.RunAsync(session, cancellationToken);
    }
}
