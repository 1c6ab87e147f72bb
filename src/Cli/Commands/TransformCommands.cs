namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline transforms</c>.</summary>
static class TransformCommands
{
    const int FileBytesMax = 8 << 20,
        StoredEventsShown = 10;

    static readonly Argument<string> Name = new("NAME") { Description = "The name of the Python file, without .py" },
        MappedTopic = new("TOPIC") { Description = "The topic's name" };

    static readonly Option<string> RecordFile =
            new("--file") { Description = "Map the JSON records of this file, of at most 8 MiB" },
        Topic = new("--topic") { Description = "Map the latest records of this topic" },
        From = new("--from") { Description = "Repair stored events whose own time is this time or later" },
        To = new("--to") { Description = "Repair stored events whose own time is before this time" },
        EventId = new("--event-id") { Description = "Repair the stored event with this id" },
        Tenant = new("--tenant") { Description = "The tenant of the events. Default: that of your key" },
        Limit =
            new("--limit")
            {
                Description =
                    "The most records to try. Default: 1,000 of a file, 10 of a topic, or 1,000 stored events, of which 10 are shown",
            };

    public static Command Create()
    {
        var trial = new Command(
            "try",
            "Runs a transform on a file, a topic or, by default, the latest stored events. Stores nothing. Exits with code 1 if a record fails. Example: pipeline transforms try orders --topic orders"
        )
        {
            Arguments = { Name },
            Options = { RecordFile, Topic, From, To, EventId, Tenant, Limit, IngestApi.Url, Listing.Json },
        };
        var forget = new Command(
            "forget",
            "Stops counting the backlog of a topic that no processor maps any more. Example: pipeline transforms forget orders"
        )
        {
            Arguments = { MappedTopic },
            Options = { IngestApi.Url, Listing.Json },
        };
        return new("transforms", "Tries the Python functions that map your own topics or repair stored events")
        {
            trial.WithApiAction(TryAsync),
            forget.WithApiAction(ForgetAsync),
        };
    }

    static async Task<int> ForgetAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        var topic = Uri.EscapeDataString(parsed.GetValue(MappedTopic)!);
        var response = await api.DeleteAsync($"api/v1/ops/mapped-topics/{topic}", cancellationToken);
        if (parsed.GetValue(Listing.Json))
            Listing.Write(response);
        else
            Console.WriteLine($"The backlog of {topic} no longer counts, unless a processor maps it again.");
        return CommandLine.Success;
    }

    static async Task<int> TryAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        var file = parsed.GetValue(RecordFile);
        var isStored = file is null && parsed.GetValue(Topic) is null;
        // A repair usually changes few of the events, so a small sample would miss them.
        var isSample = isStored && parsed.GetValue(Limit) is null;
        var query = parsed
            .ToQuery(Topic, From, To, EventId, Tenant, Limit)
            .Concat([new("stored", isStored ? "true" : null), new("limit", isSample ? "1000" : null)]);
        var response = await api.PostAsync(
            $"api/v1/ops/transforms/{Uri.EscapeDataString(parsed.GetValue(Name)!)}/trial",
            query.Where(p => p.Value is not null),
            new StringContent(
                file is null ? "" : await ReadAsync(file, cancellationToken),
                Encoding.UTF8,
                "application/x-ndjson"
            ),
            cancellationToken
        );
        var records = response["records"]!.AsArray();
        if (parsed.GetValue(Listing.Json))
            Listing.Write(response);
        else
            Write(response, records, isSample ? records.OrderBy(GetRank).Take(StoredEventsShown) : records);
        return records.Any(r => r!["error"] is not null) ? CommandLine.Failure : CommandLine.Success;
    }

    static async Task<string> ReadAsync(string file, CancellationToken cancellationToken)
    {
        try
        {
            if (new FileInfo(file).Length > FileBytesMax)
                throw new CommandFailedException($"{file} is larger than 8 MiB. Try a part of it");
            var text = await File.ReadAllTextAsync(
                file,
                new UTF8Encoding(false, throwOnInvalidBytes: true),
                cancellationToken
            );
            return string.IsNullOrWhiteSpace(text) ? throw new CommandFailedException($"{file} has no records") : text;
        }
        catch (DecoderFallbackException)
        {
            throw new CommandFailedException($"{file} is not UTF-8 text. Save it as UTF-8");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException($"cannot read {file}: {e.Message}");
        }
    }

    /// <summary>Failures come first, and then changes.</summary>
    static int GetRank(JsonNode? record) =>
        record!["error"] is not null ? 0
        : Describe(record) == "unchanged" ? 2
        : 1;

    static void Write(JsonNode response, JsonArray records, IEnumerable<JsonNode?> shown)
    {
        static void Line(string label, string text) =>
            Console.WriteLine($"  {label, -8}{TerminalText.Escape(text.ReplaceLineEndings(" "))}");
        foreach (var record in shown)
        {
            var fields = string.Join(", ", record!["changed_fields"]!.AsArray().Select(f => (string?)f));
            Console.WriteLine(TerminalText.Escape($"{record["source"]}: {Describe(record)} {fields}".TrimEnd()));
            Line("input", (string)record["input"]!);
            foreach (var result in record["events"]!.AsArray())
                Line("result", (string)result!);
            if (record["error"] is { } error)
                Line(
                    "error",
                    $"{error["type"]}{(error["line"] is { } line ? $" at line {line}" : "")}: {error["message"]}"
                );
        }
        if ((string?)response["output"] is { } output)
        {
            Console.WriteLine("printed:");
            foreach (var line in output.TrimEnd().Split('\n'))
                Console.WriteLine($"  {TerminalText.Escape(line)}");
        }
        var counts = records
            .CountBy(r => Describe(r!))
            .Select(c => $"{c.Value} {c.Key}")
            .DefaultIfEmpty("No records were found");
        Console.WriteLine(
            $"{string.Join(", ", counts)}.{((bool)response["is_truncated"]! ? " Further records were not tried." : "")} Nothing was stored."
        );
    }

    static string Describe(JsonNode record) => ((string)record["outcome"]!).Replace('_', ' ');
}
