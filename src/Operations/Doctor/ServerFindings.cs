using Pipeline.Operations.Health;

namespace Pipeline.Operations.Doctor;

/// <summary>Finds full disks, old versions and harmful settings in <c>/health/servers</c>.</summary>
static class ServerFindings
{
    /// <summary>The same limit as in the alert DiskFull.</summary>
    const double FreeShareMin = 0.05;

    /// <summary>RabbitMQ is reported at this multiple of the free space at which it blocks publishers.</summary>
    const double NearMin = 2;

    const string Disk = "see docs/alerts.md, \"DiskFull\"";

    public static IEnumerable<Finding> Of(IReadOnlyList<ServerState> servers)
    {
        foreach (var finding in OfSettings(servers, areNotes: false))
            yield return finding;
        foreach (var server in servers)
        {
            var (kind, address) = (server.Server, server.Address);
            if (IsOlder(server.Version, server.VersionMin))
                yield return new Finding(
                    kind,
                    $"{address} is version {server.Version}",
                    $"upgrade to {server.VersionMin} or later; see docs/install/servers.md, \"Supported versions\""
                );
            // Without an address the server is unreachable, which /health reports.
            if (kind == "influxdb" && address is not null && server.Problem is { Length: > 0 } error)
                yield return new Finding(
                    kind,
                    $"{address} rejects writes: {error}",
                    Remedies.For(kind, error),
                    Cause.ServerFailing,
                    kind
                );
            if (server.FreeBytes is not { } free)
            {
                // Kafka's brokers don't have to report it. RabbitMQ's API is configured only for this purpose.
                if (kind == "rabbitmq" && server.Problem is { Length: > 0 } problem)
                    yield return address is not null
                        // The API responds, and reports the problem for one of its nodes.
                        ? new Finding(kind, $"{address}: {problem}", "start the node")
                        : new Finding(
                            kind,
                            $"cannot read the free disk space: {problem}",
                            "correct Pipeline:RabbitMq:ManagementUrl, or give its user the monitoring tag",
                            Cause.DiskUnknown,
                            kind
                        );
            }
            else if (free < server.TotalBytes * FreeShareMin)
                yield return new Finding(kind, $"{address} has {Size(free)} of free disk space", Disk);
            else if (free < server.FreeBytesMin * NearMin)
                yield return new Finding(
                    kind,
                    $"{address} has {Size(free)} of free disk space; below {Size(server.FreeBytesMin!.Value)} it blocks publishers",
                    Disk
                );
        }
    }

    /// <summary>Settings that carry a risk, but may be deliberate.</summary>
    public static IEnumerable<Finding> Notes(IReadOnlyList<ServerState> servers) => OfSettings(servers, areNotes: true);

    static IEnumerable<Finding> OfSettings(IReadOnlyList<ServerState> servers, bool areNotes) =>
        from server in servers
        from setting in server.Settings ?? []
        where setting.IsNote == areNotes
        select new Finding(server.Server, setting.Problem, setting.Fix);

    static bool IsOlder(string? version, string? least) =>
        Version.TryParse(version?.Split('-', '+')[0], out var has)
        && Version.TryParse(least, out var needed)
        && has < needed;

    static string Size(double bytes) => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e9:0.##} GB");
}
