using Pipeline.Cli.Hosts;
using Pipeline.Features.Connectors;
using Pipeline.Hosting;
using Pipeline.Hosting.Access;
using Pipeline.Operations.Doctor;

namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline doctor</c>: lists the problems of both hosts and their servers, with fixes.</summary>
static class DoctorCommand
{
    const string UrlVariable = "PROCESSORS_URL",
        DefaultUrl = "http://127.0.0.1:8081";

    static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    static readonly Option<string> ProcessorsUrl = new("--processors-url")
    {
        Description = $"The address of a processors host. Default: ${UrlVariable}, or {DefaultUrl} if that is not set",
    };

    static readonly Option<bool> Servers = new("--servers")
    {
        Description = "List the servers instead, with their version, data size and free disk space if they report them",
    };

    static readonly Option<bool> Python = new("--python")
    {
        Description = "Check Python instead, as the current user and with the hosts' settings. Needs no running host",
    };

    public static Command Create(HostSettings settings)
    {
        var doctor = new Command(
            "doctor",
            "Checks the hosts and their servers and suggests a fix for each problem. Exits with code 1 if it finds any"
        )
        {
            Options = { Servers, Python, IngestApi.Url, ProcessorsUrl, Listing.Json },
        };
        doctor.Validators.Add(result =>
        {
            if (result.GetValue(Python) && result.GetValue(Servers))
                result.AddError("Use either --python or --servers, not both.");
        });
        doctor.SetAction(
            async (parsed, cancellationToken) =>
            {
                if (parsed.GetValue(Python))
                    return await PythonDoctor.RunAsync(settings, parsed.GetValue(Listing.Json), cancellationToken);
                if (!IngestApi.TryReadKey(out var key))
                    return CommandLine.UsageError;
                var givenUrl = parsed.GetValue(ProcessorsUrl)
                    ?? ProcessContext.Current.GetEnvironmentVariable(UrlVariable);
                var processorsUrl = givenUrl ?? DefaultUrl;
                // health/servers is slow if a server hangs, so run it concurrently with the other requests.
                var servers = TryGetAsync(processorsUrl, "health/servers", key, cancellationToken);
                if (parsed.GetValue(Servers))
                    return ListServers(parsed, processorsUrl, await servers);
                var findings = new List<Finding>();
                var delivery = TryGetAsync(IngestApi.GetAddress(parsed), "health/delivery", key, cancellationToken);
                var instances = TryGetAsync(IngestApi.GetAddress(parsed), "health/instances", key, cancellationToken);
                var ingestHealth = TryGetAsync(IngestApi.GetAddress(parsed), "health", key, cancellationToken);
                var processorsHealth = TryGetAsync(processorsUrl, "health", key, cancellationToken);
                var deadAddresses = GetStrings(await instances, "dead_addresses");
                if (await processorsHealth is null && MustRespond(givenUrl, await instances))
                    deadAddresses.Add(processorsUrl);
                InstanceFindings.RemoveEngines(await ingestHealth, deadAddresses);
                findings.AddRange(
                    IngestFindings.Of(await ingestHealth, await delivery, ConnectorFindings.Of(await delivery))
                );
                findings.AddRange(
                    GetProcessorFindings(await processorsHealth, await servers, await instances, givenUrl)
                );
                Listing.Write(
                    parsed,
                    parsed.GetValue(Listing.Json)
                        ? findings.Select(ToJson)
                        : FindingGroup.Of(findings).Select(group => ToRow(group, IngestApi.GetAddress(parsed))),
                    ("host", "host"),
                    ("finding", "finding"),
                    ("fix", "mend")
                );
                if (!parsed.GetValue(Listing.Json))
                    foreach (var note in ServerFindings.Notes((await servers)?["servers"] as JsonArray))
                        Console.Error.WriteLine(TerminalText.Escape($"note: {note.Host}: {note.What}; {note.Fix}"));
                return findings.Exists(Causes.IsFault) ? CommandLine.Failure : CommandLine.Success;
            }
        );
        return doctor;
    }

