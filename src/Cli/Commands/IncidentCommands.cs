namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline incidents</c>: lists and acknowledges incidents in which Kafka lost records.</summary>
static class IncidentCommands
{
    const string Path = "api/v1/ops/incidents";

    public static Command Create() =>
        new("incidents", "Lists and acknowledges incidents in which a Kafka partition lost records")
        {
            Subcommands = { CreateList(), CreateAcknowledge() },
        };

    static Command CreateList()
    {
        var all = new Option<bool>("--all") { Description = "Include acknowledged incidents" };
        var command = new Command("list", "Lists the unacknowledged incidents, each with the period to send again")
        {
            Options = { all, IngestApi.Url, Listing.Json },
        };
        return command.WithApiAction(
            async (parsed, api, cancellationToken) =>
                Print(parsed, await ListAsync(api, parsed.GetValue(all), cancellationToken))
        );
    }

    static Command CreateAcknowledge()
    {
        var ids = new Argument<long[]>("ID")
        {
            Description = "Ids from pipeline incidents list",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var all = new Option<bool>("--all") { Description = "Acknowledge all unacknowledged incidents" };
        var command = new Command(
            "acknowledge",
            "Ends the warnings about incidents. If an incident stops its partition, the partition resumes and may store some old events twice"
        )
        {
            Arguments = { ids },
            Options = { all, IngestApi.Url, Listing.Json },
        };
        command.Validators.Add(result =>
        {
            var hasIds = result.GetResult(ids) is { Tokens.Count: > 0 };
            if (hasIds == result.GetValue(all))
                result.AddError("Specify either incident ids or --all.");
        });
        return command.WithApiAction(
            (parsed, api, cancellationToken) =>
                AcknowledgeAsync(parsed, api, parsed.GetValue(ids) ?? [], cancellationToken)
        );
    }

    /// <param name="ids">The incidents to acknowledge, or empty for all unacknowledged incidents.</param>
    static async Task<int> AcknowledgeAsync(
        ParseResult parsed,
        IngestApi api,
        long[] ids,
        CancellationToken cancellationToken
    )
    {
        var known = (await ListAsync(api, all: ids.Length > 0, cancellationToken))
            .Select(i => (long)i!["id"]!)
            .ToArray();
        if (ids.Except(known).ToList() is [var unknown, ..])
        {
            Console.Error.WriteLine(
                $"pipeline: there is no incident {unknown}, so nothing was acknowledged. pipeline incidents list shows the ids."
            );
            return CommandLine.Failure;
        }
        List<JsonNode?> acknowledged = [];
        foreach (var id in ids.Length > 0 ? ids.Distinct() : known)
            acknowledged.Add(await api.PostAsync($"{Path}/{id}/acknowledge", [], cancellationToken));
        return Print(parsed, acknowledged);
    }

    static async Task<JsonArray> ListAsync(IngestApi api, bool all, CancellationToken cancellationToken) =>
        (await api.GetAsync(Path, [new("all", all ? "true" : null)], cancellationToken))["incidents"]!.AsArray();

    static int Print(ParseResult parsed, IEnumerable<JsonNode?> incidents)
    {
        Listing.Write(
            parsed,
            incidents,
            ("id", "id"),
            ("kind", "kind"),
            ("topic", "topic"),
            ("partition", "partition"),
            ("from offset", "from_offset"),
            ("to offset", "to_offset"),
            ("resend from", "lost_after"),
            ("resend until", "detected_at"),
            ("stops partition", "stops_partition"),
            ("acknowledged by", "acknowledged_by")
        );
        return CommandLine.Success;
    }
}
