namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline switch</c>: manages rules that pause consumers or drop, sample or redirect events.</summary>
static class TrafficRuleCommands
{
    const string Path = "api/v1/ops/switches";

    static readonly Option<string> Topic = new("--topic") { Description = "Only this topic" },
        Partition = new("--partition") { Description = "Only this partition of the topic" },
        Keep = new("--keep") { Description = "The fraction of events to store, such as 0.1", Required = true },
        Minutes =
            new("--minutes") { Description = "The number of minutes until the rule expires. Default: 1440 (one day)" },
        Reason = new("--reason") { Description = "A note that explains the rule to other operators" };

    static readonly Option<string>[] Filters =
    [
        new("--tenant") { Description = "Only events of this tenant" },
        new("--user-id", "--user") { Description = "Only events of this user" },
        new("--project-id") { Description = "Only events of this project" },
        new("--type") { Description = "Only events of this type, such as performance" },
        new("--tool") { Description = "Only events of this tool" },
    ];

    static readonly Option<bool> All = new("--all") { Description = "Include rules that have ended" };

    public static Command Create() =>
        new("switch", "Manages temporary traffic rules, which pause consumers or drop, sample or redirect events")
        {
            Subcommands =
            {
                CreatePause(),
                CreateFilter(
                    "drop",
                    "Drops matching events. They are counted but not stored. Example: pipeline switch drop --type performance --tenant acme"
                ),
                CreateFilter("sample", "Stores a fraction of the matching events and drops the rest", Keep),
                CreateFilter("redirect", "Turns matching events into dead letters, which you can redrive later"),
                CreateList(),
                CreateEnd(),
            },
        };

    static Command CreatePause()
    {
        var consumer = new Argument<string>("CONSUMER")
        {
            Description = "events-postgres, events-influx, analysis, results-postgres or mapping",
        };
        var pause = new Command(
            "pause",
            "Pauses a consumer. Its records wait in Kafka. Example: pipeline switch pause events-influx --minutes 30"
        )
        {
            Arguments = { consumer },
            Options = { Topic, Partition, Minutes, Reason, IngestApi.Url, Listing.Json },
        };
        pause.SetAction(
            (parsed, cancellationToken) =>
                AddAsync(
                    parsed,
                    "pause",
                    [new("consumer", parsed.GetValue(consumer))],
                    [Topic, Partition],
                    cancellationToken
                )
        );
        return pause;
    }

    static Command CreateFilter(string kind, string description, params Option<string>[] extraOptions)
    {
        var command = new Command(kind, description) { Options = { Minutes, Reason, IngestApi.Url, Listing.Json } };
        foreach (var option in (Option<string>[])[.. extraOptions, .. Filters])
            command.Options.Add(option);
        command.SetAction(
            (parsed, cancellationToken) => AddAsync(parsed, kind, [], [.. extraOptions, .. Filters], cancellationToken)
        );
        return command;
    }

    static Task<int> AddAsync(
        ParseResult parsed,
        string kind,
        IEnumerable<KeyValuePair<string, string?>> extraParameters,
        Option<string>[] options,
        CancellationToken cancellationToken
    ) => IngestApi.RunAsync(parsed, async api =>
        {
            var query = parsed
                .ToQuery([.. options, Minutes, Reason])
                .Where(p => p.Value is not null)
                .Concat(extraParameters)
                .Prepend(new("kind", kind));
            return Show(parsed, await api.PostAsync(Path, query, cancellationToken));
        });

    static Command CreateList()
    {
        var list = new Command(
            "list",
            "Lists the active traffic rules with their author, expiry time and number of affected events"
        )
        {
            Options = { All, IngestApi.Url, Listing.Json },
        };
        return list.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                var all = parsed.GetValue(All) ? "true" : null;
                var response = await api.GetAsync(Path, [new("all", all)], cancellationToken);
                return Show(parsed, [.. response["switches"]!.AsArray()]);
            }
        );
    }

    static Command CreateEnd()
    {
        var id = new Argument<int>("ID") { Description = "The rule's id, as shown by switch list" };
        var end = new Command(
            "end",
            "Ends a traffic rule now, so that the consumer resumes or the events are stored again"
        )
        {
            Arguments = { id },
            Options = { IngestApi.Url, Listing.Json },
        };
        return end.WithApiAction(
            async (parsed, api, cancellationToken) =>
                Show(parsed, await api.DeleteAsync($"{Path}/{parsed.GetValue(id)}", cancellationToken))
        );
    }

    static int Show(ParseResult parsed, params JsonNode?[] rules)
    {
        Listing.Write(
            parsed,
            rules,
            ("id", "id"),
            ("kind", "kind"),
            ("active", "in_force"),
            ("consumer", "consumer"),
            ("topic", "topic"),
            ("partition", "partition"),
            ("tenant", "tenant"),
            ("user", "user_id"),
            ("project", "project_id"),
            ("type", "type"),
            ("tool", "tool"),
            ("keep", "keep"),
            ("events", "events"),
            ("until", "expires_at"),
            ("by", "made_by"),
            ("reason", "reason")
        );
        return CommandLine.Success;
    }
}
