using Confluent.Kafka;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka;
using Pipeline.Operations.Health;

namespace Pipeline.Processors.Servers;

/// <summary>
/// Reads the disk usage of the brokers' log directories. The client library has no API for that, so this class connects
/// to each broker directly, which works only without TLS and SASL.
/// </summary>
sealed class KafkaStateReader(KafkaOptions kafka, SharedClient<IAdminClient> admin, TopicSettingChecks? checks = null)
    : IServerStateReader
{
    static readonly TimeSpan MetadataTimeout = TimeSpan.FromSeconds(3);

    public string Server => Dependencies.Kafka;

    public async Task<IReadOnlyList<ServerState>> ReadAsync(CancellationToken cancellationToken)
    {
        var cluster = await Task.Run(() => admin.Use(client => client.GetMetadata(MetadataTimeout)), cancellationToken);
        var topicCheck = CheckTopicsAsync(cluster, cancellationToken);
        var brokers = cluster.Brokers.OrderBy(b => b.BrokerId);
        var states = await Task.WhenAll(brokers.Select(b => ReadAsync(b, cancellationToken)));
        // Topics belong to the whole cluster, so report their problems only with the first broker.
        var problems = await topicCheck;
        return [.. states.SelectMany(s => s).Select((s, i) => i == 0 ? s with { Settings = problems } : s)];
    }

    async Task<IReadOnlyList<SettingProblem>> CheckTopicsAsync(Metadata cluster, CancellationToken cancellationToken)
    {
        try
        {
            return checks is null ? [] : await checks.RunAsync(cluster, cancellationToken);
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            return [new($"reading the topics' settings failed: {e.Message}", "check the brokers", IsNote: true)];
        }
    }

    /// <summary>
    /// Returns one state per log directory, because each may be on a different disk. A connection error is returned as
    /// a problem, so that it doesn't hide the other brokers.
    /// </summary>
    internal async Task<IEnumerable<ServerState>> ReadAsync(BrokerMetadata broker, CancellationToken cancellationToken)
    {
        if (
            ClientSettings.Named(kafka.Client).TryGetValue("security.protocol", out var protocol)
            && !protocol.Equals("plaintext", StringComparison.OrdinalIgnoreCase)
        )
            return [new(Server, FormatAddress(broker), Problem: "disk usage is not available over TLS or SASL")];
        try
        {
            var directories = await LogDirectories.ReadAsync(broker.Host, broker.Port, cancellationToken);
            return directories.Select(d => new ServerState(
                Server,
                $"{FormatAddress(broker)} {d.Path}",
                FreeBytes: d.UsableBytes,
                TotalBytes: d.TotalBytes,
                Problem: d.Error == 0 ? null : $"the log directory reports error {d.Error}"
            ));
        }
        catch (Exception e) when (e is IOException or System.Net.Sockets.SocketException or OperationCanceledException)
        {
            var problem = e is OperationCanceledException ? "the request timed out" : e.Message;
            return [new ServerState(Server, FormatAddress(broker), Problem: problem)];
        }
    }

    static string FormatAddress(BrokerMetadata broker) => $"{broker.Host}:{broker.Port}";
}
