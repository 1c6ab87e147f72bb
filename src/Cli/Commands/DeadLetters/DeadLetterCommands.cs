using Pipeline.Hosting.Lifetime;

namespace Pipeline.Cli.Commands.DeadLetters;

/// <summary><c>pipeline dlq</c>: manages dead letters, which are records that could not be processed.</summary>
static class DeadLetterCommands
{
    public const string Path = "api/v1/ops/dead-letters";

    /// <summary>The API's limit on dead letters per response.</summary>
    const int MaxPageSize = 500;

    /// <summary>Options that are passed on as query parameters. The API validates their values.</summary>
    static readonly Option<string>[] Filters =
    [
        Filter("consumer", "The consumer that failed to process the record, such as events-postgres"),
        Filter("topic", "The Kafka topic"),
        Filter("partition", "The partition number"),
        Filter("tenant", "The tenant"),
        new("--user-id", "--user") { Description = "The user's id. Applies within one tenant" },
        Filter("stage", "The stage that failed: receiving, processing or sending"),
        Filter("kind", "The kind of failure: transient, invalid or fatal"),
        Filter("reason", "The reason code, such as malformed_json"),
        Filter("fingerprint", "The fingerprint shared by dead letters with the same cause, as shown by dlq groups"),
        Filter("from", "Only dead letters that first failed at or after this time"),
        Filter("to", "Only dead letters that first failed before this time"),
        Filter("days", "Only dead letters that first failed within this many days before now"),
        Filter("state", "open (default), closed, discarded or all"),
    ];

    static readonly Option<int> Limit = new("--limit")
    {
        Description = "The maximum number of dead letters to list",
        DefaultValueFactory = _ => 50,
    };

    static readonly Argument<string> Position = new("POSITION")
    {
        Description = "consumer/topic-id/partition/offset, as shown by dlq list",
    };

    static readonly Option<bool> Value = new("--value") { Description = "Print only the record's original bytes" };

    public static Command Create() =>
        new("dlq", "Lists, redrives and discards dead letters, which are records that could not be processed")
        {
            Subcommands =
            {
                CreateList(),
                CreateGroups(),
                CreateShow(),
                DeadLetterBulkCommands.CreateRedrive(),
                DeadLetterBulkCommands.CreateDiscard(),
            },
        };

    static Command CreateList()
    {
        var list = new Command(
            "list",
            "Lists dead letters, newest first. Example: pipeline dlq list --reason malformed_json --days 2"
        )
        {
            Options = { Limit },
        };
        AddFilters(list);
        return list.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                var rows = await ReadPagesAsync(api, ReadFilters(parsed), parsed.GetValue(Limit), cancellationToken);
                foreach (var row in rows)
                    row!["place"] = FormatPosition(row);
                Listing.Write(
                    parsed,
                    rows,
                    ("failed", "failed_last"),
                    ("reason", "reason"),
                    ("message", "message"),
                    ("topic", "topic"),
                    ("position", "place")
                );
                return CommandLine.Success;
            }
        );
    }

    /// <summary>Returns a dead letter's position in the format that <c>dlq show</c> accepts.</summary>
    public static string FormatPosition(JsonNode? row) =>
        string.Join('/', ((string[])["consumer", "topic_id", "partition", "offset"]).Select(f => Listing.Text(row, f)));

    static async Task<List<JsonNode?>> ReadPagesAsync(
        IngestApi api,
        List<KeyValuePair<string, string?>> filter,
        int limit,
        CancellationToken cancellationToken
    )
    {
        var rows = new List<JsonNode?>();
        string? cursor = null;
        do
        {
            var page = await api.GetAsync(
                Path,
                [.. filter, new("limit", $"{Math.Min(limit - rows.Count, MaxPageSize)}"), new("cursor", cursor)],
                cancellationToken
            );
            rows.AddRange(page["dead_letters"]!.AsArray());
            cursor = (string?)page["next_cursor"];
        } while (cursor is not null && rows.Count < limit);
        return rows;
    }

    static Command CreateGroups()
    {
        var groups = new Command(
            "groups",
            "Counts dead letters by cause, most frequent first. Example: pipeline dlq groups --days 7"
        );
        AddFilters(groups);
        return groups.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                var response = await api.GetAsync($"{Path}/groups", ReadFilters(parsed), cancellationToken);
                Listing.Write(
                    parsed,
                    response["groups"]!.AsArray(),
                    ("count", "count"),
                    ("reason", "reason"),
                    ("consumer", "consumer"),
                    ("last", "last"),
                    ("fingerprint", "fingerprint")
                );
                if ((bool?)response["more"] == true)
                    Console.Error.WriteLine("pipeline: not all groups are shown. Add a filter to narrow the list");
                return CommandLine.Success;
            }
        );
    }

    static Command CreateShow()
    {
        var show = new Command(
            "show",
            "Shows one dead letter. Example: pipeline dlq show events-postgres/AbCd…/3/42 --value > record.json"
        )
        {
            Arguments = { Position },
            Options = { IngestApi.Url, Value, Listing.Json },
        };
        show.SetAction(
            (parsed, cancellationToken) =>
            {
                if (parsed.GetValue(Position)!.Split('/') is not [var consumer, _, .., var partition, var offset] parts)
                {
                    Console.Error.WriteLine(
                        "pipeline: POSITION must have the form consumer/topic-id/partition/offset, as shown by dlq list"
                    );
                    return Task.FromResult(CommandLine.UsageError);
                }
                // A topic id may contain slashes.
                var topicId = string.Join('/', parts[1..^2]);
                var path = string.Join(
                    '/',
                    ((string[])[consumer, topicId, partition, offset]).Select(Uri.EscapeDataString)
                );
                return IngestApi.RunAsync(parsed, async api =>
                {
                    var deadLetter = await api.GetAsync($"{Path}/{path}", [], cancellationToken);
                    if (!parsed.GetValue(Value))
                        Listing.Write(deadLetter);
                    else if ((string?)deadLetter["value"] is { } value)
                        await WriteValueAsync(Convert.FromBase64String(value), cancellationToken);
                    return CommandLine.Success;
                });
            }
        );
        return show;
    }

    /// <summary>Writes raw bytes to a file or pipe, but escapes control characters on a terminal.</summary>
    static async Task WriteValueAsync(byte[] value, CancellationToken cancellationToken)
    {
        if (Console.IsOutputRedirected)
            await ProcessContext.Current.OpenStandardOutput().WriteAsync(value, cancellationToken);
        else
            Console.WriteLine(TerminalText.Escape(Encoding.UTF8.GetString(value)));
    }

    static Option<string> Filter(string name, string description) => new($"--{name}") { Description = description };

    public static void AddFilters(Command command)
    {
        foreach (var filter in Filters)
            command.Options.Add(filter);
        command.Options.Add(IngestApi.Url);
        command.Options.Add(Listing.Json);
    }

    public static List<KeyValuePair<string, string?>> ReadFilters(ParseResult parsed) => [.. parsed.ToQuery(Filters)];
}
