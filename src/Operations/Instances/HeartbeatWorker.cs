using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Operations.Instances;

/// <summary>Registers this process in PostgreSQL, renews the registration, and removes it at shutdown.</summary>
abstract class HeartbeatWorker(
    InstanceStore store,
    Registration registration,
    SchemaReady schema,
    TimeProvider clock,
    ILogger log
) : PeriodicWorker(clock, log), IUpkeep
{
    static readonly TimeSpan RemoveTimeout = TimeSpan.FromSeconds(2),
        StartupInterval = TimeSpan.FromMilliseconds(200);

    readonly Guid _id = Guid.NewGuid();
    string? _address;
    bool _isRegistered;

    protected DateTimeOffset StartedAt { get; } = clock.GetUtcNow();

    protected virtual int? GrpcPort => null;

    protected override TimeSpan Interval => _isRegistered ? InstanceStore.HeartbeatInterval : StartupInterval;

    protected override string FailureMessage =>
        "The heartbeat could not be stored. Other processes won't see this one until it succeeds.";

    /// <returns>Null while the process is starting.</returns>
    protected abstract Heartbeat? Describe();

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        if (!registration.IsListening || Describe() is not { } heartbeat)
            return;
        _isRegistered = true;
        _address ??= registration.FindAddress(GrpcPort);
        await store.SaveAsync(
            _id,
            heartbeat with
            {
                Address = _address,
                Weight = registration.Weight,
            },
            cancellationToken
        );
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
