using System.Collections.Concurrent;
using Confluent.Kafka;
using Pipeline.Processors.Verification;

namespace Pipeline.Processors.Consuming;

/// <summary>
/// The one thread that polls a Kafka consumer and does nothing else: it hands records to the partitions' queues and
/// pauses what is full, so that the group never waits for a store. Everything that changes the consumer runs here,
/// between two polls.
/// </summary>
sealed class RecordPoller : IRecordSource, IDisposable
{
    static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(20);

    /// <summary>About five seconds of trying to seek; then the partition is acquired again.</summary>
    const int SeeksMax = 250;

    readonly IProcessor _processor;
    readonly Func<TopicPartition, RecordPoller, PartitionWorker> _newWorker;
    readonly ProcessorMetrics _metrics;
    readonly ILogger _log;
    readonly IConsumer<byte[], byte[]> _consumer;
    readonly ConcurrentQueue<Action> _commands = new();
    readonly ConcurrentDictionary<TopicPartition, PartitionWorker> _workers = new();
    readonly ConcurrentDictionary<PartitionWorker, Task> _ending = new();
    readonly HashSet<TopicPartition> _unpaused = [];
    readonly BrokerConnections _connections = new();
    IReadOnlyList<PartitionWorker> _last = [];
    volatile bool _hasStopped;
    volatile GroupState _group = GroupState.Unknown;

    public RecordPoller(
        IProcessor processor,
        ConsumerConfig config,
        Func<TopicPartition, RecordPoller, PartitionWorker> newWorker,
        ProcessorMetrics metrics,
        ILogger log
    )
    {
        _processor = processor;
        Progress = new GroupProgress(config, processor.TopicNames.First());
        _newWorker = newWorker;
        _metrics = metrics;
        _log = log;
        _consumer = new ConsumerBuilder<byte[], byte[]>(BrokerConnections.WithLog(config))
            .SetPartitionsAssignedHandler((_, assigned) => assigned.Select(Assign).ToList())
            .SetPartitionsRevokedHandler((_, revoked) => End(revoked))
            .SetPartitionsLostHandler((_, lost) => End(lost))
            .SetErrorHandler((_, error) => NoteError(error))
            .SetStatisticsHandler((_, statistics) => _group = _group.After(statistics))
            .SetLogHandler((_, message) => _connections.OnLog(message))
            .Build();
    }

    public IEnumerable<PartitionWorker> Workers => _workers.Values;

    /// <summary>Those that it had when it was stopped.</summary>
    public IReadOnlyList<PartitionWorker> Last => _last;

    public GroupState Group => _group;

    public GroupProgress Progress { get; }

    /// <summary>Polls until stopped, then gives every partition up. Runs on a thread of its own.</summary>
    public void Run(CancellationToken stop)
    {
        _consumer.Subscribe(_processor.TopicNames);
        try
        {
            while (!stop.IsCancellationRequested)
            {
                while (_commands.TryDequeue(out var command))
                    command();
                Poll();
            }
        }
        finally
        {
            _hasStopped = true;
            _last = [.. _workers.Values];
            End(_workers.Keys.Select(p => new TopicPartitionOffset(p, Offset.Unset)));
        }
    }

    /// <summary>Completes when every worker has ended. After it the consumer may be closed.</summary>
    public Task EndedAsync() => Task.WhenAll(_ending.Values);

    /// <summary>
    /// Commits how far each partition came and leaves the group at once, so that others take over without waiting for a
    /// timeout.
    /// </summary>
    public void Close()
    {
        // The client commits what it is told, also the 0 of a partition that was never acquired.
        foreach (var worker in _last.Where(w => w.HasPlace))
            TryStore(worker, worker.NextOffset);
        _consumer.Close();
    }

    public void Start(PartitionWorker worker, long offset)
    {
        var attempt = worker.Attempt;
        _commands.Enqueue(() => TryStart(worker, offset, attempt, SeeksMax));
    }

