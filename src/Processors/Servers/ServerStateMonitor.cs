using Pipeline.Hosting.Health;
using Pipeline.Hosting.Workers;
using Pipeline.Operations.Health;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.Servers;

/// <summary>
/// Polls the servers' versions, disks and settings for the heartbeat, which must not wait for a slow server. Logs each
/// problem with a setting when it first appears.
/// </summary>
sealed partial class ServerStateMonitor(
    ServerStates servers,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<ServerStateMonitor> log
) : PeriodicWorker(clock, log), IUpkeep
{
    public IReadOnlyList<ServerState> States { get; private set; } = [];

    protected override TimeSpan Interval => TimeSpan.FromMinutes(1);

    protected override string FailureMessage => "Reading the servers' versions and disk space failed.";

    /// <summary>Polls more often while InfluxDB rejects writes, so that a fix is noticed quickly.</summary>
    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) =>
        States.Any(s => s is { Server: Dependencies.Influx, Address: not null, Problem: not null })
            ? TimeSpan.FromSeconds(5)
            : base.NextDelay(elapsed, failures);

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var known = States.SelectMany(s => s.Settings ?? []).ToList();
        States = await servers.ReadAsync(cancellationToken);
        foreach (var state in States)
        foreach (var (problem, fix, isNote) in (state.Settings ?? []).Except(known))
            LogSetting(Logger, isNote ? LogLevel.Information : LogLevel.Warning, state.Server, problem, fix);
    }

    [LoggerMessage(EventId = 161, Message = "{Server}: {Problem}. To fix this, {Fix}")]
    static partial void LogSetting(ILogger log, LogLevel level, string server, string problem, string fix);
}
