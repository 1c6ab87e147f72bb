using Pipeline.Hosting.Health;
using Pipeline.Operations.Instances;

namespace Pipeline.Operations.Doctor;

/// <summary>Checks the registered processes: each processor's health, their roles and their versions.</summary>
static class InstanceFindings
{
    const string Processors = "processors",
        Start = "start the processors, or check their logs and their connection to PostgreSQL";

    /// <param name="ingestServers">The names of the servers that Ingest uses.</param>
    /// <param name="usesRegistered">Whether Ingest uses the registered engines.</param>
    public static IEnumerable<Finding> Of(
        List<Instance> instances,
        IEnumerable<string> ingestServers,
        bool usesRegistered
    )
    {
        var processors = instances.FindAll(i => !i.Heartbeat.IsIngest);
        var live = processors
            .Where(i => i.IsLive)
            .Select(i => i.Heartbeat)
            .OrderBy(h => h.Name, StringComparer.Ordinal)
            .ToList();
        // The processors share their servers, so each server is checked once.
        var servers = live.SelectMany(h => h.Servers).DistinctBy(s => (s.Server, s.Address));
        // The engine of "pipeline all" serves the Ingest in its own process, so a loopback address is enough.
        var engines = live.Where(h =>
            h.IsEngine && !instances.Exists(i => i.Heartbeat.IsIngest && i.Heartbeat.Name == h.Name)
        );
        return
        [
            .. processors.Where(i => !i.IsLive).Select(i => NotResponding(i.Heartbeat, live)),
            .. MissingRoles([.. processors.Select(i => i.Heartbeat)], ingestServers),
            .. MixedVersions(instances),
            .. engines.Where(h => usesRegistered && h.ReachableAddress() is null).Select(UnusableEngine),
            .. live.SelectMany(h => ProcessorFindings.Of(h.Health), (h, found) => found with { Processor = h.Name }),
            .. ServerFindings.Of([.. servers]),
        ];
    }

    public static bool IsSameAddress(string one, string other) => Normalize(one) == Normalize(other);

    static string Normalize(string address) =>
        address.TrimEnd('/').Replace("//localhost:", "//127.0.0.1:", StringComparison.OrdinalIgnoreCase);

    /// <summary>The subject is the most important role that no live processor has.</summary>
    static Finding NotResponding(Heartbeat dead, List<Heartbeat> live)
    {
        string[] roles = ["events-postgres", "events-influx", "analysis", "results-postgres", "failures", "schedules"];
        var role = roles.Intersect(dead.Roles).Except(live.SelectMany(h => h.Roles)).FirstOrDefault("engine");
        return new Finding(Processors, "is not responding", Start, Cause.ProcessorsDown, role, dead.Name);
    }

    /// <summary>The same rules as in <c>pipeline deploy check</c>. A silent processor has its own finding.</summary>
    static IEnumerable<Finding> MissingRoles(List<Heartbeat> processors, IEnumerable<string> ingestServers)
    {
        var roles = processors.SelectMany(h => h.Roles).ToHashSet();
        bool Uses(string server) =>
            ingestServers.Contains(server) || processors.Exists(h => h.Health.Dependencies.ContainsKey(server));
        (string Role, bool IsNeeded, string Effect)[] rules =
        [
            ("events-influx", Uses(Dependencies.Influx), "InfluxDB gets no events"),
            ("failures", Uses(Dependencies.RabbitMq), "dead letters don't reach RabbitMQ"),
            ("analysis", roles.Contains("schedules"), "scheduled analyses never run"),
            (
                "results-postgres",
                roles.Overlaps(["analysis", "schedules"]),
                "the results of analysis jobs are not stored"
            ),
        ];
        if (!roles.Contains("events-postgres"))
            yield return new Finding(
                Processors,
                "no processor with the role events-postgres is running",
                Start,
                Cause.ProcessorsDown
            );
        foreach (var (role, _, effect) in rules.Where(r => r.IsNeeded && roles.Count > 0 && !roles.Contains(r.Role)))
            yield return new Finding(
                Processors,
                $"no processor with the role {role} is running, so {effect}",
                $"start one, or add {role} to Pipeline:Processors:Roles of a processor",
                Cause.RoleMissing,
                role
            );
    }

    static IEnumerable<Finding> MixedVersions(List<Instance> instances)
    {
        var versions = instances
            .Where(i => i.IsLive)
            .GroupBy(i => i.Heartbeat.Version, i => i.Heartbeat.Name)
            .Select(names => $"{names.Key} ({string.Join(", ", names.Distinct().Order(StringComparer.Ordinal))})")
            .Order(StringComparer.Ordinal)
            .ToList();
        if (versions.Count > 1)
            yield return new Finding(
                "instances",
                $"different versions are running: {string.Join("; ", versions)}",
                "finish the upgrade, processors first; see docs/install/upgrade.md"
            );
    }

    static Finding UnusableEngine(Heartbeat engine) =>
        new(
            "ingest",
            $"cannot use the analysis engine {engine.Name}, which registered "
                + (engine.Address is null ? "no address" : $"the address {engine.Address} on another machine"),
            "let it listen on an address that Ingest can reach, or set its Pipeline:Discovery:Address; "
                + "if Ingest needs no engines, set Pipeline:Discovery:UseRegistered=false on Ingest"
        );
}
