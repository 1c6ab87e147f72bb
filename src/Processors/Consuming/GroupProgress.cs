using Confluent.Kafka;
using Pipeline.Hosting.Kafka.Watchdog;

namespace Pipeline.Processors.Consuming;

/// <summary>Reports to the watchdog what a member of a consumer group is waiting for.</summary>
/// <param name="topic">One of the subscribed topics. A consumer doesn't join its group until a topic exists.</param>
sealed class GroupProgress(ConsumerConfig config, string topic)
{
    long _steadyChecks,
        _commitsRead;
    int _commitReaders;

    public T ReadCommits<T>(Func<T> read)
    {
        Interlocked.Increment(ref _commitReaders);
        try
        {
            var commits = read();
            Interlocked.Increment(ref _commitsRead);
            return commits;
        }
        finally
        {
            Interlocked.Decrement(ref _commitReaders);
        }
    }

    public IEnumerable<ClientWait> GetWaits(GroupState group, IEnumerable<PartitionWorker> workers)
    {
        // Allow extra time, because a dead member delays a rebalance until its session expires.
        if (group.IsJoining)
            return
            [
                new ClientWait("join its consumer group", new(topic, 0), _steadyChecks + group.Rebalances)
                {
                    Group = config.GroupId,
                    Grace = TimeSpan.FromMilliseconds(config.SessionTimeoutMs ?? 0),
                },
            ];
        _steadyChecks++;
        // A partition with queued records is waiting for its store or for an operator, not for Kafka.
        return workers
            .Where(w => w.State is PartitionState.Running or PartitionState.Acquiring && w.Queue.Count == 0)
            .Select(w => w.Fetch.GetWait(w.Partition))
            .Append(
                _commitReaders > 0 ? new ClientWait("read its committed offsets", new(topic, 0), _commitsRead) : null
            )
            .OfType<ClientWait>()
            .Select(wait => wait with { Group = config.GroupId });
    }
}
