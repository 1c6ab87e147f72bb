using System.Text.Json.Serialization;
using Pipeline.Hosting.Lifetime;
using Pipeline.Operations.Discovery;
using Pipeline.Operations.Health;

namespace Pipeline.Operations.Instances;

/// <summary>What a process reports about itself. An Ingest leaves the parts about consumers and servers empty.</summary>
/// <param name="Name">The machine's name and the process id.</param>
sealed record Heartbeat(string Name, string Version, DateTimeOffset StartedAt, IReadOnlyList<string> Roles)
{
    public const string IngestRole = "ingest";

    public static string OwnName => ProcessContext.Current.Name;

    /// <summary>Its base URL, or null if it listens only on Unix sockets.</summary>
    public string? Address { get; init; }
    public int Weight { get; init; } = 1;

    /// <summary>The rate at which an Ingest accepts events.</summary>
    public double? AcceptedPerS { get; init; }

    /// <summary>The digest of an Ingest's privacy settings, which the processors that run transforms must share.</summary>
    public string? Privacy { get; init; }

    /// <summary>The topic that an Ingest writes events to. Mapped events go there too.</summary>
    public string? EventsTopic { get; init; }

    /// <summary>The names of its consumers, including those that have no partition.</summary>
    public IReadOnlyList<string> Consumers { get; init; } = [];
    public IReadOnlyList<PartitionProgress> Partitions { get; init; } = [];
    public ProcessorHealth Health { get; init; } = new();
    public IReadOnlyList<ServerState> Servers { get; init; } = [];
    public RabbitMqLoad? RabbitMq { get; init; }

    /// <summary>The topics that its roles use, even if they don't exist.</summary>
    public IReadOnlyList<TopicUse> Topics { get; init; } = [];

    /// <summary>Whether Kafka lacks or denies one of its event topics.</summary>
    public bool IsEventTopicMissing { get; init; }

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
        Mapped = "records to map",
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
