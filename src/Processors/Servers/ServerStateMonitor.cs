using Pipeline.Hosting;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.Servers;

/// <summary>Polls the servers' versions and disks for the heartbeat, which must not wait for a slow server.</summary>
sealed class ServerStateMonitor(
    IEnumerable<IServerStates> servers,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<ServerStateMonitor> log
) : PeriodicWorker(clock, log), IUpkeep
{
    public IReadOnlyList<ServerState> States { get; private set; } = [];

    protected override TimeSpan Interval => TimeSpan.FromMinutes(1);

    protected override string FailureMessage => "Reading the servers' versions and disk space failed.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken) =>
        States = await ServerStates.ReadAsync(servers, Clock, cancellationToken);
}