    public void Suspend(PartitionWorker worker) =>
        _commands.Enqueue(() =>
        {
            if (IsCurrent(worker))
                Pause(worker);
        });

    public void Resume(PartitionWorker worker) =>
        _commands.Enqueue(() =>
        {
            if (!IsCurrent(worker) || !worker.Started || !_unpaused.Add(worker.Partition))
                return;
            _consumer.Resume([worker.Partition]);
            // If all of a broker's partitions were paused, librdkafka's thread for that broker sleeps for up to a
            // second. Resuming doesn't wake it, but seeking does. A seek clears the leader epoch, so it is
            // OverlapCheck and the verifier that detect a truncated partition, and not the client.
            Seek(worker, worker.Fetch.Position);
        });

    /// <summary>The client commits it to Kafka every second.</summary>
    public void Store(PartitionWorker worker, long nextOffset) =>
        _commands.Enqueue(() =>
        {
            if (IsCurrent(worker))
                TryStore(worker, nextOffset);
        });

    void TryStore(PartitionWorker worker, long nextOffset)
    {
        try
        {
            _consumer.StoreOffset(new TopicPartitionOffset(worker.Partition, nextOffset));
        }
        catch (KafkaException)
        {
            // Revoked meanwhile. For events-postgres the offset is information only; events-influx writes the stretch
            // once more.
        }
    }

    /// <summary>
    /// The offset that the group committed last, or null. Waits for the coordinator; not for the poll thread.
    /// </summary>
    public Task<long?> CommittedAsync(TopicPartition partition, CancellationToken stop) =>
        Task.Run<long?>(
            () =>
            {
                var committed = Progress.ReadCommits(() => _consumer.Committed([partition], TimeSpan.FromSeconds(10)));
                return committed.Count == 1 && committed[0].Offset.Value >= 0 ? committed[0].Offset.Value : null;
            },
            stop
        );

    void Poll()
    {
        try
        {
            var record = _consumer.Consume(PollTimeout);
            if (_connections.TakeNew())
            {
                // The broker may have restarted with older data. The record is fetched again.
                foreach (var started in _workers.Values.Where(w => w.Started))
                    Rewind(started);
                return;
            }
            if (record is null || !_workers.TryGetValue(record.TopicPartition, out var worker) || !worker.Started)
                return;
            worker.Fetch.Receive(record);
            if (worker.Queue.Add(record) && _unpaused.Remove(worker.Partition))
                _consumer.Pause([worker.Partition]);
            else if (worker.Queue.NeedsRewind)
                Rewind(worker);
        }
        catch (ConsumeException e) when (!e.Error.IsFatal)
        {
            Survive(e);
        }
    }

    void Rewind(PartitionWorker worker) => Seek(worker, worker.Queue.Rewind());

    void Seek(PartitionWorker worker, long offset)
    {
        worker.Fetch.Start(offset);
        try
        {
            _consumer.Seek(new TopicPartitionOffset(worker.Partition, offset));
        }
        catch (KafkaException)
        {
            Halt(worker);
        }
    }

    void Survive(ConsumeException e)
    {
        // What is wrong with the group or its coordinator comes without a topic, and such a partition cannot be looked
        // up. The client goes on by itself.
        if (e.ConsumerRecord?.TopicPartition is not { Topic: not null } partition)
        {
            NoteError(e.Error);
            return;
        }
        _workers.TryGetValue(partition, out var worker);
        if (worker is { Started: false })
        {
            // What the group committed last is nothing or no longer in the log; the worker brings the offset that
            // counts.
            worker.Unreadable = true;
            return;
        }
        _log.ConsumeError(_processor.Name, partition.ToString(), e.Error.Code.ToString(), e.Error.Reason);
        if (worker is not null && UnreadableBatchException.IsCause(e.Error))
        {
            worker.Queue.FailWhenDrained(new UnreadableBatchException(e.ConsumerRecord.TopicPartitionOffset, e.Error));
            Pause(worker);
            return;
        }
        // The offset is outside the log, or the partition cannot be read: acquiring it again finds out which and says
        // so.
        if (worker is not null)
            Halt(worker);
    }

