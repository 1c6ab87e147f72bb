using System.Collections.Concurrent;
using System.Diagnostics;
using Confluent.Kafka;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Verification;

namespace Pipeline.Processors.Consuming.Polling;

/// <summary>
/// Polls a Kafka consumer on a dedicated thread. It adds records to the partitions' queues and pauses partitions whose
/// queue is full, so that a slow database never blocks the consumer group. Workers change the consumer's state by
/// queuing commands, which run on this thread between polls.
/// </summary>
/// <remarks>
/// The broker responds to a fetch as soon as it has a record, or else after 400 ms, and a paused partition can't resume
/// during a fetch. So if all other partitions are quiet, the thread waits up to 400 ms for a full queue to drain before
/// it pauses the partition. That can delay the next record of the others.
/// </remarks>
sealed class RecordPoller : IRecordSource, IDisposable
{
    static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(20);

    /// <summary>Without records and commands for this long, the thread wakes up only once per fetch.</summary>
    static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(5);

    static readonly TimeSpan FetchWait = TimeSpan.FromMilliseconds(KafkaOptions.FetchWaitMs);

    /// <summary>Allows about five seconds of failed seeks before the partition's fetcher is recreated.</summary>
    const int MaxSeekRetries = 250;

    readonly IProcessor _processor;
    readonly Func<TopicPartition, RecordPoller, PartitionWorker> _createWorker;
    readonly ProcessorMetrics _metrics;
    readonly ILogger _log;
    readonly IConsumer<byte[], byte[]> _consumer;
    readonly BlockingCollection<Action> _commands = [];
    readonly ConcurrentDictionary<TopicPartition, PartitionWorker> _workers = new();
    readonly ConcurrentDictionary<PartitionWorker, Task> _stoppingWorkers = new();
    readonly HashSet<TopicPartition> _unpaused = [];
    readonly BrokerConnections _connections = new();
    IReadOnlyList<PartitionWorker> _finalWorkers = [];
    long _activeAtMs = Environment.TickCount64;
    volatile bool _hasStopped;
    volatile GroupState _group = GroupState.Unknown;

    public RecordPoller(
        IProcessor processor,
        ConsumerConfig config,
        Func<TopicPartition, RecordPoller, PartitionWorker> createWorker,
        ProcessorMetrics metrics,
        ILogger log
    )
    {
        _processor = processor;
        Progress = new GroupProgress(config, processor.TopicNames.First());
        _createWorker = createWorker;
        _metrics = metrics;
        _log = log;
        _consumer = new ConsumerBuilder<byte[], byte[]>(BrokerConnections.WithConnectionLogging(config))
            .SetPartitionsAssignedHandler((_, assigned) => assigned.Select(Assign).ToList())
            .SetPartitionsRevokedHandler((_, revoked) => StopWorkers(revoked))
            .SetPartitionsLostHandler((_, lost) => StopWorkers(lost))
            .SetErrorHandler((_, error) => ReportClientError(error))
            .SetStatisticsHandler((_, statistics) => _group = _group.Apply(statistics))
            .SetLogHandler((_, message) => _connections.OnLog(message))
            .Build();
    }

    public IEnumerable<PartitionWorker> Workers => _workers.Values;

    /// <summary>The workers that were assigned when polling stopped.</summary>
    public IReadOnlyList<PartitionWorker> FinalWorkers => _finalWorkers;

    public GroupState Group => _group;

    public GroupProgress Progress { get; }

    /// <summary>Polls until canceled, and then stops all workers. Call it on a dedicated thread.</summary>
    public void Run(CancellationToken cancellationToken)
    {
        _consumer.Subscribe(_processor.TopicNames);
        try
        {
            while (!cancellationToken.IsCancellationRequested)
            {
                while (_commands.Count > 0)
                    RunNextCommand(TimeSpan.Zero);
                Poll();
            }
        }
        finally
        {
            _hasStopped = true;
            _finalWorkers = [.. _workers.Values];
            StopWorkers(_workers.Keys.Select(p => new TopicPartitionOffset(p, Offset.Unset)));
        }
    }

    /// <summary>Waits until all workers have stopped. Call it before <see cref="Close"/>.</summary>
    public Task WaitForWorkersAsync() => Task.WhenAll(_stoppingWorkers.Values);

    /// <summary>
    /// Commits the final offsets and leaves the group, so that other members take over without waiting for the session
    /// timeout.
    /// </summary>
    public void Close()
    {
        // Skip partitions that were never acquired, or the client would commit offset 0 for them.
        foreach (var worker in _finalWorkers.Where(w => w.HasOffset))
            TryStoreOffset(worker, worker.NextOffset);
        _consumer.Close();
    }

