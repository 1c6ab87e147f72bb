namespace Pipeline.Ingest.Backlog;

/// <summary>Tracks the free capacity of each partition of a size-limited topic, for one topic id.</summary>
/// <param name="isHardLimit">See <see cref="PartitionCapacity"/>.</param>
sealed class TopicCapacity(string topicId, int partitions, long retentionBytes, bool isHardLimit, TimeProvider clock)
{
    /// <summary>
    /// Covers a record batch header (61 bytes), the record's own fields and its header names. It assumes the worst case
    /// of one record per batch.
    /// </summary>
    const int RecordOverheadBytes = 192;

    /// <summary>The delay is short because the broker usually acknowledges records within milliseconds.</summary>
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(5);

    readonly PartitionCapacity[] _partitions =
    [
        .. Enumerable.Range(0, partitions).Select(_ => new PartitionCapacity(retentionBytes, isHardLimit)),
    ];
    volatile bool _isFull;

    public string TopicId => topicId;

    public long RetentionBytes => retentionBytes;

    public int Partitions => partitions;

    /// <summary>Whether every partition was closed at the last update.</summary>
    public bool IsFull => _isFull;

    public int ClosedPartitions => _partitions.Count(p => p.IsClosed);

    /// <summary>The largest backlog of any partition.</summary>
    public long BacklogBytes => _partitions.Max(p => p.BacklogBytes);

    /// <summary>Reserves capacity for a record. Waits while its partition has too many bytes in flight.</summary>
    /// <param name="valueBytes">The size of the record's value and header values.</param>
    /// <param name="partition">The target partition, or null to choose it by key.</param>
    public ValueTask<CapacityReservation> ReserveAsync(
        ReadOnlySpan<byte> key,
        int valueBytes,
        TimeSpan timeout,
        CancellationToken cancellationToken = default,
        int? partition = null
    )
    {
        var reservation = new CapacityReservation(
            partition < partitions ? partition.Value : KeyPartitioner.GetPartition(key, partitions),
            key.Length + valueBytes + RecordOverheadBytes
        );
        var result = _partitions[reservation.Partition].TryReserve(reservation.Bytes);
        return result == ReservationResult.Busy
            ? WaitAsync(reservation, timeout, cancellationToken)
            : new(result == ReservationResult.Reserved ? reservation : CapacityReservation.None);
    }

    /// <summary>Releases a reservation and, if the record was delivered, adds it to the backlog.</summary>
    /// <param name="partition">
    /// The record's actual partition. It can differ from the reserved one after partitions were added to the topic.
    /// </param>
    /// <param name="offset">The record's offset. Negative if its delivery is not confirmed.</param>
    public void Complete(CapacityReservation reservation, int partition, long offset)
    {
        _partitions[reservation.Partition].Release(reservation.Bytes);
        if (offset >= 0 && partition < partitions)
            _partitions[partition].Append(offset, reservation.Bytes);
    }

    /// <param name="ranges">The offset range of each partition. A missing partition keeps its state.</param>
    /// <param name="nextOffsets">The first unstored offset of each partition that events-postgres has started.</param>
    public void Update(IReadOnlyDictionary<int, OffsetRange> ranges, IReadOnlyDictionary<int, long> nextOffsets)
    {
        foreach (var (partition, offsets) in ranges)
            _partitions[partition].Update(offsets, nextOffsets.TryGetValue(partition, out var stored) ? stored : null);
        _isFull = _partitions.All(p => p.IsClosed);
    }

    async ValueTask<CapacityReservation> WaitAsync(
        CapacityReservation reservation,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        var started = clock.GetTimestamp();
        while (true)
        {
            await Task.Delay(RetryDelay, clock, cancellationToken);
            switch (_partitions[reservation.Partition].TryReserve(reservation.Bytes))
            {
                case ReservationResult.Reserved:
                    return reservation;
                case ReservationResult.Full:
                    return CapacityReservation.None;
            }
            if (clock.GetElapsedTime(started) > timeout)
                return CapacityReservation.TimedOut;
        }
    }
}

/// <summary>The bytes that are reserved in a partition for one record.</summary>
readonly record struct CapacityReservation(int Partition, int Bytes)
{
    public static readonly CapacityReservation None = default;

    /// <summary>Nothing was reserved, because the broker didn't acknowledge earlier records in time.</summary>
    public static readonly CapacityReservation TimedOut = new(-1, 0);

    public bool IsGranted => Bytes > 0;
}
