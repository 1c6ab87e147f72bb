namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline lag</c>: shows the consumer lag of each partition of the events topic.</summary>
static class LagCommand
{
    public static Command Create()
    {
        var lag = new Command("lag", "Shows the offsets and the consumer lag of each partition of the events topic")
        {
            Options = { IngestApi.Url, Listing.Json },
        };
        return lag.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                var response = await api.GetAsync("api/v1/ops/logs", [], cancellationToken);
                Listing.Write(
                    parsed,
                    response["partitions"]!.AsArray(),
                    ("partition", "partition"),
                    ("start", "start"),
                    ("stored", "stored"),
                    ("end", "end"),
                    ("lag", "lag")
                );
                return CommandLine.Success;
            }
        );
    }
}
