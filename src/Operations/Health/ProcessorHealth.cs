using System.Text.Json.Serialization;
using Pipeline.Hosting.Resilience;
using Pipeline.Operations.Retention;

namespace Pipeline.Operations.Health;

/// <summary>A processor's <c>/health</c>. The sections of roles that it doesn't have are null.</summary>
sealed record ProcessorHealth : HostHealth
{
    public string? Instance { get; init; }
    public IReadOnlyList<string> MissingTopics { get; init; } = [];
    public Dictionary<string, BreakerHealth> Breakers { get; init; } = [];
    public Dictionary<string, GroupHealth> Groups { get; init; } = [];
    public IReadOnlyList<string> SharedGroups { get; init; } = [];

    /// <summary>The partitions of each consumer. A response without them comes from another program.</summary>
    [JsonRequired]
    public Dictionary<string, List<PartitionHealth>> Roads { get; init; } = [];
    public RetentionHealth? Retention { get; init; }
    public IReadOnlyList<BucketFailure>? PointTroubles { get; init; }
    public ScheduleFileHealth? Schedules { get; init; }
    public AlertDelivery? Alerts { get; init; }

    /// <summary>The workers of the role failures. No check reads them.</summary>
    public object? Failures { get; init; }

    /// <summary>The state of the analysis engine. No check reads it, so the heartbeat leaves it out.</summary>
    public object? Analysis { get; init; }
}

/// <param name="State">closed, open or half_open.</param>
sealed record BreakerHealth(string State, long Opened, DateTimeOffset? OpenedAt, string? LastError);

sealed record GroupHealth(
    string JoinState,
    long Rebalances,
    int Assigned,
    string Reason,
    string? JoinError,
    bool IsJoining
);

/// <param name="State">acquiring, running, waiting, paused or stopped.</param>
/// <param name="Counts">The counts of unusual outcomes. No check reads them.</param>
sealed record PartitionHealth(
    string Topic,
    int Partition,
    string State,
    long NextOffset,
    int Queued,
    object Counts,
    string? LastError,
    FailureSummary Failures
);

/// <param name="Dependency">The server that caused the last failure, if a retry can succeed.</param>
sealed record FailureSummary(long Count, string? Last, DateTimeOffset? LastAt, string? Dependency);

/// <param name="Tenant">The tenant, or <c>*</c> for all tenants that exceed the limit on buckets.</param>
/// <param name="Refused">True if the tenant's points are skipped, or false if the write is still being retried.</param>
sealed record BucketFailure(string Tenant, string Problem, DateTimeOffset Since, bool Refused)
{
    /// <summary>The time until which points are skipped without calling InfluxDB.</summary>
    internal DateTimeOffset RetryAt { get; init; }
}

sealed record ScheduleFileHealth(string File, IReadOnlyList<string> Names, string? Error);

/// <param name="Error">Why the latest attempt to send the alerts failed, or null.</param>
sealed record AlertDelivery(bool IsConfigured, bool IncludesUsers, string? Error);
