using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Analysis.Schedules;

/// <summary>
/// Submits analysis jobs for the schedules that are due. Several processes can run this worker without creating
/// duplicates. A job's id is derived from the schedule, due time, project and user, so only one process can insert its
/// row. That process produces the request. If it hasn't done so after a minute, any process can take over.
/// </summary>
sealed class ScheduleWorker(
    ScheduleList list,
    ScheduledJobSubmitter submitter,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<ScheduleWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    /// <summary>After downtime, the latest missed run is still submitted if it isn't older than this.</summary>
    public static readonly TimeSpan CatchUpPeriod = TimeSpan.FromHours(6);

    readonly Dictionary<string, DateTime> _lastSubmitted = [];
    readonly Dictionary<string, Schedule> _schedules = list.Schedules.ToDictionary(s => s.Name, StringComparer.Ordinal);

    protected override TimeSpan Interval => TimeSpan.FromSeconds(5);

    protected override string FailureMessage =>
        "Pending scheduled jobs could not be sent to Kafka and will be retried.";

    protected override Task PrepareAsync(CancellationToken cancellationToken)
    {
        Logger.SchedulesLoaded(list.Schedules.Count, list.File);
        foreach (var warning in list.Warnings)
            Logger.ScheduleHasUnknownName(warning);
        return schema.WaitAsync(cancellationToken);
    }

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        foreach (var schedule in list.Schedules)
        {
            try
            {
                await SubmitIfDueAsync(schedule, cancellationToken);
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                // One schedule must not hold up the others. Submitting again is safe.
                Logger.ScheduleFailed(schedule.Name, e.Message);
            }
        }
        await submitter.ProducePendingAsync(_schedules, cancellationToken);
    }

    async Task SubmitIfDueAsync(Schedule schedule, CancellationToken cancellationToken)
    {
        // Use PostgreSQL's clock. A process whose clock is ahead would submit a run before its data exists.
        var now = await submitter.GetDatabaseTimeAsync(cancellationToken);
        if (
            schedule.Due.GetPreviousOccurrence(now) is not { } due
            || due < now - CatchUpPeriod
            || _lastSubmitted.GetValueOrDefault(schedule.Name) == due
        )
            return;
        var (created, subjects) = await submitter.SubmitAsync(schedule, due, cancellationToken);
        _lastSubmitted[schedule.Name] = due;
        if (created > 0 || subjects == 0)
            Logger.ScheduleSubmitted(schedule.Name, due, created, subjects);
    }
}
