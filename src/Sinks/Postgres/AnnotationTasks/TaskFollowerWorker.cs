using Npgsql;
using Pipeline.Hosting;
using Pipeline.Hosting.Workers;

namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>
/// Derives the states, verdicts and times of annotation tasks from stored events, a second or two behind them. The
/// process that gets the advisory lock keeps it until a run fails. The progress is stored in PostgreSQL.
/// </summary>
/// <param name="timesInterval">How far the time spent on tasks may lag behind.</param>
sealed partial class TaskFollowerWorker(
    TimeSpan timesInterval,
    [FromKeyedServices(TaskFollowerWorker.Sessions)] WorkSessions sessions,
    ReadReplayRevisions replays,
    Failpoints failpoints,
    TimeProvider clock,
    ILogger<TaskFollowerWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    public const string Sessions = "followed-tasks";

    /// <summary>Seconds of pause per second spent on summing task times.</summary>
    const int TimesPauseFactor = 9;

    static readonly TimeSpan LockInterval = TimeSpan.FromSeconds(10),
        PauseMin = TimeSpan.FromSeconds(1),
        PauseMax = TimeSpan.FromSeconds(20);

    NpgsqlConnection? _session;
    TaskFollower? _follower;
    TimeSpan _timesTook;
    bool _isCaughtUp = true;

    protected override TimeSpan Interval => PauseMin;

    protected override string FailureMessage =>
        "Updating annotation tasks failed. Their states will be out of date until it succeeds.";

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) =>
        _session is null ? LockInterval : PauseAfter(elapsed, _timesTook, timesInterval);

    /// <summary>
    /// Pauses as long as it worked, so that catching up on old events leaves capacity for new ones. Summing task times
    /// adds at most <paramref name="timesInterval"/> to the pause.
    /// </summary>
    internal static TimeSpan PauseAfter(TimeSpan elapsed, TimeSpan timesTook, TimeSpan timesInterval)
    {
        var added = Math.Min(timesTook.Ticks * (TimesPauseFactor - 1), timesInterval.Ticks);
        return new(Math.Clamp(elapsed.Ticks + added, PauseMin.Ticks, PauseMax.Ticks));
    }

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        _session ??= await TaskFollower.TakeTurnAsync(sessions, cancellationToken);
        if (_session is null)
            return;
        try
        {
            _follower ??= new TaskFollower(_session, failpoints.Of<FollowPoint>());
            var pass = await _follower.PassAsync(timesInterval, cancellationToken);
            if (pass.IsCaughtUp != _isCaughtUp)
                LogState(Logger, pass.IsCaughtUp ? "up to date" : "catching up on older events");
            (_isCaughtUp, _timesTook) = (pass.IsCaughtUp, pass.TimesTook);
            foreach (var replay in await replays(_session, long.MaxValue, cancellationToken))
                await _follower.PassAsync(timesInterval, cancellationToken, replay);
        }
        catch
        {
            await FinishAsync();
            throw;
        }
    }

    /// <summary>Closing the session releases the lock.</summary>
    protected override async Task FinishAsync()
    {
        await using var session = _session;
        (_session, _follower) = (null, null);
    }

    [LoggerMessage(77, LogLevel.Information, "Annotation tasks are {State}")]
    static partial void LogState(ILogger log, string state);
}

static class TaskFollowerServices
{
    public static void AddTaskFollower(this IServiceCollection services, Func<IServiceProvider, TimeSpan> timesInterval)
    {
        services.AddSessions(TaskFollowerWorker.Sessions, commandTimeout: 300);
        services.AddHostedService(p => ActivatorUtilities.CreateInstance<TaskFollowerWorker>(p, timesInterval(p)));
    }
}
