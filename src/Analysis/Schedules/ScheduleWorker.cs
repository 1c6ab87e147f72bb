using Pipeline.Hosting.Workers;
using Pipeline.Metrics;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Analysis.Schedules;

/// <summary>
/// Submits analysis jobs for the schedules that are due, once their events are stored. Several processes can run this
/// worker without creating duplicates. A job's id is derived from the schedule, due time, project and user, so only one
/// process can insert its row. That process produces the request. If it hasn't done so after a minute, any process can
/// take over.
/// </summary>
sealed class ScheduleWorker(
    ScheduleList list,
    EventBacklog backlog,
    ScheduledJobSubmitter submitter,
    AnalysisSettings settings,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<ScheduleWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    /// <summary>After downtime, the latest missed run is still submitted if it isn't older than this.</summary>
    public static readonly TimeSpan CatchUpPeriod = TimeSpan.FromHours(6);

    readonly Dictionary<string, DateTime> _lastDue = [];

    /// <summary>Oldest first. After a restart, only each schedule's latest run waits again.</summary>
    readonly List<WaitingRun> _waiting = [];

    protected override TimeSpan Interval => TimeSpan.FromSeconds(5);

    protected override string FailureMessage => "Scheduled analyses could not be submitted and will be retried.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        list.Reload();
        // Use PostgreSQL's clock. A process whose clock is ahead would submit a run before its data exists.
        var now = await submitter.GetDatabaseTimeAsync(cancellationToken);
        _waiting.RemoveAll(run => run.Due < now - CatchUpPeriod - settings.ScheduleWaitMax);
        foreach (var schedule in list.ByName.Values)
        {
            try
            {
                AddIfDue(schedule, now);
                await SubmitReadyRunsAsync(schedule, now, cancellationToken);
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                // One schedule must not hold up the others. Submitting again is safe.
                Logger.ScheduleFailed(schedule.Name, e.Message);
            }
        }
        await submitter.ProducePendingAsync(list.ByName, cancellationToken);
    }

    void AddIfDue(Schedule schedule, DateTime now)
    {
        if (
            schedule.Due.GetPreviousOccurrence(now) is not { } due
            || due < now - CatchUpPeriod
            || _lastDue.GetValueOrDefault(schedule.Name) >= due
        )
            return;
        _lastDue[schedule.Name] = due;
        _waiting.Add(new WaitingRun(schedule.Name, due, now + settings.ScheduleWaitMax));
    }

    async Task SubmitReadyRunsAsync(Schedule schedule, DateTime now, CancellationToken cancellationToken)
    {
        var runs = _waiting.FindAll(run => run.Schedule == schedule.Name);
        await ReadEndsAsync(schedule, runs.FindAll(run => run.Ends is null));
        foreach (var run in runs)
        {
            var isComplete = await HasDataAsync(schedule, run, cancellationToken);
            // Later runs need the same events, so they can't be ready either.
            if (!isComplete && now < run.Deadline)
                return;
            var (created, subjects) = await submitter.SubmitAsync(schedule, run.Due, isComplete, cancellationToken);
            _waiting.Remove(run);
            if (created == 0 && subjects > 0)
                continue;
            Logger.ScheduleSubmitted(schedule.Name, run.Due, created, subjects);
            if (!isComplete)
                Logger.ScheduleIncomplete(schedule.Name, run.Due);
        }
    }

    /// <summary>Fixes the offsets that new runs wait for, so that later events don't prolong the wait.</summary>
    async Task ReadEndsAsync(Schedule schedule, List<WaitingRun> runs)
    {
        if (runs.Count == 0)
            return;
        try
        {
            var ends = await backlog.ReadEndsAsync(schedule.Tenant);
            runs.ForEach(run => run.Ends = ends);
        }
        catch (Exception e) when (e is TopicUnavailableException or DependencyUnavailableException)
        {
            // The runs still start at their deadline, because the requests topic may be available.
            Logger.ScheduleFailed(schedule.Name, e.Message);
        }
    }

    async Task<bool> HasDataAsync(Schedule schedule, WaitingRun run, CancellationToken cancellationToken)
    {
        if (run.Ends is not null)
            run.CountedAt ??= await backlog.CheckCountedAsync(run.Ends, cancellationToken);
        if (run.CountedAt is not { } countedAt)
            return false;
        return MetricCatalog.Find(schedule.Input.Metric)?.Group != MetricGroup.TaskTime
            || await backlog.AreTaskTimesReadyAsync(schedule.Tenant, countedAt, cancellationToken);
    }

    sealed record WaitingRun(string Schedule, DateTime Due, DateTime Deadline)
    {
        public List<PartitionEnd>? Ends { get; set; }

        public DateTime? CountedAt { get; set; }
    }
}
