using System.Text.Json.Serialization;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka.Watchdog;

namespace Pipeline.Operations.Health;

/// <summary>The part of <c>/health</c> that both hosts have.</summary>
abstract record HostHealth
{
    /// <summary>It comes first, because the Helm chart's health gate compares the start of the response.</summary>
    [JsonPropertyOrder(-1)]
    public string Status { get; init; } = "";

    /// <summary>A documented field. A host for which it would be true doesn't start.</summary>
    public bool OpenToAll => false;
    public IReadOnlyList<RejectedSource> RejectedSources { get; init; } = [];

    /// <summary>A state is null until its first probe completes.</summary>
    public Dictionary<string, DependencyState?> Dependencies { get; init; } = [];
    public IEnumerable<MissingServer> NotConfigured { get; init; } = [];
    public IReadOnlyList<StuckClient> StuckKafkaClients { get; init; } = [];
    public double? ClockSkewS { get; init; }
}

/// <summary>All that <c>/health</c> shows to a caller without the scope <c>metrics</c>.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
sealed record BriefHealth([property: JsonRequired] string Status);