    public void Start(PartitionWorker worker, long offset)
    {
        var attempt = worker.Attempt;
        _commands.Add(() => TryStart(worker, offset, attempt, MaxSeekRetries));
    }

    public void Suspend(PartitionWorker worker) =>
        _commands.Add(() =>
        {
            if (IsCurrent(worker))
                Pause(worker);
        });

    public void Resume(PartitionWorker worker) =>
        _commands.Add(() =>
        {
            if (!IsCurrent(worker) || !worker.IsStarted || !_unpaused.Add(worker.Partition))
                return;
            _consumer.Resume([worker.Partition]);
            // Seek to wake librdkafka's broker thread, which sleeps for up to a second if all its partitions were
            // paused. Resuming doesn't wake it. A seek clears the leader epoch, so OverlapCheck and the verifier must
            // detect a truncated partition in place of the client.
            Seek(worker, worker.Fetch.Position);
        });

    /// <summary>Stores the offset in the client, which commits to Kafka every second.</summary>
    public void StoreOffset(PartitionWorker worker, long nextOffset) =>
        _commands.Add(() =>
        {
            if (IsCurrent(worker))
                TryStoreOffset(worker, nextOffset);
        });

    void TryStoreOffset(PartitionWorker worker, long nextOffset)
    {
        try
        {
            _consumer.StoreOffset(new TopicPartitionOffset(worker.Partition, nextOffset));
        }
        catch (KafkaException)
        {
            // The partition was revoked. This is harmless, because events-postgres keeps its offsets in PostgreSQL, and
            // the other consumers can safely process the records again.
        }
    }

    /// <summary>Reads the committed offset from the coordinator. Don't wait for it on the poll thread.</summary>
    public Task<long?> ReadCommittedOffsetAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        Task.Run<long?>(
            () =>
            {
                var committed = Progress.TrackOffsetFetch(() =>
                    _consumer.Committed([partition], TimeSpan.FromSeconds(10))
                );
                return committed.Count == 1 && committed[0].Offset.Value >= 0 ? committed[0].Offset.Value : null;
            },
            cancellationToken
        );

    void RunNextCommand(TimeSpan timeout)
    {
        if (_commands.TryTake(out var command, timeout))
            command();
        _activeAtMs = Environment.TickCount64;
    }

    void Poll()
    {
        try
        {
            var isIdle = Environment.TickCount64 - _activeAtMs > IdleAfter.TotalMilliseconds;
            var record = _consumer.Consume(isIdle ? FetchWait : PollTimeout);
            if (isIdle && record is not null)
                _activeAtMs = Environment.TickCount64;
            if (_connections.CheckForNewConnection())
            {
                // The broker may have restarted with older data. The record is fetched again.
                foreach (var started in _workers.Values.Where(w => w.IsStarted))
                    Rewind(started);
                return;
            }
            if (record is null || !_workers.TryGetValue(record.TopicPartition, out var worker) || !worker.IsStarted)
                return;
            worker.Fetch.Receive(record);
            if (worker.Queue.Add(record))
                PauseUnlessDrained(worker);
            else if (worker.Queue.NeedsRewind)
                Rewind(worker);
        }
        catch (ConsumeException e) when (!e.Error.IsFatal)
        {
            HandleConsumeError(e);
        }
    }

    /// <summary>
    /// Pauses a partition whose queue is full. If all other partitions are quiet, the broker would hold the
    /// next fetch, and this partition couldn't resume before it ends. So the worker first gets that long to make room.
    /// </summary>
    void PauseUnlessDrained(PartitionWorker worker)
    {
        for (var waiting = Stopwatch.StartNew(); !worker.Queue.IsAtMostHalfFull; RunNextCommand(PollTimeout))
        {
            if (
                waiting.Elapsed < FetchWait
                && worker.State == PartitionState.Running
                && _unpaused.Count > 1
                && _unpaused.All(p => p == worker.Partition || _workers[p].Fetch.IsQuiet)
            )
                continue;
            if (_unpaused.Remove(worker.Partition))
                _consumer.Pause([worker.Partition]);
            return;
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
            MarkUnreadable(worker);
        }
    }

