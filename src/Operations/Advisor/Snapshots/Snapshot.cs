using System.Text.Json.Serialization;

namespace Pipeline.Operations.Advisor.Snapshots;

/// <summary>
/// What one host measured during one interval. Counts and durations cover the interval, and other values are from its
/// end. It is stored for 90 days, so a new field must be optional.
/// </summary>
/// <param name="Name">The machine's name and the process id.</param>
/// <param name="Roles">Comma-separated, or <c>ingest</c>.</param>
/// <param name="RoundTripsMs">The fastest of each server's last 10 probes, or null if all of them failed.</param>
/// <param name="RanReplay">Whether a replay used the process's CPU too. Its records aren't counted.</param>
/// <param name="MissingTopic">The error of the Kafka probe, if a missing topic is its cause.</param>
sealed record Snapshot(
    string Name,
    string Version,
    string Roles,
    double Seconds,
    double UptimeS,
    Resources Resources,
    IReadOnlyDictionary<string, double?> RoundTripsMs,
    IReadOnlyList<ConsumerLoad> Consumers,
    IReadOnlyList<Reserve> Reserves,
    BatchSettings? Settings = null,
    StoredEvents? Stored = null,
    IngestLoad? Ingest = null,
    EngineLoad? Engine = null,
    TenantLoad? Tenants = null,
    bool RanReplay = false,
    string? MissingTopic = null
)
{
    public static readonly JsonSerializerOptions Json = new(ApiJson.Options)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        IgnoreReadOnlyProperties = true,
    };

    /// <summary>The end of the interval. It is stored in a column, and set when the snapshot is read.</summary>
    [JsonIgnore]
    public DateTime At { get; init; }

    /// <summary>Includes the roles, because the two hosts of <c>pipeline all</c> have the same name.</summary>
    public string Process => $"{Name} {Roles}";

    /// <summary>Whether the interval includes the process's start, when it is slower than usual.</summary>
    public bool IsFirst => UptimeS < Seconds * 1.5;

    /// <summary>The events that the host handled. Each of its consumers reads the same ones.</summary>
    public long Events => Ingest?.Events ?? Consumers.Where(c => c.ReadsEvents).Max(c => (long?)c.Records) ?? 0;

    public bool IsBehind => Consumers.Any(c => c.IsBehind(Seconds));
}

/// <param name="Cores">The cores that the process may use, which is a fraction under a CPU quota.</param>
/// <param name="MachineCpuUse">How busy all programs kept those cores, from 0 to 1. Only on Linux.</param>
/// <param name="MemoryUse">The used share of the heap's limit, or of the container's or machine's memory.</param>
sealed record Resources(
    double CpuS,
    double Cores,
    double? MachineCpuUse,
    long MemoryBytes,
    double MemoryUse,
    double GcPauseS
)
{
    public double ProcessCpuUse(double seconds) => Math.Min(1, CpuS / Cores / seconds);

    public double CpuUse(double seconds) => Math.Max(ProcessCpuUse(seconds), MachineCpuUse ?? 0);
}

