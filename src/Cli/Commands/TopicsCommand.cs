namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline topics</c>: lists Pipeline's Kafka topics with their replication and retention.</summary>
static class TopicsCommand
{
    public static Command Create()
    {
        var topics = new Command("topics", "Lists the Kafka topics with their partitions, replicas and retention")
        {
            Options = { IngestApi.Url, Listing.Json },
        };
        return topics.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                Listing.Write(
                    parsed,
                    (await api.GetAsync("api/v1/ops/topics", [], cancellationToken))["topics"]!.AsArray(),
                    ("topic", "topic"),
                    ("holds", "holds"),
                    ("partitions", "partitions"),
                    ("replicas", "replicas"),
                    ("in sync", "in_sync"),
                    ("retention hours", "kept_hours"),
                    ("retention bytes", "kept_bytes"),
                    ("timestamp type", "time")
                );
                return CommandLine.Success;
            }
        );
    }
}
