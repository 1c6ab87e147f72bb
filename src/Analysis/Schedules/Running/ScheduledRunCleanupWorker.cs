using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Analysis.Schedules.Running;

/// <summary>Deletes scheduled runs whose jobs have been deleted, and old states.</summary>
sealed class ScheduledRunCleanupWorker(
    ScheduledRuns runs,
    ScheduleStore store,
    SchemaReady schema,
    AnalysisSettings settings,
    TimeProvider clock,
    ILogger<ScheduledRunCleanupWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    /// <summary>A run that is deleted within the catch-up period would be submitted again.</summary>
    TimeSpan MinRetention => ScheduleRegistry.CatchUpPeriod + settings.ScheduleWaitMax + TimeSpan.FromHours(1);

    protected override TimeSpan Interval => TimeSpan.FromMinutes(10);

    protected override string FailureMessage => "The cleanup of old scheduled runs failed and will be retried.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var age = settings.TasksFor > MinRetention ? settings.TasksFor : MinRetention;
        while (await runs.DeleteOldAsync(age, cancellationToken) > 0) { }
        await store.DeleteOldAsync(age, cancellationToken);
    }
}