/// <summary>One consumer, with the partitions that this process has.</summary>
/// <param name="Workers">How many batches it may process at a time. A partition has at most one.</param>
/// <param name="BusyS">The total duration of its batches.</param>
/// <param name="TopBusyS">The same for its busiest partition.</param>
/// <param name="WaitS">The part of <paramref name="BusyS"/> that was spent in calls to each server.</param>
/// <param name="Partitions">The number of partitions in each state.</param>
/// <param name="LagBefore">The lag at the start of the interval.</param>
/// <param name="TopPartition">The partition with the largest lag.</param>
/// <param name="LaggingPartitions">The partitions with at least a tenth of that lag.</param>
sealed record ConsumerLoad(
    string Consumer,
    long Records,
    long Batches,
    long Failures,
    int Workers,
    double BusyS,
    double TopBusyS,
    IReadOnlyDictionary<string, double> WaitS,
    IReadOnlyDictionary<string, int> Partitions,
    long Lag,
    long LagBefore,
    string? TopPartition,
    long TopLag,
    int LaggingPartitions
)
{
    public const string EventsPostgres = "events-postgres",
        EventsInflux = "events-influx";

    public bool ReadsEvents => Consumer is EventsPostgres or EventsInflux;

    public double RecordsPerBatch => Records / Math.Max(1.0, Batches);

    public int PartitionsIn(string state) => Partitions.GetValueOrDefault(state);

    /// <summary>A busy consumer always has some lag, so only 10 seconds of work count as a backlog.</summary>
    public bool IsBacklog(long lag, double seconds) => lag >= Math.Max(100, 10 * Records / seconds);

    /// <summary>After a burst at the very end, the interval's measurements don't show what limits the consumer.</summary>
    public bool IsBehind(double seconds) =>
        IsBacklog(Lag, seconds) && (IsBacklog(LagBefore, seconds) || WorkerUse(seconds) >= 0.8);

    /// <summary>How busy the workers were that the lagging partitions could have used.</summary>
    public double WorkerUse(double seconds) =>
        Math.Min(1, BusyS / seconds / Math.Max(1, Math.Min(Workers, LaggingPartitions)));
}

/// <summary>The settings that the auto-tuner may change, as they were during the interval.</summary>
sealed record BatchSettings(int BatchEventsMax, double BatchLingerMs, int ConcurrentBatchesMax)
{
    public const int DefaultLingerMs = 200;

    /// <summary>Partitions without a backlog add small batches, so the mean doesn't have to reach the limit.</summary>
    public bool AreFull(ConsumerLoad load) => load.RecordsPerBatch >= 0.7 * BatchEventsMax;

    /// <summary>The share of a partition's time that it waits for a fuller batch, which a full one doesn't.</summary>
    public double LingerShare(ConsumerLoad load, double seconds) =>
        AreFull(load)
            ? 0
            : Math.Min(1, load.Batches * BatchLingerMs / 1000 / seconds / Math.Max(1, load.PartitionsIn("running")));
}

/// <param name="DelayS">The sum of each event's time from its receipt to the commit of its row.</param>
sealed record StoredEvents(long Events, double DelayS, long LaterThan10S, long LaterThan60S);

/// <param name="RetryEvents">Events that their clients had to send again.</param>
/// <param name="ResponseS">The sum of the response times of <paramref name="Batches"/>.</param>
/// <param name="OverloadedBatches">Further batches, which were rejected because Ingest was overloaded.</param>
/// <param name="BacklogFullBatches">Further batches, which were rejected because the topic was full.</param>
sealed record IngestLoad(
    long Events,
    long RetryEvents,
    long Batches,
    double ResponseS,
    long OverloadedBatches,
    long BacklogFullBatches,
    long UnstoredEvents,
    double OldestUnstoredS
)
{
    public bool HasOldBacklog => OldestUnstoredS >= 60;
}

/// <param name="Rejected">The part of <paramref name="Analyses"/> that found the engine overloaded.</param>
/// <param name="Workers">The running Python workers.</param>
/// <param name="WaitS">The total time that calls waited for a worker.</param>
sealed record EngineLoad(long Analyses, long Rejected, int Workers, double BusyS, double WaitS)
{
    public double WorkerUse(double seconds) => Math.Min(1, BusyS / seconds / Math.Max(1, Workers));
}

/// <param name="Top">The tenant with the most events.</param>
sealed record TenantLoad(string Top, long TopEvents, long AllEvents)
{
    /// <summary>The most events that a tenant can have had.</summary>
    public long AtMost(string tenant) => tenant == Top ? TopEvents : Math.Min(TopEvents, AllEvents - TopEvents);
}

/// <summary>Something that can run out.</summary>
/// <param name="Kind">One of the constants, which names the unit.</param>
sealed record Reserve(string Kind, string Server, string? Address = null, double? Left = null, double? Used = null)
{
    public const string DiskBytes = "disk_bytes",
        RetentionBytes = "retention_bytes",
        RetentionSeconds = "retention_seconds";
}
