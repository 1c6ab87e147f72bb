using Confluent.Kafka;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Processors.Servers;

/// <summary>
/// Kafka's brokers tell how full their log directories are. The client library has no call for that, so each broker is
/// asked directly, where it wants neither TLS nor a password.
/// </summary>
sealed class KafkaStates(KafkaOptions kafka, SharedClient<IAdminClient> admin, TopicSettingChecks? checks = null)
    : IServerStates
{
    static readonly TimeSpan MetadataTimeout = TimeSpan.FromSeconds(3);

    public string Server => Dependencies.Kafka;

    public async Task<IReadOnlyList<ServerState>> ReadAsync(CancellationToken stop)
    {
        var cluster = await Task.Run(() => admin.Use(client => client.GetMetadata(MetadataTimeout)), stop);
        var settings = CheckTopicsAsync(cluster, stop);
        var isPlain =
            !ClientSettings.Named(kafka.Client).TryGetValue("security.protocol", out var protocol)
            || protocol.Equals("plaintext", StringComparison.OrdinalIgnoreCase);
        var states = await Task.WhenAll(
            cluster
                .Brokers.OrderBy(b => b.BrokerId)
                .Select(b =>
                    isPlain
                        ? ReadAsync(b, stop)
                        : Task.FromResult<IEnumerable<ServerState>>([
                            new ServerState(
                                Server,
                                Address(b),
                                Problem: "disk usage is not available over TLS or SASL"
                            ),
                        ])
                )
        );
        // Topics belong to the whole cluster, so only the first entry lists their problems.
        var problems = await settings;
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
    /// A directory each: they may be different disks. A broker that does not answer keeps nobody from those of the others.
    /// </summary>
    internal async Task<IEnumerable<ServerState>> ReadAsync(BrokerMetadata broker, CancellationToken stop)
    {
        try
        {
            var directories = await LogDirectories.ReadAsync(broker.Host, broker.Port, stop);
            return directories.Select(d => new ServerState(
                Server,
                $"{Address(broker)} {d.Path}",
                FreeBytes: d.UsableBytes,
                TotalBytes: d.TotalBytes,
                Problem: d.Error == 0 ? null : $"the log directory reports error {d.Error}"
            ));
        }
        catch (Exception e) when (e is IOException or System.Net.Sockets.SocketException or OperationCanceledException)
        {
            var problem = e is OperationCanceledException ? "the request timed out" : e.Message;
            return [new ServerState(Server, Address(broker), Problem: problem)];
        }
    }

    static string Address(BrokerMetadata broker) => $"{broker.Host}:{broker.Port}";
}
