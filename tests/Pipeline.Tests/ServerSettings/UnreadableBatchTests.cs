using Confluent.Kafka;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.ServerSettings.Steps;

namespace Pipeline.Pipeline.Tests.ServerSettings;

[Release]
public sealed class UnreadableBatchTests
{
    [Fact]
    public async Task A_partition_stops_exactly_at_an_unreadable_batch_and_both_documented_fixes_resume_it()
    {
        TestServers.NeedsRealKafka("deleting records");
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        var settings = TestTopic.ProducerSettings();
        (settings.CompressionType, settings.MessageMaxBytes) = (CompressionType.Zstd, 10_000_000);
        using var producer = new ProducerBuilder<Null, string>(settings).Build();
        for (var partition = 0; partition < 2; partition++)
            foreach (var value in new[] { Event("before"), Event(padding: new('a', 8_000_000)), Event("after") })
                await producer.ProduceAsync(
                    new TopicPartition(pipeline.Topic.Name, partition),
                    new() { Value = value.ToJsonString() },
                    TestContext.Current.CancellationToken
                );

        var processors = await pipeline.StartProcessorsAsync(
            ("Pipeline__Kafka__Client__receive.message.max.bytes", "6000000"),
            ("Pipeline__Kafka__Client__fetch.max.bytes", "5000000")
        );
        await processors.WaitForStoppedPartitionsAsync([0, 1], "(unreadable_batch)");
        await processors.WaitForStoppedPartitionsAsync([0, 1], "at offset 1:");
        Assert.Equal(2, await pipeline.CountAsync("pipeline.events WHERE user_id = 'before'"));
        Assert.Equal(2, await pipeline.CountAsync("pipeline.offsets WHERE next_offset = 1"));
        Assert.Equal(0, await processors.StopAsync(TimeSpan.FromMinutes(1)));

        // Partition 0 skips its batch, and partition 1 reads it with a higher limit.
        await pipeline.Topic.DeleteRecordsBeforeAsync([new(0, 2)]);
        var (_, output) = await pipeline.CommandAsync("Processors", ["--accept", "loss", pipeline.Topic.Name, "0"]);
        Assert.Contains("[0]: 1 expired", output, StringComparison.Ordinal);
        await pipeline.StartProcessorsAsync();
        await pipeline.WaitForCountAsync(2, "pipeline.events WHERE user_id = 'after'");
        Assert.Equal(1, await pipeline.CountAsync("pipeline.dead_letters WHERE partition = 1"));
    }
}
