namespace Pipeline.Ingest.Backlog;

enum Room
{
    Taken,

    /// <summary>
    /// Much is on its way to the broker: there is room again when it has acknowledged that, in milliseconds.
    /// </summary>
    Busy,

    /// <summary>The log holds no more that is unread.</summary>
    Full,
}

/// <summary>
/// How much more a partition's log can take before it loses what events-postgres has not stored. Own records count
/// uncompressed and with all that may surround them, so never with less than they take in the log.
/// </summary>
/// <param name="keptBytes">What the log keeps at least.</param>
/// <param name="keepsNoMore">Whether that is also the most it keeps, as the embedded broker does.</param>
sealed class PartitionRoom(long keptBytes, bool keepsNoMore)
{
    /// <summary>
    /// What a record of others counts at least, where the log does not show that its records are smaller.
    /// </summary>
    const int OthersBytesMin = 1024;

    /// <summary>
    /// A quarter stays free for what this process cannot see: records of others that are on their way, and the rest
    /// of a message set.
    /// </summary>
    readonly long _unreadMax = keptBytes / 4 * 3;

    /// <summary>
    /// What others cannot see of this process. Four of a kind fit into the quarter that stays free.
    /// </summary>
    readonly long _inFlightMax = keptBytes / 16;

    readonly Lock _sync = new();
    UnreadRecords _own = new();
    long _next,
        _end,
        _endAtLastLook,
        _inFlight;
    long _ownRecords,
        _ownBytes;

    /// <summary>
    /// What a record of the log has on average if the log is full, which is the most that it can have; as it was at
    /// the last look.
    /// </summary>
    long _averageMax = long.MaxValue;
    bool _isFull;
    bool _isClosed;

    public bool IsClosed
    {
        get
        {
            lock (_sync)
                return _isClosed;
        }
    }

    public long UnreadBytes
    {
        get
        {
            lock (_sync)
                return Unread;
        }
    }

    /// <summary>Reserves the room of a record that is about to be produced.</summary>
    public Room TryTake(int bytes)
    {
        lock (_sync)
        {
            var taken = Unread + _inFlight;
            // An empty log takes any record: one that is larger than the bound could else never be sent.
            _isClosed |= taken > 0 && taken + bytes > _unreadMax;
            if (_isClosed)
                return Room.Full;
            if (_inFlight > 0 && _inFlight + bytes > _inFlightMax)
                return Room.Busy;
            _inFlight += bytes;
            return Room.Taken;
        }
    }

    /// <summary>The record is no longer on its way, wherever it came to.</summary>
    public void GiveBack(int bytes)
    {
        lock (_sync)
            _inFlight -= bytes;
    }

    /// <summary>The record lies in this log now; so does whatever others appended before it.</summary>
    public void Append(long offset, int bytes)
    {
        lock (_sync)
        {
            _end = Math.Max(_end, offset + 1);
            _ownRecords++;
            _ownBytes += bytes;
            // It may have been stored before its report was heard.
            if (offset >= _next)
                _own.Add(offset, bytes);
        }
    }

    /// <summary>
    /// Takes in what the log holds and how far it is stored. A closed partition opens when half of the room is free
    /// again.
    /// </summary>
    /// <param name="next">The first offset that is not stored; null where nobody knows.</param>
    public void Look(HeldOffsets held, long? next)
    {
        lock (_sync)
        {
            // Kafka has lost records. They will never be stored, so they must not keep the partition closed.
            if (held.End < _endAtLastLook)
                (_end, _own) = (held.End, new UnreadRecords());
            _endAtLastLook = _end = Math.Max(_end, held.End);
            _averageMax = keptBytes / Math.Max(1, held.End - held.Start);
            // A log that keeps no more than its bound and has dropped records.
            _isFull = keepsNoMore && held.Start > 0;
            _next = Math.Max(held.Start, next ?? 0);
            _own.Pass(_next);
            _isClosed &= Unread > _unreadMax / 2;
        }
    }

    long Unread => _own.Bytes + (Math.Max(0, _end - _next - _own.Records) * OthersBytes);

    /// <summary>
    /// The size of a record that this process did not send: like its own, but no more than lets the log hold what it
    /// holds.
    /// </summary>
    long OthersBytes =>
        _isFull ? _averageMax : Math.Min(_averageMax, Math.Max(OthersBytesMin, _ownBytes / Math.Max(1, _ownRecords)));
}

/// <summary>
/// The offsets that a partition holds: from <paramref name="Start"/> up to, not including, <paramref name="End"/>.
/// </summary>
readonly record struct HeldOffsets(long Start, long End);
