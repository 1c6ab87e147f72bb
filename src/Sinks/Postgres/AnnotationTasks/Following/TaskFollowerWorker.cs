using Pipeline.Hosting;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Queues;

namespace Pipeline.Sinks.Postgres.AnnotationTasks.Following;

/// <summary>
/// Runs the <see cref="TaskFollower"/> in every process that stores events. Task states usually lag by 1 to 2 seconds,
/// and by up to 3 while events keep arriving.
/// </summary>
/// <remarks>
/// For a replay that is behind, the follower doesn't pause, except for its interval while live events arrive and for up to
/// 20 seconds during a live backlog. Without work, it runs no pass and waits in <c>WorkPoller</c>, as the daily rollup
/// does. Both keep to their intervals while a replay runs or a promotion can be rolled back.
/// </remarks>
/// <param name="recomputeDelay">How long to defer recomputing the time spent on tasks.</param>
sealed partial class TaskFollowerWorker(
    TimeSpan recomputeDelay,
    [FromKeyedServices(TaskFollowerWorker.SessionsKey)] WorkSessions sessions,
    ReadReplayRevisions readReplays,
    LiveLoad liveLoad,
    Failpoints failpoints,
    WorkPoller poller,
    TimeProvider clock,
    ILogger<TaskFollowerWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    public const string SessionsKey = "followed-tasks";

    static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The follower pauses for up to this long, so that a burst of events is stored at full speed. It then resumes, so
    /// that the tasks don't fall further behind.
    /// </summary>
    static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(20);

    /// <summary>A pass costs about the same for one event as for a hundred, so a steady stream gets fewer passes.</summary>
    static readonly TimeSpan SteadyInterval = TimeSpan.FromSeconds(3);

    /// <summary>After this many consecutive passes with new events, the stream counts as steady.</summary>
    const int PassesUntilSteady = 10;

    long _passesWithEvents;
    NpgsqlConnection? _session;
    TaskFollower? _follower;
    bool _isCaughtUp = true,
        _hasReplays,
        _isReplayBehind;

    protected override TimeSpan Interval => TimeSpan.FromSeconds(1);

    protected override string FailureMessage =>
        "Updating annotation tasks failed. Their states will be out of date until it succeeds.";

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) =>
        _session is null ? RetryInterval
        : !_isCaughtUp || (_isReplayBehind && !liveLoad.IsActive) ? TimeSpan.Zero
        : _passesWithEvents >= PassesUntilSteady ? SteadyInterval
        : Interval;

    protected override Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        _follower is null || !_isCaughtUp || _hasReplays
            ? Task.CompletedTask
            : poller.WaitAsync($"{_follower.NeedsPass} OR {WorkPoller.AnyRunningReplay}", cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        if (_isCaughtUp)
            await liveLoad.YieldToBacklogAsync(MaxPause, cancellationToken);
        _session ??= await TaskFollower.OpenSessionAsync(sessions, cancellationToken);
        try
        {
            _follower ??= new TaskFollower(_session, failpoints.Of<FollowerFailpoint>());
            var passes = await Task.WhenAll(
                _follower.RunPassAsync(recomputeDelay, cancellationToken),
                RunSecondFollowerAsync(cancellationToken)
            );
            _passesWithEvents = passes[0].Offsets > 0 ? _passesWithEvents + 1 : 0;
            var isCaughtUp = passes.All(pass => pass.IsCaughtUp);
            if (isCaughtUp != _isCaughtUp)
                LogState(Logger, isCaughtUp ? "up to date" : "catching up on older events");
            (_isCaughtUp, _isReplayBehind) = (isCaughtUp, false);
            var replays = await readReplays(_session, long.MaxValue, cancellationToken);
            _hasReplays = replays.Count > 0;
            foreach (var replay in replays)
                _isReplayBehind |= await FollowReplayAsync(_follower, replay, cancellationToken);
        }
        catch
        {
            // Don't start a second follower in the next run, because the server may be out of connections.
            _isCaughtUp = true;
            await FinishAsync();
            throw;
        }
    }

    /// <returns>True if the next pass should start at once.</returns>
    async Task<bool> FollowReplayAsync(TaskFollower follower, string replay, CancellationToken cancellationToken)
    {
        try
        {
            return !(await follower.RunPassAsync(recomputeDelay, cancellationToken, replay)).IsCaughtUp;
        }
        catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.LockNotAvailable)
        {
            LogReplayLocked(Logger, replay);
            return false;
        }
    }

    /// <summary>
    /// Runs a second follower while the first is behind. A single follower can't keep up with a process that stores
    /// several batches concurrently.
    /// </summary>
    async Task<FollowerPass> RunSecondFollowerAsync(CancellationToken cancellationToken)
    {
        if (_isCaughtUp)
            return new FollowerPass { IsCaughtUp = true };
        await using var session = await TaskFollower.OpenSessionAsync(sessions, cancellationToken);
        return await new TaskFollower(session).RunPassAsync(recomputeDelay, cancellationToken);
    }

    protected override async Task FinishAsync()
    {
        await using var session = _session;
        (_session, _follower) = (null, null);
    }

    [LoggerMessage(77, LogLevel.Information, "Annotation tasks are {State}")]
    static partial void LogState(ILogger log, string state);

    [LoggerMessage(491, LogLevel.Debug, "{Revision} is locked. Its annotation tasks will be updated later.")]
    static partial void LogReplayLocked(ILogger log, string revision);
}

static class TaskFollowerServices
{
    public static void AddTaskFollower(
        this IServiceCollection services,
        Func<IServiceProvider, TimeSpan> recomputeDelay
    )
    {
        services.AddSessions(TaskFollowerWorker.SessionsKey, commandTimeout: 300);
        services.AddHostedService(p => ActivatorUtilities.CreateInstance<TaskFollowerWorker>(p, recomputeDelay(p)));
    }
}
