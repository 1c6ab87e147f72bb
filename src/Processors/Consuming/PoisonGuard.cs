using Pipeline.Sinks.Offsets;

namespace Pipeline.Processors.Consuming;

/// <summary>
/// The mode in which a partition's next records are parsed. Each crash narrows the search for a poison record by moving
/// to a later mode.
/// </summary>
public enum Reading
{
    /// <summary>Records are parsed in normal batches.</summary>
    Together,

    /// <summary>
    /// Each batch is marked before it is parsed, which means that its offsets are committed to PostgreSQL.
    /// </summary>
    Marked,

    /// <summary>Records are marked and parsed in small parts of a batch.</summary>
    InParts,

    /// <summary>Records are marked and parsed one at a time, while the process parses nothing else.</summary>
    Alone,

    /// <summary>The record isn't parsed, because it has crashed every process that tried.</summary>
    Never,
}

/// <summary>
/// Finds a poison record, which crashes every process that parses it, without slowing down other records. After a
/// crash, only the records that the owner had marked are suspected. A suspected batch is parsed in small parts, and a
/// suspected part one record at a time. A record that then causes three more crashes is never parsed again.
/// </summary>
/// <remarks>
/// This class does no I/O. The crash count and the marks are stored in the partition's <c>offsets</c> row. See
/// docs/failure-handling.md.
/// </remarks>
sealed class PoisonGuard(int batchRecordsMax)
{
    /// <summary>The number of consecutive crashes after which an isolated record counts as a poison record.</summary>
    public const int TriesMax = 2 * CrashMarks.TriesBeforeAlone;

    /// <summary>
    /// The size of the first batch after a crash. A new process is slow during JIT compilation, and if it is killed for
    /// another reason then, few records should become suspects.
    /// </summary>
    readonly int _firstRecordsMax = (batchRecordsMax + 4) / 5;

    /// <summary>
    /// The square root of the batch size, which minimizes the number of transactions. Each part needs one, and after
    /// another crash, so does each record of the suspected part.
    /// </summary>
    readonly int _partRecordsMax = (int)Math.Ceiling(Math.Sqrt(batchRecordsMax));

    int _logId;
    int _tries;
    bool _suspectsWriting;
    int _markedLeft;
    long _markedBefore;
    long _closelyBefore;
    Reading _closely;
    long _never = -1;
    IReadOnlySet<long> _killed = new HashSet<long>();

    /// <summary>Initializes the search from the partition's stored crash count and marks.</summary>
    /// <param name="end">The partition's end offset. No earlier owner can have read past it.</param>
    /// <param name="killed">The offsets of poison records that are already known.</param>
    public void Acquired(Fence fence, long end, IReadOnlySet<long>? killed = null)
    {
        _killed = killed ?? _killed;
        var suspected = fence.Tries > 0 || fence.Trying is not null;
        // If this process reacquires the partition after making progress, the search keeps its state.
        if (!suspected && fence.LogId == _logId)
            return;
        (_logId, _tries, _suspectsWriting) = (fence.LogId, fence.Tries, fence.Tries >= CrashMarks.TriesBeforeWriting);
        // For an unmarked batch, only the maximum size is known. It is measured in records, because a batch can span
        // any number of offsets without a record.
        (_markedLeft, _markedBefore) = (suspected ? batchRecordsMax : 0, end);
        _closely =
            fence.Trying is not null || fence.Tries >= CrashMarks.TriesBeforeAlone ? Reading.Alone
            : fence.Tries >= CrashMarks.TriesBeforeParts ? Reading.InParts
            : Reading.Marked;
        _closelyBefore = suspected ? Math.Max(fence.TryingBefore, fence.Trying + 1 ?? 0) : 0;
        _never = fence.Tries >= TriesMax ? fence.Trying ?? -1 : -1;
    }

    public Reading Of(long offset) =>
        offset == _never || _killed.Contains(offset) ? Reading.Never
        : offset < _closelyBefore ? _closely
        : _markedLeft > 0 && offset < _markedBefore ? Reading.Marked
        : Reading.Together;

    /// <summary>Returns whether the search for a poison record is still active at this offset.</summary>
    public bool IsLooking(long next) => Of(next) != Reading.Together;

    /// <summary>Returns the mode for the batch's first record, and how many records to parse in that mode.</summary>
    public (Reading Reading, int Count) First(RecordBatch records)
    {
        if (records.Records.Count == 0)
            return (Reading.Together, 0);
        var reading = Of(records.Records[0].Offset);
        var max = reading switch
        {
            Reading.Never => 1,
            Reading.InParts => _partRecordsMax,
            Reading.Marked when _tries > 0 => _firstRecordsMax,
            _ => int.MaxValue,
        };
        // Suspected records always come first, so the rest of the batch is parsed normally too.
        if (reading == Reading.Together && _killed.Count == 0)
            return (reading, records.Records.Count);
        var count = 1;
        while (count < max && count < records.Records.Count && Of(records.Records[count].Offset) == reading)
            count++;
        return (reading, count);
    }

    /// <summary>
    /// The crash count to restore when a batch has been parsed and its mark is cleared. Unrelated crashes mostly happen
    /// during the write, so they shouldn't count against the records. Null if so many owners crashed without a mark
    /// that the write may be the cause. The mark then stays until the batch is stored.
    /// </summary>
    public int? TriesOnceRead => _suspectsWriting ? null : _tries;

    /// <summary>Advances the search past records whose outcomes have been stored.</summary>
    public void Passed(int records) => (_markedLeft, _tries) = (_markedLeft - Math.Min(_markedLeft, records), 0);
}
