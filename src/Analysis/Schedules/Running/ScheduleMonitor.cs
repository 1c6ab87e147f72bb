using System.Diagnostics.Metrics;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules.Running;

/// <summary>
/// Publishes the states as a metric, and cancels the jobs of removed schedules. The role <c>results-postgres</c> runs
/// it too, because both are needed most when no process has the role <c>schedules</c>.
/// </summary>
sealed class ScheduleMonitor(
    ScheduleStates states,
    RunJobs jobs,
    IMeterFactory meters,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<ScheduleMonitor> log
) : PeriodicWorker(clock, log), IUpkeep
{
    List<ScheduleStatus> _schedules = [];

    protected override TimeSpan Interval => TimeSpan.FromSeconds(5);

    protected override string FailureMessage => "The states of the schedules could not be read and will be retried.";

    protected override Task PrepareAsync(CancellationToken cancellationToken)
    {
        meters
            .Create(AnalysisMetrics.MeterName)
            .CreateObservableGauge(
                "pipeline_schedule_state",
                () =>
                    _schedules.Select(s => new Measurement<int>(
                        (int)s.State,
                        new("tenant", s.Tenant),
                        new("schedule", s.Name)
                    )),
                description: "The state of each schedule: 0 new, 1 no_data, 2 ok, 3 firing, 4 failing."
            );
        return schema.WaitAsync(cancellationToken);
    }

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        _schedules = await states.ListAsync(null, cancellationToken);
        await jobs.CancelOthersAsync(cancellationToken);
    }
}
