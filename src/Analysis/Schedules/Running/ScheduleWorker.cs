using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Analysis.Schedules.Running;

/// <summary>Advances the runs of this process's schedules. Any number of processes can run this worker.</summary>
sealed class ScheduleWorker(
    ScheduleList list,
    ScheduleStore store,
    ScheduleRunner runner,
    ScheduledJobSubmitter submitter,
    SchemaReady schema,
    WorkPoller poller,
    TimeProvider clock,
    ILogger<ScheduleWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    /// <summary>
    /// After this, a tenant's other schedules wait for the next pass, so that slow ones don't delay every tenant.
    /// </summary>
    static readonly TimeSpan TimePerTenant = TimeSpan.FromSeconds(10);

    protected override TimeSpan Interval => TimeSpan.FromSeconds(2);

    protected override string FailureMessage => "Scheduled analyses could not be run and will be retried.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        poller.WaitAsync(ScheduleStore.AnyWork, cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var schedules = list.ByKey;
        foreach (var tenant in (await store.ReadWorkAsync(cancellationToken)).GroupBy(row => row.Tenant))
        {
            var started = Clock.GetTimestamp();
            foreach (var row in tenant.TakeWhile(_ => Clock.GetElapsedTime(started) < TimePerTenant))
                if (
                    schedules.GetValueOrDefault($"{row.Tenant}/{row.Name}") is { } schedule
                    && schedule.Digest.SequenceEqual(row.Digest)
                )
                    await runner.AdvanceAsync(schedule, row, cancellationToken);
        }
        await submitter.ProducePendingAsync(schedules, cancellationToken);
    }
}
