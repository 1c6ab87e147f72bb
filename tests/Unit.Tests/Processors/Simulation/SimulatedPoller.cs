using Confluent.Kafka;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Polling;

namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>
/// The poll thread of one simulated process. It applies the rules of <see cref="RecordPoller"/> to a simulated client,
/// which prefetches, seeks late, skips records after the first seek of an assignment, and can't read outside the
/// partition's offset range.
/// </summary>
sealed class SimulatedPoller(SimulatedProcess process, World world) : IRecordSource
{
    readonly Queue<Action> _commands = new();
    readonly Reader?[] _readers = new Reader?[SimulatedBroker.PartitionsMax];
    readonly List<Task> _ending = [];
    bool _woken;
    bool _isReconnected;

    sealed class Reader(PartitionWorker worker, ObservedProcessor processor)
    {
        public PartitionWorker Worker => worker;
        public ObservedProcessor Processor => processor;
        public Queue<ConsumeResult<byte[], byte[]>> Fetched { get; } = new();
        public bool Unpaused { get; set; }
        public bool StartedBefore { get; set; }
        public long Position { get; set; }
        public long ReportedEnd { get; set; } = -1;
    }

    /// <summary>Schedules one poll.</summary>
    public void Wake()
    {
        if (_woken)
            return;
        _woken = true;
        process.Actor.Post(Poll);
    }

    public void Reconnect()
    {
        _isReconnected = world.Bug != Bug.NoRewindAfterReconnect;
        Wake();
    }

    public void Command(Action command)
    {
        _commands.Enqueue(command);
        Wake();
    }

    public void Start(PartitionWorker worker, long offset)
    {
        var attempt = worker.Attempt;
        Command(() => TryStart(worker, offset, attempt));
    }

    /// <summary>Returns null, because events-postgres reads its offsets from PostgreSQL.</summary>
    public Task<long?> ReadCommittedOffsetAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        Task.FromResult<long?>(null);

    public void Suspend(PartitionWorker worker) =>
        Command(() =>
        {
            if (Current(worker) is { } reader)
                Pause(reader);
        });

    public void Resume(PartitionWorker worker) =>
        Command(() =>
        {
            if (Current(worker) is not { Unpaused: false } reader || !worker.IsStarted)
                return;
            reader.Unpaused = true;
            world.Cover(Transition.Resumed);
        });

    public void StoreOffset(PartitionWorker worker, long nextOffset)
    {
        // The group's committed offsets are only information for lag tools.
    }

    public void Assign(int partition)
    {
        if (_readers[partition] is not null)
            return;
        var (worker, processor) = process.NewWorker(partition);
        _readers[partition] = new Reader(worker, processor);
        worker.Start();
    }

    public void Revoke(int partition)
    {
        if (_readers[partition] is not { } reader)
            return;
        _readers[partition] = null;
        world.Cover(
            reader.Processor.ProcessorActivity switch
            {
                ProcessorActivity.Acquiring => Transition.RevokedWhileAcquiring,
                ProcessorActivity.Processing => Transition.RevokedInBatch,
                ProcessorActivity.InRound => Transition.RevokedInRound,
                _ => Transition.RevokedIdle,
            }
        );
        _ending.Add(reader.Worker.StopAsync());
    }

    /// <summary>Completes when the workers of all revoked partitions have stopped.</summary>
    public Task EndedAsync() => Task.WhenAll(_ending);

    public PartitionState? StateOf(int partition) => _readers[partition]?.Worker.State;

    public List<int> PartitionsInRound =>
        [
            .. _readers
                .Index()
                .Where(r => r.Item?.Processor.ProcessorActivity is ProcessorActivity.InRound)
                .Select(r => r.Index),
        ];

    public bool InBatch =>
        Array.Exists(_readers, r =>
            r?.Processor.ProcessorActivity is ProcessorActivity.Processing or ProcessorActivity.InRound
        );

    void Poll()
    {
        _woken = false;
        while (_commands.TryDequeue(out var command))
            command();
        if (_isReconnected)
            foreach (var started in _readers.Where(r => r?.Worker.IsStarted == true))
                Rewind(started!);
        _isReconnected = false;
        var first = world.Scheduler.Random.Next(_readers.Length);
        for (var i = 0; i < _readers.Length; i++)
            if (_readers[(first + i) % _readers.Length] is { Unpaused: true } reader && HasMore(reader))
            {
                for (var n = world.Scheduler.Random.Next(1, 5); n > 0 && reader.Unpaused && HasMore(reader); n--)
                    Deliver(reader);
                Wake();
                return;
            }
    }

