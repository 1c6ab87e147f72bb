namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline instances</c>: lists the registered processes and the engines that Ingest uses.</summary>
static class InstancesCommand
{
    public static Command Create()
    {
        var command = new Command("instances", "Lists the running processes and the analysis engines that Ingest uses")
        {
            Options = { IngestApi.Url, Listing.Json },
        };
        return command.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                var list = await api.GetAsync("api/v1/ops/instances", [], cancellationToken);
                if (parsed.GetValue(Listing.Json))
                    Listing.Write(list);
                else
                    Print(parsed, list);
                if (list["instances"] is not null)
                    return CommandLine.Success;
                Console.Error.WriteLine("pipeline: cannot list the processes, because PostgreSQL is unavailable");
                return CommandLine.Failure;
            }
        );
    }

    static void Print(ParseResult parsed, JsonNode list)
    {
        var instances = list["instances"]?.AsArray() ?? [];
        foreach (var instance in instances)
        {
            instance!["roles"] = string.Join(", ", instance["roles"]!.AsArray());
            instance["state"] = (bool)instance["is_live"]! ? "live" : "silent";
        }
        Listing.Write(parsed, instances, Columns("name", "roles", "version", "address", "state"));
        if (list["engines"]!.AsArray() is not { Count: > 0 } engines)
            return;
        Console.WriteLine($"\nAnalysis engines of this Ingest ({TerminalText.Escape($"{list["strategy"]}")}):");
        Listing.Write(
            parsed,
            engines,
            Columns("address", "source", "state", "weight", "pending", "responses", "error")
        );
    }

    static (string, string)[] Columns(params string[] fields) => [.. fields.Select(field => (field, field))];
}
