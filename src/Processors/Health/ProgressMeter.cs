using Pipeline.Hosting.Health;
using Pipeline.Operations.Instances;
using Pipeline.Processors.Consuming;

namespace Pipeline.Processors.Health;

/// <summary>Samples the consumers' offsets for each heartbeat, and derives rates from the last few samples.</summary>
sealed class ProgressMeter(DependencyWatch dependencyMonitor, TimeProvider clock)
{
    const int MaxSamples = 3;

    readonly Queue<(long Timestamp, Dictionary<(string, string, int), PartitionProgress> Partitions)> _samples = [];

    public List<PartitionProgress> Measure(IEnumerable<ConsumerHost> consumers)
    {
        var partitions = consumers.SelectMany(c => c.Workers, Sample).DistinctBy(GetKey).Select(WithRates).ToList();
        _samples.Enqueue((clock.GetTimestamp(), partitions.ToDictionary(GetKey)));
        if (_samples.Count > MaxSamples)
            _samples.Dequeue();
        return partitions;
    }

    PartitionProgress Sample(ConsumerHost consumer, PartitionWorker worker) =>
        new(
            consumer.Name,
            worker.Partition.Topic,
            worker.Partition.Partition.Value,
            worker.State.ToString().ToLowerInvariant(),
            worker.HasOffset ? worker.NextOffset : null,
            // Omit the end offset while Kafka is unavailable, because the client reports a stale value.
            dependencyMonitor.IsHealthy(Dependencies.Kafka)
            && consumer.Group.EndOffsets.TryGetValue(worker.Partition, out var end)
                ? end
                : null,
            worker.OldestTimestampMs is { } oldest && oldest > 0 && oldest <= clock.GetUtcNow().ToUnixTimeMilliseconds()
                ? DateTimeOffset.FromUnixTimeMilliseconds(oldest)
                : null,
            worker.LastError
        );

    PartitionProgress WithRates(PartitionProgress current) =>
        current with
        {
            ProcessedPerS = ComputeRate(current, p => p.Next),
            AppendedPerS = ComputeRate(current, p => p.End),
        };

    double? ComputeRate(PartitionProgress current, Func<PartitionProgress, long?> offset)
    {
        foreach (var (timestamp, partitions) in _samples)
            if (
                partitions.TryGetValue(GetKey(current), out var previous)
                && offset(current) - offset(previous) is { } records
            )
                return Math.Max(0, records) / Math.Max(1, clock.GetElapsedTime(timestamp).TotalSeconds);
        return null;
    }

    static (string, string, int) GetKey(PartitionProgress p) => (p.Consumer, p.Topic, p.Partition);
}
