namespace Pipeline.Operations.Doctor;

/// <summary>Finds full disks, old versions and harmful settings in <c>/health/servers</c>.</summary>
static class ServerFindings
{
    /// <summary>As the alert DiskFull has it.</summary>
    const double FreeShareMin = 0.05;

    /// <summary>RabbitMQ is named before it stops taking messages.</summary>
    const double NearMin = 2;

    const string Disk = "see docs/alerts.md, \"DiskFull\"";

    /// <param name="servers">Null of a host that does not tell.</param>
    public static IEnumerable<Finding> Of(JsonArray? servers)
    {
        foreach (var finding in OfSettings(servers, areNotes: false))
            yield return finding;
        foreach (var server in servers ?? [])
        {
            var (kind, address) = (JsonFields.Text(server, "server"), JsonFields.Text(server, "address"));
            if (IsOlder(JsonFields.Text(server, "version"), JsonFields.Text(server, "version_min")))
                yield return new Finding(
                    kind,
                    $"{address} is version {JsonFields.Text(server, "version")}",
                    $"upgrade to {JsonFields.Text(server, "version_min")} or later; see docs/install/servers.md, \"Supported versions\""
                );
            // Without an address the server is unreachable, which /health reports.
            if (kind == "influxdb" && address.Length > 0 && JsonFields.Text(server, "problem") is { Length: > 0 } error)
                yield return new Finding(
                    kind,
                    $"{address} rejects writes: {error}",
                    Remedies.For(kind, error),
                    Causes.ServerFailing,
                    kind
                );
            if (JsonFields.Number(server, "free_bytes") is not { } free)
            {
                // Kafka's brokers don't have to report it. RabbitMQ's API is configured only for this purpose.
                if (kind == "rabbitmq" && JsonFields.Text(server, "problem") is { Length: > 0 } problem)
                    yield return address.Length > 0
                        // The API answers, and says it of one of its nodes.
                        ? new Finding(kind, $"{address}: {problem}", "start the node")
                        : new Finding(
                            kind,
                            $"cannot read the free disk space: {problem}",
                            "correct Pipeline:RabbitMq:ManagementUrl, or give its user the monitoring tag",
                            Causes.DiskUnknown,
                            kind
                        );
            }
            else if (free < JsonFields.Number(server, "total_bytes") * FreeShareMin)
                yield return new Finding(kind, $"{address} has {Size(free)} of free disk space", Disk);
            else if (free < JsonFields.Number(server, "free_bytes_min") * NearMin)
                yield return new Finding(
                    kind,
                    $"{address} has {Size(free)} of free disk space; below {Size(JsonFields.Number(server, "free_bytes_min")!.Value)} it blocks publishers",
                    Disk
                );
        }
    }

    /// <summary>Settings that carry a risk, but may be deliberate.</summary>
    public static IEnumerable<Finding> Notes(JsonArray? servers) => OfSettings(servers, areNotes: true);

    static IEnumerable<Finding> OfSettings(JsonArray? servers, bool areNotes) =>
        from server in servers ?? []
        from setting in (server as JsonObject)?["settings"] as JsonArray ?? []
        where (JsonFields.Text(setting, "is_note") == "true") == areNotes
        select new Finding(
            JsonFields.Text(server, "server"),
            JsonFields.Text(setting, "problem"),
            JsonFields.Text(setting, "fix")
        );

    static bool IsOlder(string version, string least) =>
        Version.TryParse(version.Split('-', '+')[0], out var has)
        && Version.TryParse(least, out var needed)
        && has < needed;

    static string Size(double bytes) => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e9:0.##} GB");
}
