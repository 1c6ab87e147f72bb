using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Restores;

[Release]
public sealed class MirroredTopicTests
{
    [Fact]
    public async Task A_mirrored_topic_stops_with_a_warning_and_the_documented_move_stores_each_event_once()
    {
        TestServers.NeedsRealKafka("deleting topics");
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.Topic.PublishAsync(NumberedEvents.Of("mirrored", 5));
        var processors = await pipeline.StartProcessorsAsync();
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(0, await processors.StopAsync(TimeSpan.FromMinutes(1)));

        await pipeline.Topic.RecreateAsync();
        await pipeline.Topic.PublishAsync(NumberedEvents.Of("mirrored", 5));
        processors = await pipeline.StartProcessorsAsync();
        await processors.WaitForStoppedPartitionsAsync([0], "has 5 records");
        await pipeline.Topic.DeleteRecordsBeforeAsync([new(0, 5)]);
        await processors.WaitForStoppedPartitionsAsync([0], "has 0 records");
        var (exitCode, output) = await pipeline.CommandAsync(
            "Processors",
            ["--accept", "new_log", pipeline.Topic.Name]
        );
        Assert.Equal(0, exitCode);
        Assert.Contains("from offset 5", output, StringComparison.Ordinal);

        await pipeline.Topic.PublishAsync(NumberedEvents.Of("new", 2));
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal("mirrored 5/5, new 2/2", await pipeline.Database.ValueAsync<string>(NumberedEvents.CountsSql));
    }
}
