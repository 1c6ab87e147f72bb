using System.Net;
using System.Text.Encodings.Web;

namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline tail</c>: prints events and dead letters as they are stored.</summary>
static class TailCommand
{
    const string Route = "api/v1/ops/tail";

    static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1),
        PollTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Keeps other scripts readable. <see cref="TerminalText"/> escapes the whole line afterwards.</summary>
    static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    static readonly Option<string>[] QueryOptions =
    [
        new("--user-id", "--user") { Description = "Only this person" },
        new("--project-id", "--project") { Description = "Only this project" },
        new("--event-type", "--type") { Description = "Only this type of event, such as custom" },
        new("--name") { Description = "Only this name of a custom event, or this action of another event" },
        new("--last", "-n") { Description = "How many recent entries to start with, 0 to 500. Default: 10" },
        IngestApi.Tenant,
    ];

    static readonly Option<bool> Once = new("--once") { Description = "Print the recent entries and exit" },
        Json = new("--json") { Description = "Print one JSON object per line" };

    public static Command Create()
    {
        var tail = new Command(
            "tail",
            "Prints events and dead letters as they are stored, until Ctrl+C. Example: pipeline tail --type custom"
        );
        foreach (var option in (Option[])[.. QueryOptions, Once, Json, IngestApi.Url])
            tail.Options.Add(option);
        return tail.WithApiAction(RunAsync);
    }

    static async Task<int> RunAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        var query = parsed.ToQuery(QueryOptions).ToList();
        try
        {
            // The first request isn't retried, so that a wrong address is reported.
            var page = await api.GetAsync(Route, query, cancellationToken);
            if (page["entries"]!.AsArray().Count == 0 && !parsed.GetValue(Json))
                Console.Error.WriteLine(
                    parsed.GetValue(Once) ? "No recent events." : "Waiting for events. Press Ctrl+C to stop."
                );
            while (true)
            {
                if ((bool)page["skipped"]!)
                    Console.Error.WriteLine(
                        "pipeline: the tail fell behind and skipped ahead, so some events aren't shown"
                    );
                foreach (var entry in page["entries"]!.AsArray())
                    Console.WriteLine(parsed.GetValue(Json) ? entry!.ToJsonString() : Format(entry!));
                if (parsed.GetValue(Once))
                    return CommandLine.Success;
                if (!(bool)page["more"]!)
                    await Task.Delay(PollInterval, cancellationToken);
                page = await PollAsync(api, [.. query, new("cursor", (string?)page["next_cursor"])], cancellationToken);
            }
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            return CommandLine.Success;
        }
    }

    static async Task<JsonNode> PollAsync(
        IngestApi api,
        KeyValuePair<string, string?>[] query,
        CancellationToken cancellationToken
    )
    {
        for (var isRetry = false; ; isRetry = true)
            try
            {
                using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
                timeout.CancelAfter(PollTimeout);
                var page = await api.GetAsync(Route, query, timeout.Token);
                if (isRetry)
                    Console.Error.WriteLine("pipeline: reconnected");
                return page;
            }
            catch (Exception e) when (IsTransient(e) && !cancellationToken.IsCancellationRequested)
            {
                if (!isRetry)
                    Console.Error.WriteLine($"pipeline: retrying after an error: {TerminalText.Escape(e.Message)}");
                await Task.Delay((e as CommandFailedException)?.RetryAfter ?? PollInterval, cancellationToken);
            }
    }

    static bool IsTransient(Exception e) =>
        e
            is HttpRequestException
                or HttpIOException
                or OperationCanceledException
                or CommandFailedException { Status: HttpStatusCode.TooManyRequests or >= HttpStatusCode.BadGateway };

    static string Format(JsonNode entry)
    {
        string? Field(string label, string name) => entry[name] is { } value ? $"{label}{value}" : null;
        string?[] parts =
        [
            ((DateTime)entry["logged_at"]!).ToString("s", CultureInfo.InvariantCulture) + "Z",
            (string?)entry["state"],
            (string?)entry["event_type"],
            (string?)entry["name"],
            Field("user=", "user_id"),
            Field("project=", "project_id"),
            Field("time=", "occurred_at"),
            (string?)entry["timestamp"] == (string?)entry["occurred_at"] ? null : Field("corrected_from=", "timestamp"),
            Field("counted_ms=", "counted_duration_ms"),
            entry["data"]?.ToJsonString(Readable),
            (bool)entry["data_truncated"]! ? "(truncated)" : null,
            Field($"{entry["topic"]}/{entry["partition"]}/{entry["offset"]} reason=", "reason"),
            (string?)entry["message"],
        ];
        return TerminalText.Escape(string.Join(' ', parts.OfType<string>()));
    }
}
