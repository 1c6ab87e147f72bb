using System.Text.Json;
using Pipeline.Hosting;
using Pipeline.Hosting.Workers;
using Pipeline.Operations.Instances;
using Pipeline.Processors.Servers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.Health;

/// <summary>Stores this process's health in PostgreSQL, because Ingest doesn't know its address.</summary>
sealed class HeartbeatWorker(
    InstanceStore store,
    HealthDetails health,
    ProgressMeter progress,
    ServerStateMonitor servers,
    ProcessorsOptions options,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<HeartbeatWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    static readonly TimeSpan RemoveTimeout = TimeSpan.FromSeconds(2);

    readonly Guid _id = Guid.NewGuid();
    readonly DateTimeOffset _startedAt = clock.GetUtcNow();
    bool _isRegistered;

    protected override TimeSpan Interval => InstanceStore.HeartbeatInterval;

    protected override string FailureMessage =>
        "The heartbeat could not be stored. The status page won't show this processor until it succeeds.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        // Before the first probes have finished, the process isn't ready, which would look like a fault.
        if (!health.IsProbed)
            return;
        var consumers = health.Consumers;
        var heartbeat = new Heartbeat(
            $"{Environment.MachineName}:{Environment.ProcessId}",
            ProcessorsHost.Version,
            _startedAt,
            [.. options.RoleSet.Order(StringComparer.Ordinal)],
            [.. consumers.Select(c => c.Name)],
            progress.Measure(consumers),
            JsonSerializer.SerializeToNode(health.Describe().Details, HealthDetails.Json)!.AsObject(),
            JsonSerializer.SerializeToNode(servers.States, HealthDetails.Json)!.AsArray()
        );
        _isRegistered = true;
        await store.SaveAsync(_id, heartbeat, cancellationToken);
    }

    /// <summary>If PostgreSQL is unavailable, the shutdown goes on and the row expires as after a crash.</summary>
    protected override async Task FinishAsync()
    {
        if (_isRegistered)
            await store
                .RemoveAsync(_id, CancellationToken.None)
                .WaitAsync(RemoveTimeout, Clock)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
