using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Replays;

/// <summary>The events topics are stored once more beside what is live, and take its place.</summary>
[Slow]
public sealed class ReplayTests
{
    [Fact]
    [ChildProcess("Processors")]
    public async Task The_whole_trace_replayed_equals_live_takes_its_place_and_gives_it_back_while_events_come_and_processors_die()
    {
        TestServers.NeedsRealKafka("records that leave a log");
        var random = Seeds.Next();
        await using var pipeline = await PipelineUnderTest.CreateAsync(3);
        var events = RealEvents.Whole;
        var records = Load.Records(events, 1, pipeline.Topic.Partitions, random).ToArray();
        var (first, later) = (records[..(records.Length / 2)], records[(records.Length / 2)..]);
        var processor = await pipeline.StartProcessorsAsync();
        await pipeline.StartProcessorsAsync();
        var replays = new ReplayCalls(await pipeline.StartIngestAsync(ReplayCalls.Operations));
        await pipeline.Topic.PublishAsync(first);
        await pipeline.StoredToTheEndAsync();
        // Kafka keeps the last third alone: the rest is in PostgreSQL's rows.
        await pipeline.Topic.RemoveBeforeAsync(
            (await pipeline.Topic.EndsAsync()).Select(e => KeyValuePair.Create(e.Key, e.Value * 2 / 3))
        );

        await replays.StartAsync("name=again");
        var loading = pipeline.Topic.PublishOverAsync(later, TimeSpan.FromSeconds(15));
        await Task.Delay(TimeSpan.FromMilliseconds(random.Next(4000)));
        await processor.KillAsync();
        await pipeline.StartProcessorsAsync();
        await replays.CaughtUpAsync("again");
        await replays.AssertAlikeAsync("again");
        await replays.PromoteAsync("again");
        Assert.Equal("rev_2", await pipeline.Database.ValueAsync<string>("SELECT revision FROM control.live"));
        await loading;
        await new Expected(events, events.Count).AssertStoredAsync(pipeline);

        await replays.CaughtUpAsync("rev_1");
        await replays.AssertAlikeAsync("rev_1");
        await replays.PromoteAsync("rev_1");
        await new Expected(events, events.Count).AssertStoredAsync(pipeline);
    }
}
