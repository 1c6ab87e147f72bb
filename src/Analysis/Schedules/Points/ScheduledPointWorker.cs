using Pipeline.Analysis.Schedules.Running;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Analysis.Schedules.Points;

/// <summary>
/// Copies the results of scheduled jobs from PostgreSQL to InfluxDB. An InfluxDB outage loses nothing unless it
/// outlasts the retention period for jobs. Writing a point twice is harmless.
/// </summary>
sealed class ScheduledPointWorker(
    ScheduleList list,
    FinishedRuns finished,
    IScheduledPointWriter influx,
    NpgsqlDataSource database,
    SchemaReady schema,
    WorkPoller poller,
    TimeProvider clock,
    ILogger<ScheduledPointWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    protected override TimeSpan Interval => TimeSpan.FromSeconds(2);

    protected override string FailureMessage =>
        "Results of scheduled analyses could not be written to InfluxDB and will be retried.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        poller.WaitAsync(FinishedRuns.AnyUnwritten, cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var schedules = list.ByKey;
        while (
            await FinishedRuns.AnyAsync(database, schedules.Keys, cancellationToken)
            && await finished.WriteAsync(schedules.Keys, WriteRunAsync, cancellationToken) > 0
        ) { }

        Task<string?> WriteRunAsync(FinishedRun run, CancellationToken token) =>
            WriteAsync(schedules[$"{run.Key.Tenant}/{run.Run.Schedule}"], run, token);
    }

    /// <summary>Returns permanent errors instead of throwing, so one bad result can't block the others.</summary>
    async Task<string?> WriteAsync(Schedule schedule, FinishedRun run, CancellationToken cancellationToken)
    {
        var lines = new LineProtocol();
        try
        {
            ScheduledPoint.Write(lines, schedule, run);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return Reject(run, $"The result can't be converted to points ({e.GetType().Name})", e.Message);
        }
        try
        {
            return
                lines.Length > 0 && await influx.WriteAsync(run.Key.Tenant, lines.Bytes, cancellationToken) is { } error
                ? Reject(run, "InfluxDB doesn't store points for this tenant", error)
                : null;
        }
        catch (InfluxRejectedException e)
        {
            return Reject(run, "InfluxDB rejected the points", e.Message);
        }
    }

    /// <summary>Logs the error and returns only the reason for storage, because the details may name a user.</summary>
    string Reject(FinishedRun run, string reason, string details)
    {
        Logger.ScheduledPointsRejected(run.Run.Schedule, run.Run.DueAt, $"{reason}: {details}");
        return reason;
    }
}
