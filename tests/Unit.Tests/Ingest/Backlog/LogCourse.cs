using Pipeline.Ingest.Backlog;

namespace Pipeline.Unit.Tests.Ingest.Backlog;

/// <summary>
/// One partition of the embedded broker with several senders and a reader that pauses, in any order of events. It
/// appends sets of records
/// and drops the oldest ones when there is more than it keeps; a record is read from its set on.
/// </summary>
sealed class LogCourse(long keptBytes, int senders, Random random, bool withHugeOnes)
{
    const int SetBytesMax = 256 * 1024,
        SetHeadBytes = 61;

    readonly Sender[] _senders =
    [
        .. Enumerable.Range(0, senders).Select(_ => new Sender(new PartitionCapacity(keptBytes, isHardLimit: true))),
    ];
    readonly Queue<(long First, long Bytes)> _sets = new();
    long _bytes,
        _start,
        _end,
        _next;
    bool _isPaused,
        _isHuge;

    public int Refused { get; private set; }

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
                // PostgreSQL's place is the one of a moment ago.
                sender.Room.Update(new OffsetRange(_start, _end), sender.KnownNext);
                sender.KnownNext = _next;
                break;
            case < 99:
                _next = _isPaused ? _next : Math.Min(_end, _next + random.Next(3_000));
                break;
            default:
                _isPaused = random.Next(4) != 0;
                _isHuge = withHugeOnes && random.Next(3) == 0;
                break;
        }
    }

    void Produce(Sender sender)
    {
        for (var i = random.Next(300); i > 0; i--)
        {
            var bytes = _isHuge ? random.Next(50_000, 900_000) : random.Next(200, 1_200);
            var room = sender.Room.TryReserve(bytes);
            Refused += room == ReservationResult.Full ? 1 : 0;
            if (room != ReservationResult.Reserved)
                return;
            sender.Waiting.Enqueue(bytes);
        }
    }

    void Append(Sender sender)
    {
        var (first, size) = (_end, (long)SetHeadBytes);
        while (sender.Waiting.TryPeek(out var bytes) && (size == SetHeadBytes || size + bytes <= SetBytesMax))
        {
            // Some compress well, some not at all.
            size += sender.Waiting.Dequeue() / random.Next(1, 3);
            sender.Appended.Enqueue((_end++, bytes));
        }
        if (_end == first)
            return;
        _sets.Enqueue((first, size));
        for (_bytes += size; _bytes > keptBytes && _sets.Count > 1; _bytes -= _sets.Dequeue().Bytes)
        {
            // The oldest goes.
        }
        _start = _sets.Peek().First;
        Assert.True(_start <= _next, $"{_start - _next} records were dropped unread, {_sets.Count} sets are left");
    }

    static void Report(Sender sender)
    {
        while (sender.Appended.TryDequeue(out var record))
        {
            sender.Room.Release(record.Bytes);
            sender.Room.Append(record.Offset, record.Bytes);
        }
    }

    sealed class Sender(PartitionCapacity room)
    {
        public PartitionCapacity Room => room;
        public Queue<int> Waiting { get; } = new();
        public Queue<(long Offset, int Bytes)> Appended { get; } = new();
        public long KnownNext { get; set; }
    }
}
