using System.Text.Json.Serialization;
using Pipeline.Ingest.Health;
using Pipeline.Operations.Doctor;
using Pipeline.Operations.Health;

namespace Pipeline.Ingest.Doctor;

/// <summary>The response of <c>/health/instances</c>.</summary>
/// <param name="Processors">The names of the registered processors.</param>
/// <param name="Addresses">The addresses of the registered processors.</param>
/// <param name="DeadAddresses">The addresses of the processors without a recent heartbeat.</param>
sealed record InstanceHealth(
    [property: JsonRequired] List<string> Processors,
    List<string> Addresses,
    List<string> DeadAddresses,
    List<Finding> Findings
);

/// <summary>What Ingest reports. A part is null if it couldn't be read.</summary>
/// <param name="IsStoreUnavailable">Whether PostgreSQL failed the queries for <paramref name="Delivery"/>.</param>
/// <param name="NoAccess">The finding if Ingest responds but hides its details.</param>
sealed record IngestReport(
    IngestHealth? Health,
    DeliveryHealth? Delivery,
    InstanceHealth? Instances,
    bool IsStoreUnavailable,
    Finding? NoAccess = null
);

/// <summary>What the processor at <paramref name="Url"/> reports when it is asked directly.</summary>
/// <param name="IsUrlGiven">False for the default URL.</param>
sealed record ProcessorReport(
    string Url,
    bool IsUrlGiven,
    ProcessorHealth? Health,
    IReadOnlyList<ServerState> Servers,
    Finding? NoAccess
);

/// <summary>Merges the hosts' reports into the findings of <c>pipeline doctor</c> and of the operations API.</summary>
static class Checkup
{
    static readonly Finding IngestDown = new(
        "ingest",
        "is not responding",
        "start Ingest, or set its address with --url; no events are accepted while it is down",
        Cause.IngestDown
    );

    static readonly Finding ProcessorsDown = new(
        "processors",
        "is not responding",
        "start the processors, or set their address with --processors-url; accepted events wait in Kafka until then",
        Cause.ProcessorsDown
    );

    public static List<Finding> Merge(IngestReport ingest, ProcessorReport? processor = null)
    {
        var instances = ingest.Instances ?? new([], [], [], []);
        if (processor is { Health: null } && !MustRespond(processor, instances))
            processor = null;
        var isSilent = processor is { Health: null, NoAccess: null };
        var dead = isSilent ? [.. instances.DeadAddresses, processor!.Url] : instances.DeadAddresses;
        return
        [
            .. ingest.Health is null
                ? [ingest.NoAccess ?? IngestDown]
                : IngestFindings.Of(ingest.Health, ingest.IsStoreUnavailable, dead),
            .. ingest is { Health: not null, Delivery: { } delivery } ? DeliveryFindings.Of(delivery) : [],
            .. processor is null || isSilent && IsReportedAsDead(processor.Url, instances)
                ? instances.Findings
                : Merge(processor, instances),
        ];
    }

    /// <summary>
    /// The direct response takes priority over the heartbeats, because it is newer and is available even if PostgreSQL
    /// is down.
    /// </summary>
    static IEnumerable<Finding> Merge(ProcessorReport processor, InstanceHealth instances)
    {
        List<Finding> direct =
        [
            .. processor.Health is null
                ? [processor.NoAccess ?? ProcessorsDown]
                : ProcessorFindings.Of(processor.Health),
            .. ServerFindings.Of(processor.Servers),
        ];
        var (name, names) = (processor.Health?.Instance, instances.Processors);
        // Don't report missing roles if this processor is unregistered, because it may run them. If there is no
        // processor at all, the "is not responding" finding already covers them.
        var areRolesKnown = name is null ? names.Count > 0 : names.Contains(name);
        // Prefer the direct server checks, because heartbeats are up to a minute old. If there are other processors,
        // keep their findings too, because their settings may differ.
        var checkedServers = processor
            .Servers.Where(server => names.TrueForAll(other => other == name) && server.Address is not null)
            .Select(server => server.Server)
            .Concat(direct.Select(finding => finding.Host))
            .ToHashSet();
        return direct.Concat(
            instances.Findings.Where(f =>
                f switch
                {
                    { Processor: not null } => f.Processor != name,
                    { Host: "processors" } => areRolesKnown,
                    { Host: "ingest" or "instances" } => true,
                    _ => !checkedServers.Contains(f.Host),
                }
            )
        );
    }

    /// <summary>
    /// Returns whether it is a problem if the processors URL doesn't respond. A heartbeat isn't proof of health,
    /// because it stays live for some seconds after a crash. The default URL is exempt if all processors have
    /// registered other addresses.
    /// </summary>
    static bool MustRespond(ProcessorReport processor, InstanceHealth instances) =>
        processor.IsUrlGiven
        || instances.Processors is []
        || instances.Addresses.Exists(address => InstanceFindings.IsSameAddress(address, processor.Url));

    /// <summary>
    /// Returns true if any processor is dead and no live processor has registered this URL. An unregistered URL, such
    /// as a service name, may point to the dead processor.
    /// </summary>
    static bool IsReportedAsDead(string url, InstanceHealth instances) =>
        instances.DeadAddresses is [_, ..] dead
        && !instances.Addresses.Except(dead).Any(live => InstanceFindings.IsSameAddress(live, url));
}
