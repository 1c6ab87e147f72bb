using Confluent.Kafka;

namespace Pipeline.Processors.Consuming;

/// <summary>A partition's records in offset order, and where the log went on.</summary>
/// <param name="From">First offset of the stretch: where the last batch ended.</param>
/// <param name="Next">
/// One past the last offset of the stretch, which may lie beyond the last record where offsets hold none.
/// </param>
public sealed record RecordBatch(IReadOnlyList<ConsumeResult<byte[], byte[]>> Records, long From, long Next)
{
    /// <summary>
    /// Whether offsets of the stretch hold no record: markers of transactions, or records that are gone.
    /// </summary>
    public bool HasGaps => Next - From != Records.Count;

    /// <summary>Whether offsets without a record are known to have none: nobody has to look again.</summary>
    public bool IsComplete { get; init; }

    /// <summary>One of the records, without the copy that <see cref="Records"/> makes of a queued one.</summary>
    internal QueuedRecord InPlace(int index) =>
        Records is QueuedRecord.Reader queued ? queued.InPlace(index) : new QueuedRecord(Records[index]);

    /// <summary>The first records with the offsets before each of them, and what comes behind them.</summary>
    public (RecordBatch First, RecordBatch Others) Split(int count)
    {
        if (count >= Records.Count)
            return (this, new RecordBatch([], Next, Next) { IsComplete = IsComplete });
        // A view of the same records: a stretch that is read one by one would be copied for each of them.
        var records = Records as ArraySegment<ConsumeResult<byte[], byte[]>>? ?? new([.. Records]);
        var next = records[count - 1].Offset.Value + 1;
        return (
            new RecordBatch(records[..count], From, next) { IsComplete = IsComplete },
            new RecordBatch(records[count..], next, Next) { IsComplete = IsComplete }
        );
    }
}
