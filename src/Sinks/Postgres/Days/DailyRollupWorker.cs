using Pipeline.Hosting;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Queues;

namespace Pipeline.Sinks.Postgres.Days;

/// <summary>
/// Rolls up days that have ended or changed, so that long-range queries read one row per day. All processes that store
/// events share this work. Without it, queries are slower but still correct.
/// </summary>
sealed partial class DailyRollupWorker(
    TimeSpan interval,
    [FromKeyedServices(DailyRollupWorker.SessionsKey)] WorkSessions sessions,
    ReadReplayRevisions readReplays,
    LiveLoad liveLoad,
    Failpoints failpoints,
    WorkPoller poller,
    TimeProvider clock,
    ILogger<DailyRollupWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    public const string SessionsKey = "closed-days";

    /// <summary>
    /// Seconds of pause per second of work during a backlog. The backlog has priority, and would change the same days
    /// again.
    /// </summary>
    const int PauseFactor = 9;

    /// <summary>
    /// The lag in offsets above which a replay is skipped. While a replay is still reading old events, each day would
    /// be rolled up many times.
    /// </summary>
    const int MaxReplayLag = 20_000;

    TimeSpan _lastPassDuration;

    protected override TimeSpan Interval => interval;

    protected override string FailureMessage =>
        "The daily rollup failed. Long-range queries will be slower until it succeeds.";

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) => Interval;

    protected override Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        poller.WaitAsync($"{DailyRollup.NeedsPass} OR {WorkPoller.AnyRunningReplay}", cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        await liveLoad.YieldToBacklogAsync((_lastPassDuration * PauseFactor) - Interval, cancellationToken);
        var started = Clock.GetTimestamp();
        await using var session = await DailyRollup.OpenSessionAsync(sessions, cancellationToken);
        var rollup = new DailyRollup(session, failpoints.Of<RollupFailpoint>());
        foreach (var revision in (string?[])[null, .. await readReplays(session, MaxReplayLag, cancellationToken)])
            if (
                await rollup.RunPassAsync(Clock.GetUtcNow().UtcDateTime, cancellationToken, revision) is
                { ClosedBefore: { } before } pass
            )
                LogRolledUp(Logger, pass.Revision, before);
        _lastPassDuration = Clock.GetElapsedTime(started);
    }

    [LoggerMessage(58, LogLevel.Information, "{Revision}: rolled up the days before {Before:u}")]
    static partial void LogRolledUp(ILogger log, string revision, DateTime before);
}

static class DailyRollupServices
{
    public static void AddDailyRollup(this IServiceCollection services, Func<IServiceProvider, TimeSpan> interval)
    {
        services.AddSessions(DailyRollupWorker.SessionsKey, commandTimeout: 300);
        services.AddHostedService(p => ActivatorUtilities.CreateInstance<DailyRollupWorker>(p, interval(p)));
    }
}