    /// <summary>
    /// Merges the findings of the processor at <c>--processors-url</c> with those from the heartbeats. The direct
    /// response takes priority, because it is newer and is available even if PostgreSQL is down.
    /// </summary>
    /// <param name="instances">The response of <c>/health/instances</c>.</param>
    static IEnumerable<Finding> GetProcessorFindings(
        JsonObject? health,
        JsonObject? servers,
        JsonObject? instances,
        string? givenUrl
    )
    {
        var names = GetStrings(instances, "processors");
        var heartbeatFindings = (instances?["findings"] as JsonArray ?? []).Select(f => new Finding(
            JsonFields.Text(f, "host"),
            JsonFields.Text(f, "finding"),
            JsonFields.Text(f, "fix"),
            Causes.Parse(JsonFields.Text(f, "cause")),
            JsonFields.Text(f, "subject")
        )
        {
            Processor = (string?)f!["processor"],
        });
        if (!MustRespond(givenUrl, instances) && health?["roads"] is null)
            return heartbeatFindings;
        if (health is null && IsReportedAsDead(givenUrl ?? DefaultUrl, instances))
            return heartbeatFindings;
        List<Finding> directFindings =
        [
            .. ProcessorFindings.Of(health, servers),
            .. ServerFindings.Of(servers?["servers"] as JsonArray),
        ];
        var name = JsonFields.Text(health, "instance");
        // Don't report missing roles if this processor is unregistered, because it may run them. If there is no
        // processor at all, the "is not responding" finding already covers them.
        var areRolesKnown = health?["roads"] is null ? names.Count > 0 : names.Contains(name);
        // Prefer the direct server checks, because heartbeats are up to a minute old. If there are other processors,
        // keep their findings too, because their settings may differ.
        var checkedServers = (servers?["servers"] as JsonArray ?? [])
            .Where(server => names.All(other => other == name) && JsonFields.Text(server, "address").Length > 0)
            .Select(server => JsonFields.Text(server, "server"))
            .Concat(directFindings.Select(finding => finding.Host))
            .ToHashSet();
        return directFindings.Concat(
            heartbeatFindings.Where(f =>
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
    static bool MustRespond(string? givenUrl, JsonObject? instances) =>
        givenUrl is not null
        || GetStrings(instances, "processors").Count == 0
        || GetStrings(instances, "addresses").Exists(a => InstanceFindings.IsSameAddress(a, DefaultUrl));

    /// <summary>
    /// Returns true if any processor is dead and no live processor has registered this URL. An unregistered URL, such
    /// as a service name, may point to the dead processor.
    /// </summary>
    static bool IsReportedAsDead(string url, JsonObject? instances) =>
        GetStrings(instances, "dead_addresses") is [_, ..] dead
        && !GetStrings(instances, "addresses").Except(dead).Any(live => InstanceFindings.IsSameAddress(live, url));

    static List<string> GetStrings(JsonObject? response, string field) =>
        [.. (response?[field] as JsonArray ?? []).Select(item => $"{item}")];

    static JsonNode ToJson(Finding finding) =>
        new JsonObject
        {
            ["host"] = finding.Host,
            ["finding"] = finding.What,
            ["mend"] = finding.Fix,
            ["processor"] = finding.Processor,
            ["cause"] = finding.Cause,
            ["subject"] = finding.Subject,
        };

    static JsonObject ToRow(FindingGroup group, string ingestUrl) =>
        new()
        {
            ["host"] = string.Join(", ", group.Reporters),
            ["finding"] = group.Main.What,
            ["mend"] = Causes.PageOf(group.Main.Cause) is { } page
                ? $"{group.Fix}; in the console: {TerminalText.RedactUrl(ingestUrl).TrimEnd('/')}/console/{page}"
                : group.Fix,
        };

    static int ListServers(ParseResult parsed, string processorsUrl, JsonObject? response)
    {
        if (response?["servers"] is not JsonArray servers)
        {
            Console.Error.WriteLine(
                response?["detail"] is { } detail
                    ? $"pipeline: {TerminalText.Escape($"{detail}")}"
                    : $"pipeline: no response from the processors at {TerminalText.RedactUrl(processorsUrl)}. Check that they are running, or set their address with --processors-url or {UrlVariable}."
            );
            return CommandLine.NoResponse;
        }
        Listing.Write(
            parsed,
            servers,
            ("server", "server"),
            ("address", "address"),
            ("version", "version"),
            ("data bytes", "data_bytes"),
            ("free bytes", "free_bytes"),
            ("total bytes", "total_bytes"),
            ("problem", "problem")
        );
        return CommandLine.Success;
    }

    /// <returns>Null if the address is invalid, the request fails, or the response is not a JSON object.</returns>
    static async Task<JsonObject?> TryGetAsync(
        string address,
        string path,
        string? key,
        CancellationToken cancellationToken
    )
    {
        if (!Addresses.TryRead($"{address.TrimEnd('/')}/{path}", out var url))
            return null;
        using var http = new HttpClient(new ConnectErrors(new SocketsHttpHandler())) { Timeout = RequestTimeout };
        http.DefaultRequestHeaders.Add(HostNameCheck.ClientHeader, "cli");
        try
        {
            if (key is { Length: > 0 })
                http.DefaultRequestHeaders.Add(IngestApi.KeyHeader, key);
            using var response = await http.GetAsync(url, cancellationToken);
            return JsonNode.Parse(await response.Content.ReadAsStringAsync(cancellationToken)) as JsonObject;
        }
        catch (Exception e)
            when (e is HttpRequestException or JsonException or NotSupportedException or TaskCanceledException
                && !cancellationToken.IsCancellationRequested
            )
        {
            return null;
        }
    }
}
