using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Losses;

/// <summary>
/// Records that retention removed before they were stored are reported and counted. They are never skipped silently.
/// </summary>
[Slow]
public sealed class ExpiredRecordsTests
{
    const int Partitions = 4,
        PerPartition = 200,
        Stored = 100;

    [Fact]
    public async Task Records_removed_while_processors_are_down_stop_their_partitions_until_the_loss_is_accepted()
    {
        TestServers.NeedsRealKafka("removing records");
        await using var pipeline = await PipelineUnderTest.CreateAsync(Partitions);
        var events = RealEvents.Sample(Partitions * PerPartition);
        await pipeline.Topic.PublishAsync(Spread(events.Take(Partitions * Stored)));
        var first = await pipeline.StartProcessorsAsync();
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(0, await first.StopAsync(TimeSpan.FromSeconds(30)));

        await pipeline.Topic.PublishAsync(Spread(events.Skip(Partitions * Stored)));
        Dictionary<int, long> starts = new() { [1] = Stored + 30, [2] = PerPartition };
        await pipeline.Topic.DeleteRecordsBeforeAsync(starts);
        var second = await pipeline.StartProcessorsAsync();
        await second.WaitForStoppedPartitionsAsync(starts.Keys, "were removed from the log");
        // Logging is asynchronous, so /health may report the loss before the log does.
        foreach (
            var loss in new[] { $"[1]: 30 offsets starting at {Stored}", $"[2]: 100 offsets starting at {Stored}" }
        )
            Assert.Contains(
                "records_expired",
                await second.WaitForLogAsync(pipeline.Topic.Name + loss, TimeSpan.FromSeconds(30)),
                StringComparison.Ordinal
            );
        // pipeline doctor looks for this code.
        await second.WaitForStoppedPartitionsAsync(starts.Keys, "(records_expired)");

        Assert.Equal(
            0,
            (await pipeline.CommandAsync("Processors", ["--accept", "loss", pipeline.Topic.Name])).ExitCode
        );
        var kept = events
            .Where(
                (_, i) =>
                    i / Partitions < Stored
                    || !starts.TryGetValue(i % Partitions, out var start)
                    || i / Partitions >= start
            )
            .ToList();
        await new Expected(kept, kept.Count) { Expired = events.Count - kept.Count }.AssertStoredAsync(pipeline);
    }

    [Fact]
    public async Task Records_removed_ahead_of_a_running_processor_stop_the_partition_until_the_loss_is_accepted()
    {
        TestServers.NeedsRealKafka("removing records");
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var events = RealEvents.Sample(3_000);
        await pipeline.Topic.PublishAsync(events.Select(e => new TopicRecord(e.Key, e.Bytes, 0)));
        var processor = await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__BatchEventsMax", "5"),
            ("Pipeline__Processors__QueueRecordsMax", "10")
        );
        await pipeline.WaitForStoredOffsetsAsync(20);
        var start = events.Count - 100;
        await pipeline.Topic.DeleteRecordsBeforeAsync([new(0, start)]);
        // The records that the client had prefetched are still stored. The rest of the range is reported as lost.
        await processor.WaitForStoppedPartitionsAsync([0], "were removed from the log");
        var stored = await pipeline.CountStoredOffsetsAsync();
        CurrentTest.Log($"stored up to {stored} of {start} removed");
        await processor.WaitForLogAsync($"{start - stored} offsets starting at {stored}", TimeSpan.FromSeconds(30));

        Assert.Equal(
            0,
            (await pipeline.CommandAsync("Processors", ["--accept", "loss", pipeline.Topic.Name, "0"])).ExitCode
        );
        var kept = events.Where((_, i) => i < stored || i >= start).ToList();
        await new Expected(kept, kept.Count) { Expired = start - stored }.AssertStoredAsync(pipeline);
    }

    [Fact]
    public async Task Accepting_a_loss_in_advance_does_not_cover_a_later_loss()
    {
        TestServers.NeedsRealKafka("removing records");
        await using var pipeline = await PipelineUnderTest.CreateAsync(Partitions);
        var events = RealEvents.Sample(Partitions * PerPartition);
        var processor = await pipeline.StartProcessorsAsync();
        await pipeline.Topic.PublishAsync(Spread(events.Take(Partitions * Stored)));
        await pipeline.WaitUntilStoredAsync();
        // Nothing is lost yet, but an operator tries to accept a loss for the whole topic.
        Assert.Equal(
            1,
            (await pipeline.CommandAsync("Processors", ["--accept", "loss", pipeline.Topic.Name])).ExitCode
        );
        await pipeline.Topic.PublishAsync(Spread(events.Skip(Partitions * Stored).Take(Partitions * 50)));
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(0, await processor.StopAsync(TimeSpan.FromSeconds(30)));
        await pipeline.Topic.PublishAsync(Spread(events.Skip(Partitions * (Stored + 50))));
        await pipeline.Topic.DeleteRecordsBeforeAsync([new(3, PerPartition)]);

        var next = await pipeline.StartProcessorsAsync();
        await next.WaitForStoppedPartitionsAsync([3], "were removed from the log");
        Assert.Equal(0, (await pipeline.Database.OutcomesAsync()).Expired);
    }

    static IEnumerable<TopicRecord> Spread(IEnumerable<RawEvent> events) =>
        events.Select((e, i) => new TopicRecord(e.Key, e.Bytes, i % Partitions));
}