    static SimulatedLog LogOf(Reader reader, World world) => world.Broker.Logs[reader.Worker.Partition.Partition.Value];

    bool HasMore(Reader reader)
    {
        var log = LogOf(reader, world);
        return reader.Fetched.Count > 0 || reader.Position != log.End || reader.ReportedEnd != log.End;
    }

    void Deliver(Reader reader)
    {
        var log = LogOf(reader, world);
        if (reader.Fetched.Count == 0)
        {
            if (reader.Position < log.Start || reader.Position > log.End)
            {
                Halt(reader);
                return;
            }
            Fetch(reader, log);
        }
        if (reader.Fetched.TryDequeue(out var record) && reader.Worker.Queue.Add(record))
        {
            reader.Unpaused = false;
            world.Cover(Transition.QueueFull);
        }
        else if (reader.Worker.Queue.NeedsRewind)
            Rewind(reader);
    }

    void Rewind(Reader reader)
    {
        world.Cover(Transition.Rewound);
        reader.Fetched.Clear();
        (reader.Position, reader.ReportedEnd) = (reader.Worker.Queue.Rewind(), -1);
    }

    /// <summary>Prefetches a few records, or reports the end of the partition.</summary>
    void Fetch(Reader reader, SimulatedLog log)
    {
        if (reader.Position == log.End)
        {
            reader.ReportedEnd = log.End;
            reader.Fetched.Enqueue(
                new ConsumeResult<byte[], byte[]> { TopicPartitionOffset = At(reader, log.End), IsPartitionEOF = true }
            );
            return;
        }
        for (var n = world.Scheduler.Random.Next(1, 5); n > 0 && reader.Position < log.End; n--, reader.Position++)
            if (log.Entries[(int)reader.Position].Message is { } message)
                reader.Fetched.Enqueue(
                    new ConsumeResult<byte[], byte[]>
                    {
                        TopicPartitionOffset = At(reader, reader.Position),
                        Message = message,
                        LeaderEpoch = log.Entries[(int)reader.Position].LeaderEpoch,
                    }
                );
    }

    static TopicPartitionOffset At(Reader reader, long offset) => new(reader.Worker.Partition, offset);

    void TryStart(PartitionWorker worker, long offset, int attempt)
    {
        if (Current(worker) is not { } reader || worker.Attempt != attempt)
            return;
        if (world.Scheduler.Chance(world.Faults.SeekFails))
        {
            world.Cover(Transition.SeekLater);
            if (world.Scheduler.Chance(0.2))
                worker.Queue.MarkUnreadable();
            else
                world.Scheduler.Clock.After(TimeSpan.FromMilliseconds(20), () =>
                    Command(() => TryStart(worker, offset, attempt))
                );
            return;
        }
        worker.IsUnreadable = false;
        if (world.Bug != Bug.ReadsOnWithoutSeek || !reader.StartedBefore)
        {
            reader.Fetched.Clear();
            reader.Position = worker.Anchor.Offset + Skipped(reader, worker.Anchor.Offset);
        }
        reader.ReportedEnd = -1;
        reader.StartedBefore = true;
        worker.Queue.Restart(offset, worker.Anchor);
        worker.IsStarted = true;
        worker.MarkRunning();
        reader.Unpaused = true;
    }

    /// <summary>
    /// The real client has been observed to skip records when its position lookup completed after the seek.
    /// </summary>
    long Skipped(Reader reader, long offset)
    {
        var log = LogOf(reader, world);
        if (
            reader.StartedBefore
            || offset >= log.End
            || offset < log.Start
            || !world.Scheduler.Chance(world.Faults.ClientSkips)
        )
            return 0;
        world.Cover(Transition.GapOfTheClient);
        var skipped = world.Scheduler.Random.NextInt64(1, log.End - offset + 1);
        // Retention may then remove them before they are read again.
        if (!world.Faults.KafkaGoesBack && world.Scheduler.Chance(0.05))
            log.RemoveBefore(offset + skipped);
        return skipped;
    }

    void Halt(Reader reader)
    {
        world.Cover(Transition.Unreadable);
        reader.Worker.IsUnreadable = true;
        reader.Worker.Queue.MarkUnreadable();
        Pause(reader);
    }

    static void Pause(Reader reader)
    {
        reader.Worker.IsStarted = false;
        reader.Unpaused = false;
    }

    Reader? Current(PartitionWorker worker) =>
        _readers[worker.Partition.Partition.Value] is { } reader && ReferenceEquals(reader.Worker, worker)
            ? reader
            : null;
}
