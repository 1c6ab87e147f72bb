namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline lag</c>: shows the consumer lag of each partition of the event topics.</summary>
static class LagCommand
{
    public static Command Create()
    {
        var lag = new Command(
            "lag",
            "Shows the offsets and the consumer lag of each partition of the event topics and mapped topics"
        )
        {
            Options = { IngestApi.Url, Listing.Json },
        };
        return lag.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                var response = await api.GetAsync("api/v1/ops/logs", [], cancellationToken);
                Listing.Write(
                    parsed,
                    response["other_topics"]!.AsArray().Prepend(response).SelectMany(topic => ToRows(topic!)),
                    ("partition", "partition"),
                    ("start", "start"),
                    ("stored", "stored"),
                    ("end", "end"),
                    ("lag", "lag"),
                    ("topic", "topic")
                );
                return CommandLine.Success;
            }
        );
    }

    static JsonArray ToRows(JsonNode topic)
    {
        var (name, rows) = ((string)topic["topic"]!, topic["partitions"]!.AsArray());
        if (rows.Count == 0)
            Console.Error.WriteLine(
                $"pipeline: the lag of {TerminalText.Escape(name)} is unknown. Check that the topic exists, that Ingest may describe it, and that PostgreSQL is available"
            );
        foreach (var row in rows)
            row!["topic"] = name;
        return rows;
    }
}
