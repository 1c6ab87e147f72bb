using System.Text.Json.Nodes;
using Pipeline.Cli.Demo.Simulation;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>
/// Sends one event per second over HTTP and one to Kafka. They are custom events, which never count as work, so the
/// team's hours and pay stay the same.
/// </summary>
static class DemoLiveEvents
{
    const double FailedShare = 0.03;

    static readonly TimeSpan Interval = TimeSpan.FromSeconds(1),
        HttpTimeout = TimeSpan.FromSeconds(30);

    static readonly (string Name, int MedianMs)[] BrowserEvents = [("image_loaded", 320), ("search_finished", 90)],
        ServerEvents = [("model_inference", 750), ("thumbnail_rendered", 40)];

    static readonly string[] Regions = ["america", "asia", "europe"];

    /// <summary>Runs until it is canceled, also while a server is down.</summary>
    public static async Task SendAsync(Uri ingest, string kafka, CancellationToken cancellationToken)
    {
        using var http = new HttpClient { BaseAddress = ingest, Timeout = HttpTimeout };
        using var producer = DemoSetup.CreateProducer(kafka);
        var project = await DemoSetup.FindProjectAsync(http, cancellationToken);
        await Task.WhenAll(RepeatAsync(BrowserEvents, seed: 1, PostAsync), RepeatAsync(ServerEvents, seed: 2, Produce));

        async Task RepeatAsync((string, int)[] kinds, int seed, Func<JsonObject, Task> send)
        {
            var rng = SeededRandom.Create(seed, RandomStream.CustomEvents);
            using var timer = new PeriodicTimer(Interval, TimeProvider.System);
            while (await timer.WaitForNextTickAsync(cancellationToken))
            {
                var (name, medianMs) = rng.Pick(kinds);
                var user = DemoSetup.UserId(rng.NextInt(DemoSetup.People.Length));
                var data = new JsonObject
                {
                    ["name"] = name,
                    ["ms"] = (int)rng.LogNormal(medianMs, sigma: 0.4),
                    ["region"] = rng.Pick(Regions),
                    ["failed"] = rng.NextBool(FailedShare),
                };
                await send(DemoCustomEvents.Create(TimeProvider.System.GetUtcNow(), user, project, data));
            }
        }

        async Task PostAsync(JsonObject e)
        {
            try
            {
                var batch = new { events = new[] { e } };
                (await http.PostAsJsonAsync("/api/v1/events/batch", batch, cancellationToken)).Dispose();
            }
            catch (Exception error) when (error is HttpRequestException or { InnerException: TimeoutException })
            {
                // The user may have stopped a server to see what happens. The event isn't worth a retry.
            }
        }

        Task Produce(JsonObject e)
        {
            producer.Produce(Topics.EfficiencyEvents, new() { Key = (string)e["user_id"]!, Value = e.ToJsonString() });
            return Task.CompletedTask;
        }
    }
}
