using Pipeline.Hosting.Health;
using Pipeline.Operations.Instances;
using Pipeline.Processors.Consuming;

namespace Pipeline.Processors.Health;

/// <summary>Samples the consumers' offsets for each heartbeat, and derives rates from the last few samples.</summary>
sealed class ProgressMeter(DependencyWatch watch, TimeProvider clock)
{
    const int SamplesMax = 3;

    readonly Queue<(long Timestamp, Dictionary<(string, string, int), PartitionProgress> Partitions)> _samples = [];

    public List<PartitionProgress> Measure(IEnumerable<ConsumerHost> consumers)
    {
        var partitions = consumers.SelectMany(c => c.Workers, Sample).DistinctBy(KeyOf).Select(WithRates).ToList();
        _samples.Enqueue((clock.GetTimestamp(), partitions.ToDictionary(KeyOf)));
        if (_samples.Count > SamplesMax)
            _samples.Dequeue();
        return partitions;
    }

    PartitionProgress Sample(ConsumerHost consumer, PartitionWorker worker) =>
        new(
            consumer.Name,
            worker.Partition.Topic,
            worker.Partition.Partition.Value,
            worker.State.ToString().ToLowerInvariant(),
            worker.HasPlace ? worker.NextOffset : null,
            // The client keeps reporting the last end that it saw while Kafka is unavailable.
            watch.IsHealthy(Dependencies.Kafka) && consumer.Group.LogEnds.TryGetValue(worker.Partition, out var end)
                ? end
                : null,
            worker.OldestMs is { } oldest && oldest > 0 && oldest <= clock.GetUtcNow().ToUnixTimeMilliseconds()
                ? DateTimeOffset.FromUnixTimeMilliseconds(oldest)
                : null,
            worker.LastError
        );

    PartitionProgress WithRates(PartitionProgress now) =>
        now with
        {
            ProcessedPerS = RateOf(now, p => p.Next),
            AppendedPerS = RateOf(now, p => p.End),
        };

    double? RateOf(PartitionProgress now, Func<PartitionProgress, long?> offset)
    {
        foreach (var (timestamp, partitions) in _samples)
            if (partitions.TryGetValue(KeyOf(now), out var before) && offset(now) - offset(before) is { } records)
                return Math.Max(0, records) / Math.Max(1, clock.GetElapsedTime(timestamp).TotalSeconds);
        return null;
    }

    static (string, string, int) KeyOf(PartitionProgress p) => (p.Consumer, p.Topic, p.Partition);
}
