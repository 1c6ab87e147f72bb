using System.Data;
using Pipeline.Hosting.Workers;
using Pipeline.Operations.Replays.History;
using Pipeline.Operations.Replays.Reading;
using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations.Replays;

/// <summary>
/// Prepares requested replays, copies earlier days to those that have caught up, and removes discarded ones. An
/// advisory lock admits one process, which keeps the lock until a run fails.
/// </summary>
sealed class ReplayWorker(
    [FromKeyedServices(ReplayWorker.Sessions)] WorkSessions sessions,
    NpgsqlDataSource database,
    DataCatalog catalog,
    ReplayStore replays,
    ReplayPlanner planner,
    IConfiguredTopics topics,
    WorkPoller poller,
    TimeProvider clock,
    ILogger<ReplayWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    public const string Sessions = "replays";

    /// <summary>The lag, in offsets, up to which the worker tries to copy earlier days.</summary>
    const int CopyLagMax = 5000;

    static readonly TimeSpan LockInterval = TimeSpan.FromSeconds(5);

    /// <summary>Each attempt to copy earlier days briefly blocks live batches, so failed attempts back off.</summary>
    static readonly TimeSpan CopyDelayMin = TimeSpan.FromSeconds(2),
        CopyDelayMax = TimeSpan.FromMinutes(1);

    /// <summary>A failure that lasts longer becomes the replay's error. A server restart is shorter.</summary>
    static readonly TimeSpan ReportAfter = TimeSpan.FromSeconds(15);

    readonly Dictionary<(string Revision, string Step), long> _failingSince = [];
    NpgsqlConnection? _session;
    TimeSpan _copyDelay = CopyDelayMin;
    long? _copyAttemptedAt;

    protected override TimeSpan Interval => TimeSpan.FromSeconds(1);

    protected override string FailureMessage =>
        "The replay worker failed. Replays aren't prepared or removed until it succeeds.";

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) => _session is null ? LockInterval : Interval;

    protected override Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        poller.WaitAsync(
            "EXISTS (SELECT FROM control.replays WHERE state IN ('requested', 'running', 'discarding') OR repair_ends IS NOT NULL)",
            cancellationToken
        );

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        if ((_session ??= await sessions.TryLockExclusiveAsync("replays", "", cancellationToken)) is not { } session)
            return;
        try
        {
            foreach (var replay in await replays.ListAsync(cancellationToken))
                await TryAsync(
                    replay,
                    "advance",
                    () => AdvanceAsync(new(session), replay, cancellationToken),
                    cancellationToken
                );
            await CopyEarlierDaysAsync(session, cancellationToken);
        }
        catch
        {
            await FinishAsync();
            throw;
        }
    }

    /// <summary>Releases the lock.</summary>
    protected override async Task FinishAsync()
    {
        await using (_session)
            _session = null;
    }

    /// <summary>Keeps the failure of one replay from blocking the others.</summary>
    async Task TryAsync(Replay replay, string step, Func<Task> run, CancellationToken cancellationToken)
    {
        var key = (replay.Revision, step);
        try
        {
            await run();
            if (_failingSince.Remove(key, out var since) && Clock.GetElapsedTime(since) > ReportAfter)
                await replays.SetErrorAsync(replay.Revision, null, cancellationToken);
        }
        // If the session is closed, the lock is lost and the run must end.
        catch (Exception e) when (_session?.State == ConnectionState.Open && !cancellationToken.IsCancellationRequested)
        {
            if (_failingSince.TryAdd(key, Clock.GetTimestamp()))
                Logger.ReplayStepFailed(replay.Name, e.Message);
            if (Clock.GetElapsedTime(_failingSince[key]) > ReportAfter)
                await replays.SetErrorAsync(replay.Revision, e.Message, cancellationToken);
        }
    }

    async Task AdvanceAsync(ReplayRevisions revisions, Replay replay, CancellationToken cancellationToken)
    {
        switch (replay.State)
        {
            case ReplayState.Live or ReplayState.Refused when replay.Repair is not null:
                await revisions.DeleteChangesAsync(replay, cancellationToken);
                break;
            case ReplayState.Requested when replay.Repair is not { Version: null }:
                try
                {
                    if (await planner.NamesAllTopicsAsync(replay, cancellationToken))
                    {
                        await replays.ClearTopicsAsync(replay, cancellationToken);
                        replay = replay with { Topics = null };
                    }
                    var scope = await planner.PlanAsync(replay, cancellationToken);
                    if (await revisions.PrepareAsync(replay, [.. topics.EventTopics], scope, cancellationToken))
                        Logger.ReplayPrepared(replay.Name, replay.Revision);
                }
                catch (ReplayRejectedException e)
                {
                    await revisions.RejectAsync(replay, e.Message, cancellationToken);
                }
                break;
            case ReplayState.Discarding:
                if (await revisions.TryRemoveAsync(replay, catalog, cancellationToken))
                    Logger.ReplayRemoved(replay.Name, replay.Revision);
                break;
            case ReplayState.Running when Clock.GetUtcNow().UtcDateTime - replay.ReplacedAt > Replay.RollbackPeriod:
                await replays.DiscardAsync(replay, cancellationToken);
                break;
        }
    }

    async Task CopyEarlierDaysAsync(NpgsqlConnection session, CancellationToken cancellationToken)
    {
        if (_copyAttemptedAt is { } at && Clock.GetElapsedTime(at) < _copyDelay)
            return;
        await replays.EndHoldsAsync(cancellationToken);
        foreach (var replay in await replays.AwaitingEarlierDaysAsync(cancellationToken))
        {
            if ((await replays.ProgressAsync(replay, cancellationToken)).Remaining > CopyLagMax)
                continue;
            // Set before the attempt, so that an exception such as a full disk backs off too.
            _copyAttemptedAt = Clock.GetTimestamp();
            _copyDelay = TimeSpan.FromTicks(Math.Min(2 * _copyDelay.Ticks, CopyDelayMax.Ticks));
            await TryAsync(replay, "days", () => CopyAsync(replay), cancellationToken);
        }

        async Task CopyAsync(Replay replay)
        {
            if (!await new EarlierDays(session, database, catalog, replay).TryCopyAsync(cancellationToken))
                return;
            Logger.EarlierDaysCopied(replay.Name, replay.Revision);
            await replays.SetErrorAsync(replay.Revision, null, cancellationToken);
            _copyDelay = CopyDelayMin;
        }
    }
}
