using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Features.Connectors.Syncing;

/// <summary>Starts a sync for each connector that is due. Syncs run side by side, so a slow tool delays no other.</summary>
sealed class ConnectorWorker(
    ConnectorStore connectors,
    SyncStore syncs,
    ConfiguredConnectors configured,
    TokenCipher cipher,
    SyncRunner runner,
    SchemaReady schema,
    WorkPoller poller,
    TimeProvider clock,
    ILogger<ConnectorWorker> log
) : PeriodicWorker(clock, log)
{
    const int SyncsMax = 32;

    readonly List<Task> _running = [];
    bool _isConfigurationSaved;

    protected override TimeSpan Interval => TimeSpan.FromSeconds(1);

    protected override string FailureMessage =>
        "Ingest can't read the connectors from PostgreSQL. They will catch up when PostgreSQL recovers.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        poller.WaitAsync(ConnectorStore.AnyDue, cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        // Only once, so that processes with different configurations don't overwrite each other during a rollout.
        if (!_isConfigurationSaved)
            foreach (var (definition, keyId, _) in configured.All)
                await connectors.SaveAsync(definition, new StoredToken(keyId, null), cancellationToken);
        _isConfigurationSaved = true;

        await connectors.RestartAfterUndosAsync(cancellationToken);
        string[] keyIds = [.. cipher.KeyIds, .. configured.All.Select(c => c.KeyId)];
        _running.RemoveAll(sync => sync.IsCompleted);
        while (_running.Count < SyncsMax && await syncs.TakeAsync(keyIds, cancellationToken) is { } row)
            _running.Add(runner.RunAsync(row, cancellationToken));
        await syncs.FailOrphansAsync(keyIds, cancellationToken);
    }

    protected override Task FinishAsync() => Task.WhenAll(_running);
}
