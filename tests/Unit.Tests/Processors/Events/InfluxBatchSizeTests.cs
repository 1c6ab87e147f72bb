using Microsoft.Extensions.Configuration;
using Pipeline.Processors;
using Pipeline.Processors.Events;

namespace Pipeline.Unit.Tests.Processors.Events;

public sealed class InfluxBatchSizeTests
{
    readonly ProcessorsOptions _shared = new() { ConcurrentBatchesMax = 7 };

    [Fact]
    public void Only_the_sizes_of_events_influx_are_doubled()
    {
        var own = Choose("ConcurrentBatchesMax=7", autoTune: false, heapMiB: 768);

        Assert.Equal((10_000, 12_000, 7), (own.BatchEventsMax, own.QueueRecordsMax, own.ConcurrentBatchesMax));
        Assert.Equal((5000, 6000), (_shared.BatchEventsMax, _shared.QueueRecordsMax));
    }

    [Theory]
    [InlineData("BatchEventsMax=5000", false, 768)]
    [InlineData("BatchBytesMax=2048", false, 768)]
    [InlineData("QueueRecordsMax=10", false, 768)]
    [InlineData("QueueBytesMax=2048", false, 768)]
    [InlineData("Roles=events-influx", true, 768)]
    [InlineData("Roles=events-influx", false, 384)]
    public void An_explicit_size_auto_tuning_or_little_memory_keeps_the_shared_sizes(
        string setting,
        bool autoTune,
        long heapMiB
    ) => Assert.Same(_shared, Choose(setting, autoTune, heapMiB));

    ProcessorsOptions Choose(string setting, bool autoTune, long heapMiB) =>
        InfluxBatchSize.Choose(
            _shared,
            new ConfigurationBuilder().AddCommandLine([$"--Pipeline:Processors:{setting}"]).Build(),
            autoTune,
            heapMiB * 1024 * 1024
        );
}
