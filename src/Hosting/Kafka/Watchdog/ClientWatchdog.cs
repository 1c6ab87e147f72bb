using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Confluent.Kafka;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Workers;

namespace Pipeline.Hosting.Kafka.Watchdog;

/// <summary>A client that was recreated and has not recovered yet, as shown in <c>/health</c>.</summary>
sealed record StuckClient(string Client, string Problem);

/// <summary>
/// Reports and recreates Kafka clients that have work and make no progress, although the cluster responds to another
/// client. For example, librdkafka ignores metadata with a lower leader epoch than it has seen, so after Kafka is
/// restored from a copy, a client may never find a partition's leader again.
/// </summary>
sealed partial class ClientWatchdog : PeriodicWorker, IUpkeep
{
    /// <summary>After this many checks in a row without a waiting client, the checks become less frequent.</summary>
    internal const int QuietChecks = 10;

    readonly ConcurrentDictionary<Registration, StallCounter> _clients = new();
    readonly ClusterProbe _probe;
    readonly Counter<long> _recreatedCounter;
    readonly Registration _admin;
    long _adminSuccesses,
        _checksWithoutWait;

    public ClientWatchdog(ClusterProbe probe, IMeterFactory meters, TimeProvider clock, ILogger<ClientWatchdog> log)
        : base(clock, log)
    {
        _probe = probe;
        _recreatedCounter = meters
            .Create(DependencyWatch.MeterName)
            .CreateCounter<long>(
                "pipeline_kafka_clients_recreated",
                description: "Kafka clients that were recreated because they made no progress although Kafka responded."
            );
        _admin = new Registration(this, "admin", () => [], probe.RecreateAdmin);
        _clients[_admin] = new StallCounter();
    }

    public IReadOnlyList<StuckClient> Stuck =>
        [
            .. from client in _clients
            let action = client.Value.FailedAction
            where action is not null
            select new StuckClient(client.Key.Name, $"could not {action}"),
        ];

    internal bool IsQuiet => _checksWithoutWait >= QuietChecks;

    protected override TimeSpan Interval => StallCounter.Interval * (IsQuiet ? 3 : 1);

    protected override string FailureMessage => "Checking the Kafka clients failed. A stuck client may go unnoticed.";

    /// <summary>Watches a client until the result is disposed. The callbacks must not block.</summary>
    public IDisposable Watch(string name, Func<IEnumerable<ClientWait>> getWaits, Action recreate)
    {
        var client = new Registration(this, name, getWaits, recreate);
        _clients[client] = new StallCounter();
        return client;
    }

    protected override Task PrepareAsync(CancellationToken cancellationToken) =>
        Task.Delay(Interval, Clock, cancellationToken);

    protected override Task RunOnceAsync(CancellationToken cancellationToken) => CheckAsync(cancellationToken);

    internal async Task CheckAsync(CancellationToken cancellationToken)
    {
        // Publish 0, so that increase() in Prometheus detects the first increment.
        _recreatedCounter.Add(0);
        var waits = _clients.Keys.ToDictionary(c => c, c => c.GetWaits().ToList());
        var topics = waits.Values.SelectMany(all => all).Select(w => w.Partition.Topic);
        var (available, missedByAdmin) = await _probe.ReadAsync(topics, cancellationToken);
        if (missedByAdmin is [var first, ..])
            waits[_admin].Add(new ClientWait("read the offsets of all partitions", first, _adminSuccesses));
        else
            _adminSuccesses++;
        bool MayBeStuck(ClientWait wait) =>
            !available.TryGetValue(wait.Partition, out var status) || wait.CanProgress(status);
        var isWaiting = available.Count == 0 || waits.Values.SelectMany(all => all).Any(MayBeStuck);
        _checksWithoutWait = isWaiting ? 0 : _checksWithoutWait + 1;
        await Task.WhenAll(waits.Select(w => CheckClientAsync(w.Key, w.Value, available))).WaitAsync(cancellationToken);
    }

    async Task CheckClientAsync(
        Registration client,
        List<ClientWait> waits,
        Dictionary<TopicPartition, PartitionStatus> available
    )
    {
        if (!_clients.TryGetValue(client, out var stalls))
            return;
        bool CanProgress(ClientWait wait) =>
            available.TryGetValue(wait.Partition, out var status) && wait.CanProgress(status);

        // Probing the coordinator needs a new connection, so do it only for a client that has stalled.
        var hasCoordinator =
            waits.Find(w => CanProgress(w) && stalls.IsStalled(w)) is not { Group: { } group } stalled
            || await _probe.CoordinatorRespondsAsync(group, stalled.Partition);
        if (!stalls.Record(waits, w => hasCoordinator && CanProgress(w)))
            return;
        LogStuck(Logger, client.Name, stalls.FailedAction);
        _recreatedCounter.Add(1);
        client.Recreate();
    }

    [LoggerMessage(
        290,
        LogLevel.Warning,
        "The Kafka client {Client} could not {Action} although Kafka responds. It is being recreated."
    )]
    static partial void LogStuck(ILogger log, string client, string? action);

    sealed record Registration(
        ClientWatchdog Owner,
        string Name,
        Func<IEnumerable<ClientWait>> GetWaits,
        Action Recreate
    ) : IDisposable
    {
        public void Dispose() => Owner._clients.TryRemove(this, out _);
    }
}
