using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Losses;

/// <summary>
/// After a topic is deleted and recreated, its offsets refer to different records. An operator must accept the new
/// topic.
/// </summary>
[Slow]
public sealed class RecreatedTopicTests
{
    const int Partitions = 4;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_topic_recreated_while_processors_run_is_not_consumed_until_it_is_accepted(bool newTopicIsLonger)
    {
        TestServers.NeedsRealKafka("deleting topics");
        await using var pipeline = await PipelineUnderTest.CreateAsync(Partitions);
        var events = RealEvents.Sample(3_000);
        var (shorter, longer) = (events.Take(events.Count / 3).ToList(), events.Skip(events.Count / 3).ToList());
        var (old, fresh) = newTopicIsLonger ? (shorter, longer) : (longer, shorter);
        await pipeline.Topic.PublishAsync(Spread(old));
        var processor = await pipeline.StartProcessorsAsync();
        await pipeline.WaitUntilStoredAsync();

        await pipeline.Topic.RecreateAsync();
        await pipeline.Topic.PublishAsync(Spread(fresh));
        await processor.WaitForStoppedPartitionsAsync([.. Enumerable.Range(0, Partitions)], "was recreated");
        await processor.WaitForLogAsync("topic_changed", TimeSpan.FromSeconds(30));
        Assert.Equal(old.Count, await pipeline.CountStoredOffsetsAsync());
        Assert.Equal(old.Count, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM rev_1.event_ledger"));
        // pipeline doctor looks for this code.
        await processor.WaitForStoppedPartitionsAsync([.. Enumerable.Range(0, Partitions)], "(topic_changed)");

        Assert.Equal(
            0,
            (await pipeline.CommandAsync("Processors", ["--accept", "new_log", pipeline.Topic.Name])).ExitCode
        );
        await WaitForOldPartitionsClosedAsync(pipeline);
        await new Expected(events, events.Count).AssertStoredAsync(pipeline);
        await AssertOldPartitionsClosedAsync(pipeline);
        Assert.Equal(0, await processor.StopAsync(TimeSpan.FromSeconds(30)));
    }

    [Fact]
    [Release]
    public async Task Recreating_a_topic_during_writes_attributes_no_new_event_to_the_old_topic()
    {
        TestServers.NeedsRealKafka("deleting topics");
        var random = CurrentTest.NewRandom();
        await using var pipeline = await PipelineUnderTest.CreateAsync(Partitions);
        var events = RealEvents.Sample(12_000);
        var (old, fresh) = (events.Take(events.Count / 2).ToList(), events.Skip(events.Count / 2).ToList());
        await pipeline.Topic.PublishAsync(Spread(old));
        var processor = await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__BatchEventsMax", "50"),
            ("Pipeline__Processors__QueueRecordsMax", "100")
        );
        await pipeline.WaitForStoredOffsetsAsync(random.Next(old.Count / 20, old.Count / 3));
        await pipeline.Topic.RecreateAsync();
        await pipeline.Topic.PublishAsync(Spread(fresh));
        await processor.WaitForStoppedPartitionsAsync([.. Enumerable.Range(0, Partitions)], "was recreated");

        // Records that were already in memory may have been stored. Those that the broker deleted can't be.
        var stored = (
            await pipeline.Database.RowsAsync("SELECT event_id FROM rev_1.events", r => r.GetGuid(0))
        ).ToHashSet();
        CurrentTest.Log($"{stored.Count} of {old.Count} events of the old topic were stored when it was deleted");
        Assert.Equal(stored.Count, await pipeline.CountStoredOffsetsAsync());
        Assert.DoesNotContain(fresh, e => stored.Contains(Guid.Parse(e.Id!)));

        Assert.Equal(
            0,
            (await pipeline.CommandAsync("Processors", ["--accept", "new_log", pipeline.Topic.Name])).ExitCode
        );
        await WaitForOldPartitionsClosedAsync(pipeline);
        List<RawEvent> all = [.. old.Where(e => stored.Contains(Guid.Parse(e.Id!))), .. fresh];
        await new Expected(all, all.Count).AssertStoredAsync(pipeline);
        await AssertOldPartitionsClosedAsync(pipeline);
    }

    /// <summary>
    /// Until the old partitions are closed, their offsets would be mistaken for those of the new topic.
    /// </summary>
    static Task WaitForOldPartitionsClosedAsync(PipelineUnderTest pipeline) =>
        Until.DoneAsync(
            "the old partitions are closed",
            () => pipeline.Database.ValueAsync<long>("SELECT count(*) FROM rev_1.offsets WHERE closed_at IS NOT NULL"),
            closed => closed == Partitions
        );

    static async Task AssertOldPartitionsClosedAsync(PipelineUnderTest pipeline)
    {
        Assert.Equal(
            Partitions,
            await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM rev_1.offsets WHERE closed_at IS NOT NULL")
        );
        Assert.Equal(
            Partitions,
            await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM rev_1.offsets WHERE closed_at IS NULL")
        );
        Assert.Equal(2, await pipeline.Database.ValueAsync<long>("SELECT count(DISTINCT topic_id) FROM rev_1.offsets"));
        Assert.Equal(
            0,
            await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.acceptances WHERE used_at IS NULL")
        );
    }

    /// <summary>Spreads the events evenly, so that the longer topic is longer in every partition.</summary>
    static IEnumerable<TopicRecord> Spread(IEnumerable<RawEvent> events) =>
        events.Select((e, i) => new TopicRecord(e.Key, e.Bytes, i % Partitions));
}
