using Pipeline.Cli.Hosts;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Http;
using Pipeline.Hosting.Lifetime;
using Pipeline.Ingest.Doctor;
using Pipeline.Ingest.Health;
using Pipeline.Operations.Doctor;
using Pipeline.Operations.Health;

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
            (parsed, cancellationToken) =>
                parsed.GetValue(Python)
                    ? PythonDoctor.RunAsync(settings, parsed.GetValue(Listing.Json), cancellationToken)
                    : RunAsync(parsed, cancellationToken)
        );
        return doctor;
    }

    static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        if (!IngestApi.TryReadKey(out var key))
            return CommandLine.UsageError;
        Task<string?> GetAsync(string url, string path) => TryGetAsync(url, path, key, cancellationToken);
        var givenUrl = parsed.GetValue(ProcessorsUrl) ?? ProcessContext.Current.GetEnvironmentVariable(UrlVariable);
        var (ingestUrl, processorsUrl) = (IngestApi.GetAddress(parsed), givenUrl ?? DefaultUrl);
        if (parsed.GetValue(Servers))
            return ListServers(parsed, processorsUrl, await GetAsync(processorsUrl, "health/servers"));

        // health/servers is slow if a server hangs, so the requests run concurrently.
        var servers = GetAsync(processorsUrl, "health/servers");
        var processorHealth = GetAsync(processorsUrl, "health");
        var ingestHealth = GetAsync(ingestUrl, "health");
        var delivery = GetAsync(ingestUrl, "health/delivery");
        var instances = GetAsync(ingestUrl, "health/instances");
        var deliveryError = Parse<Problem>(await delivery);
        var ingest = new IngestReport(
            Parse<IngestHealth>(await ingestHealth),
            Parse<DeliveryHealth>(await delivery),
            Parse<InstanceHealth>(await instances),
            deliveryError?.Code == "store_unavailable",
            HostFindings.NoAccess("ingest", Parse<BriefHealth>(await ingestHealth), deliveryError)
        );
        var processor = new ProcessorReport(
            processorsUrl,
            givenUrl is not null,
            Parse<ProcessorHealth>(await processorHealth),
            Parse<ServerList>(await servers)?.Servers ?? [],
            HostFindings.NoAccess(
                "processors",
                Parse<BriefHealth>(await processorHealth),
                Parse<Problem>(await servers)
            )
        );

        var (findings, asJson) = (Checkup.Merge(ingest, processor), parsed.GetValue(Listing.Json));
        // An outage explains why reports are missing.
        var isOutage = findings.Exists(finding => finding.Cause is Cause.ServerDown or Cause.ServerFailing);
        if (ingest.Health is not null && !isOutage)
            findings.AddRange([
                .. FindUnreadable<DeliveryHealth>("ingest", "health/delivery", await delivery),
                .. FindUnreadable<InstanceHealth>("ingest", "health/instances", await instances),
            ]);
        if (processor.Health is not null && !isOutage)
            findings.AddRange(FindUnreadable<ServerList>("processors", "health/servers", await servers));
        var rows = asJson ? findings.Select(ToJson) : FindingGroup.Of(findings).Select(g => ToRow(g, ingestUrl));
        Listing.Write(parsed, rows, ("host", "host"), ("finding", "finding"), ("fix", "mend"));
        foreach (var note in asJson ? [] : ServerFindings.Notes(processor.Servers))
            Console.Error.WriteLine(TerminalText.Escape($"note: {note.Host}: {note.What}; {note.Fix}"));
        return findings.Exists(Causes.IsFault) ? CommandLine.Failure : CommandLine.Success;
    }

    /// <summary>A report that a running host doesn't deliver may hide problems, so that is one itself.</summary>
    static Finding[] FindUnreadable<T>(string host, string path, string? response)
        where T : class
    {
        (string? cause, string fix) = Parse<Problem>(response) switch
        {
            _ when response is null => ("there was no response", "try again, and check the host's load"),
            _ when response is "" || Parse<T>(response) is not null => (null, ""),
            { Code: null } or null => (
                "the response has an unknown form",
                "use the pipeline command of the host's release, and check any proxy in front of the host"
            ),
            { Status: >= 500, Code: not "store_unavailable" } error => (error.Detail, "check the host's log"),
            _ => (null, ""),
        };
        return cause is null ? [] : [new(host, $"/{path} can't be read, so this list may be incomplete: {cause}", fix)];
    }

    static JsonObject ToJson(Finding finding) =>
        new()
        {
            ["host"] = finding.Host,
            ["finding"] = finding.What,
            ["mend"] = finding.Fix,
            ["processor"] = finding.Processor,
            ["cause"] = JsonSerializer.SerializeToNode(finding.Cause),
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

    static int ListServers(ParseResult parsed, string processorsUrl, string? response)
    {
        if (Parse<ServerList>(response) is not { } list)
        {
            Console.Error.WriteLine(
                Parse<Problem>(response)?.Detail is { } detail
                    ? $"pipeline: {TerminalText.Escape(detail)}"
                    : $"pipeline: no response from the processors at {TerminalText.RedactUrl(processorsUrl)}. Check that they are running, or set their address with --processors-url or {UrlVariable}."
            );
            return CommandLine.NoResponse;
        }
        Listing.Write(
            parsed,
            list.Servers.Select(server => JsonSerializer.SerializeToNode(server, ApiJson.Options)),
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

    /// <returns>Null if there is no response, or if it is something else, such as an error.</returns>
    static T? Parse<T>(string? response)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize<T>(response ?? "null", ApiJson.Options);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <returns>Null if the address is invalid or the request fails.</returns>
    static async Task<string?> TryGetAsync(
        string address,
        string path,
        string? key,
        CancellationToken cancellationToken
    )
    {
        if (!Uri.TryCreate($"{address.TrimEnd('/')}/{path}", UriKind.Absolute, out var url))
            return null;
        using var http = new HttpClient(new ConnectErrors(new SocketsHttpHandler())) { Timeout = RequestTimeout };
        http.DefaultRequestHeaders.Add(HostNameCheck.ClientHeader, "cli");
        try
        {
            if (key is { Length: > 0 })
                http.DefaultRequestHeaders.Add(IngestApi.KeyHeader, key);
            using var response = await http.GetAsync(url, cancellationToken);
            return await response.Content.ReadAsStringAsync(cancellationToken);
        }
        catch (Exception e)
            when (e is HttpRequestException or NotSupportedException or TaskCanceledException
                && !cancellationToken.IsCancellationRequested
            )
        {
            return null;
        }
    }
}
