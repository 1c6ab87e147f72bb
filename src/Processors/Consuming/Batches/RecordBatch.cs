using Confluent.Kafka;

namespace Pipeline.Processors.Consuming.Batches;

/// <summary>A range of a partition's offsets, with its records in offset order.</summary>
/// <param name="From">The first offset of the range, which is where the previous batch ended.</param>
/// <param name="Next">The exclusive end of the range. The last offsets before it may have no record.</param>
sealed record RecordBatch(IReadOnlyList<ConsumeResult<byte[], byte[]>> Records, long From, long Next)
{
    /// <summary>Whether some offsets have no record, because of transaction markers or deleted records.</summary>
    public bool HasGaps => Next - From != Records.Count;

    /// <summary>Whether the gaps are known to be real, so that they needn't be confirmed by a second read.</summary>
    public bool IsComplete { get; init; }

    /// <summary>Returns a record without copying it. Indexing <see cref="Records"/> copies a queued record.</summary>
    internal QueuedRecord GetInPlace(int index) =>
        Records is QueuedRecord.Reader queued ? queued.GetInPlace(index) : new QueuedRecord(Records[index]);

    /// <summary>Splits the batch right after its first <paramref name="count"/> records.</summary>
    public (RecordBatch First, RecordBatch Others) Split(int count)
    {
        if (count >= Records.Count)
            return (this, new RecordBatch([], Next, Next) { IsComplete = IsComplete });
        // Both parts share one array. Otherwise, splitting off one record at a time would copy the rest each time.
        var records = Records as ArraySegment<ConsumeResult<byte[], byte[]>>? ?? new([.. Records]);
        var next = records[count - 1].Offset.Value + 1;
        return (
            new RecordBatch(records[..count], From, next) { IsComplete = IsComplete },
            new RecordBatch(records[count..], next, Next) { IsComplete = IsComplete }
        );
    }
}
