using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Replays;

/// <summary>A replay stores the event topics again in a new revision, which then replaces the live one.</summary>
[Release]
public sealed class ReplayTests
{
    [Fact]
    [ChildProcess("Processors")]
    public async Task A_full_replay_matches_live_and_is_promoted_and_rolled_back_despite_new_events_and_a_kill()
    {
        TestServers.NeedsRealKafka("records that leave a log");
        var random = CurrentTest.NewRandom();
        await using var pipeline = await PipelineUnderTest.CreateAsync(3);
        var events = RealEvents.All;
        var records = Load.Records(events, 1, pipeline.Topic.Partitions, random).ToArray();
        var (first, later) = (records[..(records.Length / 2)], records[(records.Length / 2)..]);
        var processor = await pipeline.StartProcessorsAsync();
        await pipeline.StartProcessorsAsync();
        var replays = new ReplayCalls(await pipeline.StartIngestAsync(ReplayCalls.Operations));
        await pipeline.Topic.PublishAsync(first);
        await pipeline.WaitUntilStoredAsync();
        // Kafka keeps only the last third of the records. The rest must come from the rows in PostgreSQL.
        await pipeline.Topic.DeleteRecordsBeforeAsync(
            (await pipeline.Topic.EndOffsetsAsync()).Select(e => KeyValuePair.Create(e.Key, e.Value * 2 / 3))
        );

        await replays.StartAsync("name=again");
        var loading = pipeline.Topic.PublishOverAsync(later, TimeSpan.FromSeconds(15));
        await Task.Delay(TimeSpan.FromMilliseconds(random.Next(4000)));
        await processor.KillAsync();
        await pipeline.StartProcessorsAsync();
        await replays.CaughtUpAsync("again");
        await replays.AssertMatchesLiveAsync("again");
        await replays.PromoteAsync("again");
        Assert.Equal("rev_2", await pipeline.Database.ValueAsync<string>("SELECT revision FROM control.live"));
        await loading;
        await new Expected(events, events.Count).AssertStoredAsync(pipeline);

        await replays.CaughtUpAsync("rev_1");
        await replays.AssertMatchesLiveAsync("rev_1");
        await replays.PromoteAsync("rev_1");
        await new Expected(events, events.Count).AssertStoredAsync(pipeline);
    }
}
