namespace Pipeline.Ingest.Backlog;

enum Room
{
    Taken,

    /// <summary>Too many bytes are in flight. The broker usually acknowledges them within milliseconds.</summary>
    Busy,

    /// <summary>The partition's backlog has reached its limit.</summary>
    Full,
}

/// <summary>
/// Tracks how much more a partition can hold before Kafka deletes records that events-postgres has not stored. This
/// process's records are counted uncompressed and with their maximum overhead, so their size is never underestimated.
/// </summary>
/// <param name="keptBytes">The minimum number of bytes that the partition retains.</param>
/// <param name="keepsNoMore">Whether that is also the maximum, as on the embedded broker.</param>
sealed class PartitionRoom(long keptBytes, bool keepsNoMore)
{
    /// <summary>
    /// The minimum size assumed for another producer's record, unless the partition's record count shows that its
    /// records are smaller.
    /// </summary>
    const int OthersBytesMin = 1024;

    /// <summary>
    /// A quarter of the partition stays free for bytes that this process can't see: other producers' records in flight,
    /// and the remainder of a record batch.
    /// </summary>
    readonly long _unreadMax = keptBytes / 4 * 3;

    /// <summary>
    /// Other processes can't see this process's bytes in flight. With this limit, the free quarter is enough for four
    /// processes.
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
    /// The retention size divided by the number of records at the last update. It is used as the upper bound of the
    /// average record size.
    /// </summary>
    long _averageMax = long.MaxValue;
    bool _isFull;
    bool _isClosed;

    /// <summary>Whether new records are rejected until the backlog has shrunk.</summary>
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

    /// <summary>Reserves capacity for a record that is about to be produced.</summary>
    public Room TryTake(int bytes)
    {
        lock (_sync)
        {
            var taken = Unread + _inFlight;
            // An empty backlog accepts any record. Otherwise a record that exceeds the limit could never be sent.
            _isClosed |= taken > 0 && taken + bytes > _unreadMax;
            if (_isClosed)
                return Room.Full;
            if (_inFlight > 0 && _inFlight + bytes > _inFlightMax)
                return Room.Busy;
            _inFlight += bytes;
            return Room.Taken;
        }
    }

    /// <summary>Releases the reservation of a record that is no longer in flight, delivered or not.</summary>
    public void GiveBack(int bytes)
    {
        lock (_sync)
            _inFlight -= bytes;
    }

    /// <summary>
    /// Adds an acknowledged record to the backlog. Its offset also reveals how many records other producers have
    /// appended.
    /// </summary>
    public void Append(long offset, int bytes)
    {
        lock (_sync)
        {
            _end = Math.Max(_end, offset + 1);
            _ownRecords++;
            _ownBytes += bytes;
            // The consumer may have stored the record before its delivery report arrived.
            if (offset >= _next)
                _own.Add(offset, bytes);
        }
    }

    /// <summary>
    /// Updates the backlog from the latest offsets. A closed partition reopens when its backlog has dropped to half of
    /// the limit.
    /// </summary>
    /// <param name="next">The first offset that is not stored, or null if it is unknown.</param>
    public void Look(HeldOffsets held, long? next)
    {
        lock (_sync)
        {
            // Kafka has lost records. They will never be stored, so they must not keep the partition closed.
            if (held.End < _endAtLastLook)
                (_end, _own) = (held.End, new UnreadRecords());
            _endAtLastLook = _end = Math.Max(_end, held.End);
            _averageMax = keptBytes / Math.Max(1, held.End - held.Start);
            // With a hard limit, a partition that has deleted records must be full.
            _isFull = keepsNoMore && held.Start > 0;
            _next = Math.Max(held.Start, next ?? 0);
            _own.Pass(_next);
            _isClosed &= Unread > _unreadMax / 2;
        }
    }

    long Unread => _own.Bytes + (Math.Max(0, _end - _next - _own.Records) * OthersBytes);

    /// <summary>
    /// The estimated size of another producer's record. It is based on the average size of this process's records, and
    /// capped so that the partition's records fit into its retention size.
    /// </summary>
    long OthersBytes =>
        _isFull ? _averageMax : Math.Min(_averageMax, Math.Max(OthersBytesMin, _ownBytes / Math.Max(1, _ownRecords)));
}

/// <summary>
/// The offsets that a partition holds: from <paramref name="Start"/> up to, not including, <paramref name="End"/>.
/// </summary>
readonly record struct HeldOffsets(long Start, long End);
