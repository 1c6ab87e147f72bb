using Confluent.Kafka;

namespace Pipeline.Processors.Verification;

/// <summary>The last record before a consumer's position.</summary>
/// <param name="Checksum">Null if there is no record from <paramref name="Offset"/> up to the position.</param>
readonly record struct Anchor(long Offset, int? Checksum);

/// <summary>
/// Thrown if Kafka returns different records for offsets that were already read. The partition is then reacquired.
/// </summary>
sealed class RecordsChangedException(long offset)
    : Exception($"The records at offset {offset} differ from those read before. Checking whether Kafka has lost any.");

/// <summary>
/// Checks that fetched records are a continuation of those already read. If a partition loses records and then grows
/// past the consumer's position, Kafka reports no error. The consumer therefore rereads its <see cref="Anchor"/> when
/// it starts, and whenever the next records may come from another copy of the partition.
/// </summary>
sealed class OverlapCheck(Anchor anchor)
{
    int? _leaderEpoch;
    bool _awaitsAnchor = anchor.Checksum is not null;

    public Anchor Anchor { get; private set; } = anchor;

    /// <summary>Whether the client must seek to the anchor before more records are accepted.</summary>
    public bool NeedsRewind { get; private set; }

    public bool HasFailed { get; private set; }

    /// <returns>The offset to seek to.</returns>
    public long Rewind()
    {
        (NeedsRewind, _awaitsAnchor) = (false, Anchor.Checksum is not null);
        return Anchor.Offset;
    }

    /// <summary>Returns whether a record or EOF event continues from <paramref name="position"/>.</summary>
    public bool TryAccept(ConsumeResult<byte[], byte[]> record, long position)
    {
        var offset = record.Offset.Value;
        if (HasFailed || NeedsRewind)
            return false;
        if (_awaitsAnchor)
        {
            _awaitsAnchor = false;
            _leaderEpoch ??= record.LeaderEpoch;
            HasFailed = record.IsPartitionEOF || Anchor != new Anchor(offset, RecordChecksum.Compute(record.Message));
            return false;
        }
        if (offset < position)
        {
            HasFailed = offset > Anchor.Offset || (offset == Anchor.Offset && Anchor.Checksum is null);
            return false;
        }
        if (record.IsPartitionEOF)
            return true;
        // Check the epoch, because a leader change doesn't always open a new connection.
        NeedsRewind = _leaderEpoch is not null && _leaderEpoch != record.LeaderEpoch;
        _leaderEpoch = record.LeaderEpoch;
        return !NeedsRewind;
    }

    /// <summary>Makes an accepted record the anchor.</summary>
    public void Advance(long offset, int checksum) => Anchor = new Anchor(offset, checksum);
}
