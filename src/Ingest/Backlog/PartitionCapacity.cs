namespace Pipeline.Ingest.Backlog;

enum ReservationResult
{
    Reserved,

    /// <summary>Too many bytes are in flight. The broker usually acknowledges them within milliseconds.</summary>
    Busy,

    /// <summary>The partition's backlog has reached its limit.</summary>
    Full,
}

/// <summary>
/// Tracks how much more a partition can hold before Kafka deletes records that events-postgres has not stored. This
/// process's records are counted uncompressed and with their maximum overhead, so their size is never underestimated.
/// </summary>
/// <param name="retentionBytes">The minimum number of bytes that the partition retains.</param>
/// <param name="isHardLimit">Whether the partition never retains more than that, as on the embedded broker.</param>
sealed class PartitionCapacity(long retentionBytes, bool isHardLimit)
{
    /// <summary>
    /// The minimum size assumed for another producer's record. <see cref="_maxAverageBytes"/> overrides it if lower.
    /// </summary>
    const int MinForeignRecordBytes = 1024;

    /// <summary>
    /// A quarter of the partition stays free for bytes that this process can't see: other producers' records in flight,
    /// and the remainder of a record batch.
    /// </summary>
    readonly long _maxBacklogBytes = retentionBytes / 4 * 3;

    /// <summary>
    /// Other processes can't see this process's bytes in flight. With this limit, the bytes in flight of four processes
    /// fit into the quarter that stays free.
    /// </summary>
    readonly long _maxInFlightBytes = retentionBytes / 16;

    readonly Lock _sync = new();
    UnstoredRecordSizes _ownBacklog = new();
    long _nextOffset,
        _endOffset,
        _endAtLastUpdate,
        _inFlightBytes;
    long _ownRecords,
        _ownBytes;

    /// <summary>An upper bound on the average record size: retention size divided by record count.</summary>
    long _maxAverageBytes = long.MaxValue;
    bool _isAtHardLimit;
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

    public long BacklogBytes
    {
        get
        {
            lock (_sync)
                return EstimatedBacklogBytes;
        }
    }

    /// <summary>Reserves capacity for a record that is about to be produced.</summary>
    public ReservationResult TryReserve(int bytes)
    {
        lock (_sync)
        {
            var used = EstimatedBacklogBytes + _inFlightBytes;
            // An empty backlog accepts any record. Otherwise a record that exceeds the limit could never be sent.
            _isClosed |= used > 0 && used + bytes > _maxBacklogBytes;
            if (_isClosed)
                return ReservationResult.Full;
            if (_inFlightBytes > 0 && _inFlightBytes + bytes > _maxInFlightBytes)
                return ReservationResult.Busy;
            _inFlightBytes += bytes;
            return ReservationResult.Reserved;
        }
    }

    /// <summary>Releases the reservation of a record that is no longer in flight, delivered or not.</summary>
    public void Release(int bytes)
    {
        lock (_sync)
            _inFlightBytes -= bytes;
    }

    /// <summary>
    /// Adds an acknowledged record to the backlog. Its offset also reveals how many records other producers have
    /// appended.
    /// </summary>
    public void Append(long offset, int bytes)
    {
        lock (_sync)
        {
            _endOffset = Math.Max(_endOffset, offset + 1);
            _ownRecords++;
            _ownBytes += bytes;
            // The consumer may have stored the record before its delivery report arrived.
            if (offset >= _nextOffset)
                _ownBacklog.Add(offset, bytes);
        }
    }

    /// <summary>
    /// Updates the backlog from the latest offsets. A closed partition reopens when its backlog has dropped to half of
    /// the limit.
    /// </summary>
    /// <param name="nextOffset">The first offset that is not stored, or null if it is unknown.</param>
    public void Update(OffsetRange range, long? nextOffset)
    {
        lock (_sync)
        {
            // A lower end offset means lost records. They will never be stored, so they must not keep the partition
            // closed.
            if (range.End < _endAtLastUpdate)
                (_endOffset, _ownBacklog) = (range.End, new UnstoredRecordSizes());
            _endAtLastUpdate = _endOffset = Math.Max(_endOffset, range.End);
            _maxAverageBytes = retentionBytes / Math.Max(1, range.End - range.Start);
            // With a hard limit, a partition that has deleted records must be full.
            _isAtHardLimit = isHardLimit && range.Start > 0;
            _nextOffset = Math.Max(range.Start, nextOffset ?? 0);
            _ownBacklog.RemoveBefore(_nextOffset);
            _isClosed &= EstimatedBacklogBytes > _maxBacklogBytes / 2;
        }
    }

    long EstimatedBacklogBytes =>
        _ownBacklog.Bytes + (Math.Max(0, _endOffset - _nextOffset - _ownBacklog.Records) * ForeignRecordBytes);

    /// <summary>
    /// The estimated size of another producer's record. It is based on the average size of this process's records, and
    /// capped so that the partition's records fit into its retention size.
    /// </summary>
    long ForeignRecordBytes =>
        _isAtHardLimit
            ? _maxAverageBytes
            : Math.Min(_maxAverageBytes, Math.Max(MinForeignRecordBytes, _ownBytes / Math.Max(1, _ownRecords)));
}

/// <summary>A range of offsets in a partition. <paramref name="End"/> is exclusive.</summary>
readonly record struct OffsetRange(long Start, long End);
