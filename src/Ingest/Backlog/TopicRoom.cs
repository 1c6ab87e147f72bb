namespace Pipeline.Ingest.Backlog;

/// <summary>
/// Tracks the free capacity of each partition of a topic with a size limit. An instance applies to one topic id.
/// </summary>
/// <param name="keepsNoMore">See <see cref="PartitionRoom"/>.</param>
sealed class TopicRoom(string topicId, int partitions, long keptBytes, bool keepsNoMore, TimeProvider clock)
{
    /// <summary>
    /// Covers a whole record batch header (61 bytes), the record's own fields and the names of its headers.
    /// </summary>
    const int RecordOverheadBytes = 192;

    /// <summary>The delay is short because the broker usually acknowledges records within milliseconds.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    readonly PartitionRoom[] _partitions =
    [
        .. Enumerable.Range(0, partitions).Select(_ => new PartitionRoom(keptBytes, keepsNoMore)),
    ];
    volatile bool _isFull;

    public string TopicId => topicId;

    public long KeptBytes => keptBytes;

    public int Partitions => partitions;

    /// <summary>Whether every partition was closed at the last update.</summary>
    public bool IsFull => _isFull;

    public int ClosedPartitions => _partitions.Count(p => p.IsClosed);

    /// <summary>The largest backlog of any partition.</summary>
    public long UnreadBytes => _partitions.Max(p => p.UnreadBytes);

    /// <summary>Reserves capacity for a record. Waits while its partition has too many bytes in flight.</summary>
    /// <param name="valueBytes">The size of the record's value and header values.</param>
    /// <param name="partition">The target partition, or null to choose it by key.</param>
    public ValueTask<RoomTicket> TakeAsync(
        ReadOnlySpan<byte> key,
        int valueBytes,
        TimeSpan within,
        CancellationToken stop = default,
        int? partition = null
    )
    {
        var ticket = new RoomTicket(
            partition < partitions ? partition.Value : KeyPartition.Of(key, partitions),
            key.Length + valueBytes + RecordOverheadBytes
        );
        var room = _partitions[ticket.Partition].TryTake(ticket.Bytes);
        return room == Room.Busy ? WaitAsync(ticket, within, stop) : new(room == Room.Taken ? ticket : RoomTicket.None);
    }

    /// <summary>Releases a reservation and, if the record was delivered, adds it to the backlog.</summary>
    /// <param name="partition">
    /// The record's actual partition. It can differ from the reserved one after partitions were added to the topic.
    /// </param>
    /// <param name="offset">The record's offset. Negative if its delivery is not confirmed.</param>
    public void Settle(RoomTicket ticket, int partition, long offset)
    {
        _partitions[ticket.Partition].GiveBack(ticket.Bytes);
        if (offset >= 0 && partition < partitions)
            _partitions[partition].Append(offset, ticket.Bytes);
    }

    /// <param name="held">The offset range of each partition. A missing partition keeps its state.</param>
    /// <param name="next">The first unstored offset of each partition that events-postgres has started.</param>
    public void Look(IReadOnlyDictionary<int, HeldOffsets> held, IReadOnlyDictionary<int, long> next)
    {
        foreach (var (partition, offsets) in held)
            _partitions[partition].Look(offsets, next.TryGetValue(partition, out var stored) ? stored : null);
        _isFull = _partitions.All(p => p.IsClosed);
    }

    async ValueTask<RoomTicket> WaitAsync(RoomTicket ticket, TimeSpan within, CancellationToken stop)
    {
        var started = clock.GetTimestamp();
        while (true)
        {
            await Task.Delay(Pause, clock, stop);
            switch (_partitions[ticket.Partition].TryTake(ticket.Bytes))
            {
                case Room.Taken:
                    return ticket;
                case Room.Full:
                    return RoomTicket.None;
            }
            if (clock.GetElapsedTime(started) > within)
                return RoomTicket.Late;
        }
    }
}

/// <summary>The bytes that are reserved in a partition for one record.</summary>
readonly record struct RoomTicket(int Partition, int Bytes)
{
    public static readonly RoomTicket None = default;

    /// <summary>Nothing was reserved, because the broker didn't acknowledge earlier records in time.</summary>
    public static readonly RoomTicket Late = new(-1, 0);

    public bool IsTaken => Bytes > 0;
}
