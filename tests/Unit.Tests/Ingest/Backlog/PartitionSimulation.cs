using Pipeline.Ingest.Backlog;

namespace Pipeline.Unit.Tests.Ingest.Backlog;

/// <summary>
/// Simulates one partition of the embedded broker with several producers and a consumer that pauses, with their steps
/// in random order. The partition appends record batches and drops the oldest ones when it exceeds its retention size.
/// A record can be read as soon as its batch is appended.
/// </summary>
sealed class PartitionSimulation(long keptBytes, int senders, Random random, bool withHugeRecords)
{
    const int BatchBytesMax = 256 * 1024,
        BatchHeaderBytes = 61;

    readonly Sender[] _senders =
    [
        .. Enumerable.Range(0, senders).Select(_ => new Sender(new PartitionCapacity(keptBytes, isHardLimit: true))),
    ];
    readonly Queue<(long First, long Bytes)> _batches = new();
    long _bytes,
        _start,
        _end,
        _next;
    bool _isPaused,
        _isHuge;

    public int Rejected { get; private set; }

    public long Stored => _next;

    public void Step()
    {
        var sender = _senders[random.Next(senders)];
        switch (random.Next(100))
        {
            case < 60:
                Produce(sender);
                break;
            case < 75:
                Append(sender);
                break;
            case < 92:
                Report(sender);
                break;
            case < 96:
                // The offset from PostgreSQL is slightly out of date.
                sender.Capacity.Update(new OffsetRange(_start, _end), sender.KnownNext);
                sender.KnownNext = _next;
                break;
            case < 99:
                _next = _isPaused ? _next : Math.Min(_end, _next + random.Next(3_000));
                break;
            default:
                _isPaused = random.Next(4) != 0;
                _isHuge = withHugeRecords && random.Next(3) == 0;
                break;
        }
    }

    void Produce(Sender sender)
    {
        for (var i = random.Next(300); i > 0; i--)
        {
            var bytes = _isHuge ? random.Next(50_000, 900_000) : random.Next(200, 1_200);
            var reservation = sender.Capacity.TryReserve(bytes);
            Rejected += reservation == ReservationResult.Full ? 1 : 0;
            if (reservation != ReservationResult.Reserved)
                return;
            sender.Waiting.Enqueue(bytes);
        }
    }

    void Append(Sender sender)
    {
        var (first, size) = (_end, (long)BatchHeaderBytes);
        while (sender.Waiting.TryPeek(out var bytes) && (size == BatchHeaderBytes || size + bytes <= BatchBytesMax))
        {
            // Some records compress well, and others not at all.
            size += sender.Waiting.Dequeue() / random.Next(1, 3);
            sender.Appended.Enqueue((_end++, bytes));
        }
        if (_end == first)
            return;
        _batches.Enqueue((first, size));
        for (_bytes += size; _bytes > keptBytes && _batches.Count > 1; _bytes -= _batches.Dequeue().Bytes)
        {
            // The loop header drops the oldest batch.
        }
        _start = _batches.Peek().First;
        Assert.True(
            _start <= _next,
            $"{_start - _next} records were dropped unread, {_batches.Count} batches are left"
        );
    }

    static void Report(Sender sender)
    {
        while (sender.Appended.TryDequeue(out var record))
        {
            sender.Capacity.Release(record.Bytes);
            sender.Capacity.Append(record.Offset, record.Bytes);
        }
    }

    sealed class Sender(PartitionCapacity capacity)
    {
        public PartitionCapacity Capacity => capacity;
        public Queue<int> Waiting { get; } = new();
        public Queue<(long Offset, int Bytes)> Appended { get; } = new();
        public long KnownNext { get; set; }
    }
}
