using System.CommandLine;
using System.Text.Json.Nodes;
using Pipeline.Cli.Api;

namespace Pipeline.Cli.Commands;

/// <summary>
/// <c>pipeline switch</c>: manages traffic rules, which pause consumers or drop, sample or redirect events.
/// </summary>
static class SwitchCommands
{
    const string Path = "api/v1/ops/switches";

    static readonly Option<string> Topic = new("--topic") { Description = "Only this topic" },
        Partition = new("--partition") { Description = "Only this partition of the topic" },
        Keep = new("--keep") { Description = "The fraction of events to store, such as 0.1", Required = true },
        Minutes =
            new("--minutes") { Description = "The number of minutes until the rule expires. Default: 1440 (one day)" },
        Reason = new("--reason") { Description = "A note that explains the rule to other operators" };

    static readonly Option<string>[] Filter =
    [
        new("--tenant") { Description = "Only events of this tenant" },
        new("--user-id", "--user") { Description = "Only events of this user" },
        new("--project-id") { Description = "Only events of this project" },
        new("--type") { Description = "Only events of this type, such as performance" },
        new("--tool") { Description = "Only events of this tool" },
    ];

    static readonly Option<bool> All = new("--all") { Description = "Include rules that have ended" };

    public static Command Make() =>
        new("switch", "Manages temporary traffic rules, which pause consumers or drop, sample or redirect events")
        {
            Subcommands =
            {
                MakePause(),
                MakeFilter(
                    "drop",
                    "Drops matching events. They are counted but not stored. Example: pipeline switch drop --type performance --tenant acme"
                ),
                MakeFilter("sample", "Stores a fraction of the matching events and drops the rest", Keep),
                MakeFilter("redirect", "Turns matching events into dead letters, which you can redrive later"),
                MakeList(),
                MakeEnd(),
            },
        };

    static Command MakePause()
    {
        var consumer = new Argument<string>("CONSUMER")
        {
            Description = "events-postgres, events-influx, analysis or results-postgres",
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
            (parsed, stop) =>
                AddAsync(parsed, "pause", [new("consumer", parsed.GetValue(consumer))], [Topic, Partition], stop)
        );
        return pause;
    }

    static Command MakeFilter(string kind, string effect, params Option<string>[] own)
    {
        var command = new Command(kind, effect) { Options = { Minutes, Reason, IngestApi.Url, Listing.Json } };
        foreach (var option in (Option<string>[])[.. own, .. Filter])
            command.Options.Add(option);
        command.SetAction((parsed, stop) => AddAsync(parsed, kind, [], [.. own, .. Filter], stop));
        return command;
    }

    static Task<int> AddAsync(
        ParseResult parsed,
        string kind,
        IEnumerable<KeyValuePair<string, string?>> first,
        Option<string>[] options,
        CancellationToken stop
    ) =>
        IngestApi.AskAsync(parsed, async api =>
            Show(
                parsed,
                await api.PostAsync(
                    Path,
                    options
                        .Append(Minutes)
                        .Append(Reason)
                        .Select(o => new KeyValuePair<string, string?>(
                            o.Name.TrimStart('-').Replace('-', '_'),
                            parsed.GetValue(o)
                        ))
                        .Where(p => p.Value is not null)
                        .Concat(first)
                        .Prepend(new("kind", kind)),
                    new ByteArrayContent([]),
                    stop
                )
            )
        );

    static Command MakeList()
    {
        var list = new Command(
            "list",
            "Lists the active traffic rules with their author, expiry time and number of affected events"
        )
        {
            Options = { All, IngestApi.Url, Listing.Json },
        };
        list.SetAction(
            (parsed, stop) =>
                IngestApi.AskAsync(parsed, async api =>
                    Show(
                        parsed,
                        [
                            .. (await api.GetAsync(Path, [new("all", parsed.GetValue(All) ? "true" : null)], stop))[
                                "switches"
                            ]!.AsArray(),
                        ]
                    )
                )
        );
        return list;
    }

    static Command MakeEnd()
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
        end.SetAction(
            (parsed, stop) =>
                IngestApi.AskAsync(parsed, async api =>
                    Show(parsed, await api.DeleteAsync($"{Path}/{parsed.GetValue(id)}", stop))
                )
        );
        return end;
    }

    static int Show(ParseResult parsed, params JsonNode?[] switches)
    {
        Listing.Write(
            parsed,
            switches,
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
        return CommandLine.Done;
    }
}