    void NoteError(Error error)
    {
        _group = _group.After(error);
        _metrics.ClientError(_processor.Name, error.Code.ToString());
        _log.ClientError(_processor.Name, error.Code.ToString(), error.Reason);
    }

    TopicPartitionOffset Assign(TopicPartition partition)
    {
        // Closing the client delivers a pending assignment. A worker that started then would outlive the host.
        if (_hasStopped)
            return new TopicPartitionOffset(partition, Offset.Unset);
        var worker = _newWorker(partition, this);
        _workers[partition] = worker;
        // Nothing is read before the log is acquired: the partition waits, paused after this callback. It waits where
        // the group stopped and not at a logical offset: when the answer to such a query comes after a seek, librdkafka
        // asks once more and jumps there, over unread records.
        _unpaused.Add(partition);
        _commands.Enqueue(() =>
        {
            if (IsCurrent(worker) && !worker.Started && _unpaused.Remove(partition))
                _consumer.Pause([partition]);
        });
        worker.Begin();
        return new TopicPartitionOffset(partition, Offset.Unset);
    }

    void TryStart(PartitionWorker worker, long offset, int attempt, int seeksLeft)
    {
        if (!IsCurrent(worker) || worker.Attempt != attempt)
            return;
        worker.Fetch.Start(worker.Anchor.Offset);
        try
        {
            var from = new TopicPartitionOffset(worker.Partition, worker.Anchor.Offset);
            if (worker.Unreadable)
                Reassign(from);
            else
                _consumer.Seek(from);
        }
        catch (KafkaException e)
        {
            // The client cannot seek before the assignment has reached its fetcher.
            _log.SeekLater(_processor.Name, worker.Partition.ToString(), e.Error.Reason);
            if (seeksLeft == 0)
                worker.Queue.Break();
            else
                _ = Task.Delay(PollTimeout)
                    .ContinueWith(
                        _ => _commands.Enqueue(() => TryStart(worker, offset, attempt, seeksLeft - 1)),
                        TaskScheduler.Default
                    );
            return;
        }
        worker.Unreadable = false;
        worker.Queue.Restart(offset, worker.Anchor);
        worker.Started = true;
        worker.NoteRunning();
        // Never a partition that runs: resuming it makes the client forget what it has fetched and start again from its
        // last seek.
        if (_unpaused.Add(worker.Partition))
            _consumer.Resume([worker.Partition]);
    }

    /// <summary>
    /// After an offset outside the log the client's fetcher of the partition has ended; it refuses to seek, so it is
    /// made anew.
    /// </summary>
    void Reassign(TopicPartitionOffset from)
    {
        if (_consumer.Assignment.Contains(from.TopicPartition))
            _consumer.IncrementalUnassign([from.TopicPartition]);
        _consumer.IncrementalAssign([from]);
    }

    void Halt(PartitionWorker worker)
    {
        worker.Unreadable = true;
        worker.Queue.Break();
        Pause(worker);
    }

    void Pause(PartitionWorker worker)
    {
        worker.Started = false;
        worker.Fetch.Stop();
        if (_unpaused.Remove(worker.Partition))
            _consumer.Pause([worker.Partition]);
    }

    void End(IEnumerable<TopicPartitionOffset> partitions)
    {
        foreach (var partition in partitions)
        {
            if (!_workers.TryRemove(partition.TopicPartition, out var worker))
                continue;
            _unpaused.Remove(partition.TopicPartition);
            var ended = worker.EndAsync();
            _ending[worker] = ended;
            ended.ContinueWith(_ => _ending.TryRemove(worker, out Task? _), TaskScheduler.Default);
        }
    }

    bool IsCurrent(PartitionWorker worker) =>
        _workers.TryGetValue(worker.Partition, out var current) && ReferenceEquals(current, worker);

    public void Dispose() => _consumer.Dispose();
}
