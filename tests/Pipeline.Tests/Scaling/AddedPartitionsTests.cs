using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Scaling;

/// <summary>The procedure of docs/operate/scaling.md, "Add partitions".</summary>
[Release]
public sealed class AddedPartitionsTests
{
    [Fact]
    public async Task Running_hosts_use_new_partitions_and_store_every_event_once()
    {
        TestServers.NeedsRealKafka("adding partitions");
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync();
        await using var sender = new SteadySender(ingest.Url);
        await pipeline.WaitForStoredOffsetsAsync(100);

        await pipeline.Topic.IncreasePartitionsAsync(5);
        await Until.DoneAsync("every partition has stored events", pipeline.Database.NextOffsetsAsync, next =>
            next.Count(p => p.Value > 0) == 5
        );
        var accepted = await sender.StopAsync();

        // A second sender repeats the first events, most of which now go to other partitions.
        await using var repeater = new SteadySender(ingest.Url);
        await Until.DoneAsync("events are repeated", () => Task.FromResult(repeater.Accepted), count => count >= 100);
        var repeated = await repeater.StopAsync();
        await pipeline.Topic.WaitUntilCreatedAsync(5);
        await pipeline.Topic.RefreshAsync();
        await pipeline.WaitUntilStoredAsync();
        var outcomes = await pipeline.Database.OutcomesAsync();
        Assert.InRange(outcomes.Duplicate, 100, long.MaxValue);
        Assert.Equal(new Outcomes(Stored: Math.Max(accepted, repeated)), outcomes with { Duplicate = 0 });
    }
}
