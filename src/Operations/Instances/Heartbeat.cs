using System.Text.Json.Serialization;
using Pipeline.Operations.Discovery;

namespace Pipeline.Operations.Instances;

/// <summary>
/// What a process reports about itself. Hosts of other versions read it during an upgrade, so only add fields.
/// </summary>
/// <param name="Name">The machine's name and the process id.</param>
/// <param name="Consumers">The names of its consumers, including those that have no partition.</param>
/// <param name="Health">The response of <c>/health</c>.</param>
/// <param name="Servers">The list in the response of <c>/health/servers</c>.</param>
/// <param name="Address">Its base URL. Earlier builds register none.</param>
/// <param name="IsEventTopicMissing">Whether Kafka lacks or denies one of its event topics.</param>
/// <param name="AcceptedPerS">The rate at which an Ingest accepts events.</param>
/// <param name="RabbitMq">Null for Ingest and earlier builds.</param>
/// <param name="Topics">The topics that a processor's roles use, even if they don't exist.</param>
sealed record Heartbeat(
    string Name,
    string Version,
    DateTimeOffset StartedAt,
    IReadOnlyList<string> Roles,
    IReadOnlyList<string> Consumers,
    IReadOnlyList<PartitionProgress> Partitions,
    JsonObject Health,
    JsonArray Servers,
    string? Address = null,
    int Weight = 1,
    bool IsEventTopicMissing = false,
    double? AcceptedPerS = null,
    RabbitMqLoad? RabbitMq = null,
    IReadOnlyList<TopicUse>? Topics = null
)
{
    public const string IngestRole = "ingest";

    public static string OwnName => ProcessContext.Current.Name;

    [JsonIgnore]
    public bool IsIngest => Roles.Contains(IngestRole);

    [JsonIgnore]
    public bool IsEngine => Roles.Contains("engine") || Roles.Contains("analysis");

    /// <returns>Null if there is no address, or if it is the loopback address of another machine.</returns>
    public Uri? ReachableAddress() =>
        DiscoveryOptions.ParseUrl(Address) is { } url
        && (!url.IsLoopback || Name.StartsWith($"{Environment.MachineName}:", StringComparison.Ordinal))
            ? url
            : null;
}

/// <param name="Holds">One of this type's constants.</param>
sealed record TopicUse(string Name, string Holds)
{
    public const string Events = "events",
        Jobs = "analysis jobs",
        Results = "analysis results";
}

/// <summary>The progress of one consumer in one partition. Unknown values are null.</summary>
/// <param name="State">As in <c>/health</c>.</param>
/// <param name="Next">The first offset that is not processed.</param>
/// <param name="End">The partition's end at the last fetch. A consumer that isn't running stops fetching.</param>
/// <param name="OldestAt">The time of the oldest record that was fetched but not processed.</param>
sealed record PartitionProgress(
    string Consumer,
    string Topic,
    int Partition,
    string State,
    long? Next,
    long? End,
    DateTimeOffset? OldestAt = null,
    string? Error = null,
    double? ProcessedPerS = null,
    double? AppendedPerS = null
);

/// <param name="RatePerS">Messages published per second, over about 10 seconds.</param>
/// <param name="Retries">Failed records that wait in RabbitMQ for their next attempt.</param>
/// <param name="Waiting">Dead letters that are in PostgreSQL but not published yet, counted up to 100,000.</param>
sealed record RabbitMqLoad(double? RatePerS, long Retries, long Waiting);

/// <param name="IsLive">Whether the heartbeat is recent.</param>
sealed record Instance(Heartbeat Heartbeat, DateTime SeenAt, bool IsLive);
