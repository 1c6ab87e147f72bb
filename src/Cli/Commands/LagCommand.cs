using System.CommandLine;
using Pipeline.Cli.Api;

namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline lag</c>: shows the consumer lag of each partition of the events topic.</summary>
static class LagCommand
{
    public static Command Make()
    {
        var lag = new Command("lag", "Shows the offsets and the consumer lag of each partition of the events topic")
        {
            Options = { IngestApi.Url, Listing.Json },
        };
        lag.SetAction((parsed, stop) => IngestApi.AskAsync(parsed, async api =>
                {
                    var logs = await api.GetAsync("api/v1/ops/logs", [], stop);
                    Listing.Write(
                        parsed,
                        logs["partitions"]!.AsArray(),
                        ("partition", "partition"),
                        ("start", "start"),
                        ("stored", "stored"),
                        ("end", "end"),
                        ("lag", "lag")
                    );
                    return CommandLine.Done;
                }));
        return lag;
    }
}