    void HandleConsumeError(ConsumeException e)
    {
        // Errors of the group or its coordinator have no topic, so there is no worker to look up. The client recovers
        // from them automatically.
        if (e.ConsumerRecord?.TopicPartition is not { Topic: not null } partition)
        {
            ReportClientError(e.Error);
            return;
        }
        _workers.TryGetValue(partition, out var worker);
        if (worker is { IsStarted: false })
        {
            // The group's committed offset is missing or out of range. The worker supplies the right offset when it
            // starts.
            worker.IsUnreadable = true;
            return;
        }
        _log.ConsumeError(_processor.Name, partition.ToString(), e.Error.Code.ToString(), e.Error.Reason);
        if (worker is not null && UnreadableBatchException.IsDecodeError(e.Error))
        {
            worker.Queue.FailWhenDrained(new UnreadableBatchException(e.ConsumerRecord.TopicPartitionOffset, e.Error));
            Pause(worker);
            return;
        }
        // The offset is out of range, or the partition is unreadable. Reacquiring it finds and reports the cause.
        if (worker is not null)
            MarkUnreadable(worker);
    }

    void ReportClientError(Error error)
    {
        _group = _group.Apply(error);
        _metrics.CountClientError(_processor.Name, error.Code.ToString());
        _log.ClientError(_processor.Name, error.Code.ToString(), error.Reason);
    }

    TopicPartitionOffset Assign(TopicPartition partition)
    {
        // Closing the client delivers a pending assignment. A worker that started then would outlive the host.
        if (_hasStopped)
            return new TopicPartitionOffset(partition, Offset.Unset);
        var worker = _createWorker(partition, this);
        _workers[partition] = worker;
        // Pause the partition after this callback, until the worker has acquired it. Assign the committed offset, not a
        // logical offset such as Offset.End. If the lookup of a logical offset completes after a seek, librdkafka
        // repeats the lookup and moves to that offset, skipping unread records.
        _unpaused.Add(partition);
        _commands.Add(() =>
        {
            if (IsCurrent(worker) && !worker.IsStarted && _unpaused.Remove(partition))
                _consumer.Pause([partition]);
        });
        worker.Start();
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
            if (worker.IsUnreadable)
                Reassign(from);
            else
                _consumer.Seek(from);
        }
        catch (KafkaException e)
        {
            // The client cannot seek before the assignment has reached its fetcher.
            _log.SeekDeferred(_processor.Name, worker.Partition.ToString(), e.Error.Reason);
            if (seeksLeft == 0)
                MarkUnreadable(worker);
            else
                _ = Task.Delay(PollTimeout)
                    .ContinueWith(
                        _ => _commands.Add(() => TryStart(worker, offset, attempt, seeksLeft - 1)),
                        TaskScheduler.Default
                    );
            return;
        }
        worker.IsUnreadable = false;
        worker.Queue.Restart(offset, worker.Anchor);
        worker.IsStarted = true;
        worker.MarkRunning();
        // Resume only a paused partition. For a running one, the client would discard what it has fetched and restart
        // from its last seek.
        if (_unpaused.Add(worker.Partition))
            _consumer.Resume([worker.Partition]);
    }

    /// <summary>Recreates the partition's fetcher, which rejects seeks until it has a valid offset.</summary>
    void Reassign(TopicPartitionOffset from)
    {
        if (_consumer.Assignment.Contains(from.TopicPartition))
            _consumer.IncrementalUnassign([from.TopicPartition]);
        _consumer.IncrementalAssign([from]);
    }

    void MarkUnreadable(PartitionWorker worker)
    {
        worker.IsUnreadable = true;
        worker.Queue.MarkUnreadable();
        Pause(worker);
    }

    void Pause(PartitionWorker worker)
    {
        worker.IsStarted = false;
        worker.Fetch.Stop();
        if (_unpaused.Remove(worker.Partition))
            _consumer.Pause([worker.Partition]);
    }

    void StopWorkers(IEnumerable<TopicPartitionOffset> partitions)
    {
        foreach (var partition in partitions)
        {
            if (!_workers.TryRemove(partition.TopicPartition, out var worker))
                continue;
            _unpaused.Remove(partition.TopicPartition);
            var stopTask = worker.StopAsync();
            _stoppingWorkers[worker] = stopTask;
            stopTask.ContinueWith(_ => _stoppingWorkers.TryRemove(worker, out Task? _), TaskScheduler.Default);
        }
    }

    bool IsCurrent(PartitionWorker worker) =>
        _workers.TryGetValue(worker.Partition, out var current) && ReferenceEquals(current, worker);

    public void Dispose() => _consumer.Dispose();
}
