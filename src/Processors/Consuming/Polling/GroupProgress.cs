using Confluent.Kafka;
using Pipeline.Hosting.Kafka.Watchdog;

namespace Pipeline.Processors.Consuming.Polling;

/// <summary>Reports to the watchdog what a member of a consumer group is waiting for.</summary>
/// <param name="topic">One of the subscribed topics. A consumer doesn't join its group until a topic exists.</param>
sealed class GroupProgress(ConsumerConfig config, string topic)
{
    long _steadyChecks,
        _completedOffsetFetches;
    int _pendingOffsetFetches;

    public T TrackOffsetFetch<T>(Func<T> read)
    {
        Interlocked.Increment(ref _pendingOffsetFetches);
        try
        {
            var commits = read();
            Interlocked.Increment(ref _completedOffsetFetches);
            return commits;
        }
        finally
        {
            Interlocked.Decrement(ref _pendingOffsetFetches);
        }
    }

    public IEnumerable<ClientWait> GetPendingOperations(GroupState group, IEnumerable<PartitionWorker> workers)
    {
        // Allow extra time, because a dead member delays a rebalance until its session expires.
        if (group.IsJoining)
            return
            [
                new ClientWait("join its consumer group", new(topic, 0), _steadyChecks + group.Rebalances)
                {
                    Group = config.GroupId,
                    GracePeriod = TimeSpan.FromMilliseconds(config.SessionTimeoutMs ?? 0),
                },
            ];
        _steadyChecks++;
        // A partition with queued records is waiting for its store or for an operator, not for Kafka.
        return workers
            .Where(w => w.State is PartitionState.Running or PartitionState.Acquiring && w.Queue.Count == 0)
            .Select(w => w.Fetch.GetPendingFetch(w.Partition))
            .Append(
                _pendingOffsetFetches > 0
                    ? new ClientWait("read its committed offsets", new(topic, 0), _completedOffsetFetches)
                    : null
            )
            .OfType<ClientWait>()
            .Select(wait => wait with { Group = config.GroupId });
    }
}
