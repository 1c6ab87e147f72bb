using Pipeline.Processors.Consuming.Batches;

namespace Pipeline.Processors.Consuming.Failures;

/// <summary>
/// The mode in which a partition's next records are parsed. Repeated crashes narrow the search for a poison record by
/// moving to later modes.
/// </summary>
enum ParseMode
{
    /// <summary>Records are parsed in normal batches.</summary>
    Together,

    /// <summary>Each batch is marked before it is parsed, by saving its offset range in PostgreSQL.</summary>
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
/// src/Processors/README.md.
/// <para>
/// A mark covers the offsets from <c>next_offset</c> to <c>trying_before</c>, or the single record in <c>trying</c>,
/// and ends when <c>next_offset</c> has passed it. The mark, not the number of records, decides how records are read.
/// Each crash advances one step, so the search always ends. Records that arrive after the partition was acquired aren't
/// suspected.
/// </para>
/// <para>
/// An owner that didn't release its row is assumed to have crashed. The crash counts only if there was something to
/// read and the owner set the mark itself (<c>trying_epoch</c>). While <c>tries</c> is 0, owners set no marks, so the
/// second condition does not apply. Progress resets <c>tries</c> to 0, and so does a graceful release, which also
/// removes the marks.
/// </para>
/// </remarks>
sealed class PoisonGuard(int maxBatchRecords)
{
    /// <summary>The number of consecutive crashes after which an isolated record counts as a poison record.</summary>
    public const int MaxCrashes = 2 * CrashMarks.CrashesBeforeIsolation;

    /// <summary>
    /// The size of the first batch after a crash. It is small, so that few records become suspects if the new process
    /// is killed for an unrelated reason while JIT compilation slows it down.
    /// </summary>
    readonly int _maxFirstBatchRecords = (maxBatchRecords + 4) / 5;

    /// <summary>
    /// The square root of the batch size, which minimizes the number of transactions. The search needs one transaction
    /// per part, and then one per record of the suspected part.
    /// </summary>
    readonly int _maxPartRecords = (int)Math.Ceiling(Math.Sqrt(maxBatchRecords));

    int _logId;
    int _crashes;
    bool _isWriteSuspected;
    int _recordsLeftToMark;
    long _markingEnd;
    long _suspectedEnd;
    ParseMode _suspectedMode;
    long _foundPoisonOffset = -1;
    IReadOnlySet<long> _knownPoisonOffsets = new HashSet<long>();

    /// <summary>Initializes the search from the partition's stored crash count and marks.</summary>
    /// <param name="end">The partition's end offset. No earlier owner can have read past it.</param>
    /// <param name="knownPoisonOffsets">The offsets of poison records that are already known.</param>
    public void OnAcquired(Fence fence, long end, IReadOnlySet<long>? knownPoisonOffsets = null)
    {
        _knownPoisonOffsets = knownPoisonOffsets ?? _knownPoisonOffsets;
        var isSuspected = fence.CrashCount > 0 || fence.MarkedOffset is not null;
        // If this process reacquires the partition after making progress, the search keeps its state.
        if (!isSuspected && fence.LogId == _logId)
            return;
        (_logId, _crashes, _isWriteSuspected) = (
            fence.LogId,
            fence.CrashCount,
            fence.CrashCount >= CrashMarks.CrashesBeforeSuspectingWrites
        );
        // The crashed batch may have been unmarked, so mark a full batch of records. Count records and not offsets,
        // because any number of offsets can be empty.
        (_recordsLeftToMark, _markingEnd) = (isSuspected ? maxBatchRecords : 0, end);
        _suspectedMode =
            fence.MarkedOffset is not null || fence.CrashCount >= CrashMarks.CrashesBeforeIsolation ? ParseMode.Alone
            : fence.CrashCount >= CrashMarks.CrashesBeforeSplitting ? ParseMode.InParts
            : ParseMode.Marked;
        _suspectedEnd = isSuspected ? Math.Max(fence.MarkedRangeEnd, fence.MarkedOffset + 1 ?? 0) : 0;
        _foundPoisonOffset = fence.CrashCount >= MaxCrashes ? fence.MarkedOffset ?? -1 : -1;
    }

    public ParseMode GetMode(long offset) =>
        offset == _foundPoisonOffset || _knownPoisonOffsets.Contains(offset) ? ParseMode.Never
        : offset < _suspectedEnd ? _suspectedMode
        : _recordsLeftToMark > 0 && offset < _markingEnd ? ParseMode.Marked
        : ParseMode.Together;

    /// <summary>Returns whether the search for a poison record is still active at this offset.</summary>
    public bool IsSearching(long offset) => GetMode(offset) != ParseMode.Together;

    /// <summary>Returns the mode for the batch's first record, and how many records to parse in that mode.</summary>
    public (ParseMode Reading, int Count) PlanNextPart(RecordBatch batch)
    {
        if (batch.Records.Count == 0)
            return (ParseMode.Together, 0);
        var mode = GetMode(batch.Records[0].Offset);
        var maxCount = mode switch
        {
            ParseMode.Never => 1,
            ParseMode.InParts => _maxPartRecords,
            ParseMode.Marked when _crashes > 0 => _maxFirstBatchRecords,
            _ => int.MaxValue,
        };
        // Suspected records always come first, so the rest of the batch is parsed normally too.
        if (mode == ParseMode.Together && _knownPoisonOffsets.Count == 0)
            return (mode, batch.Records.Count);
        var count = 1;
        while (count < maxCount && count < batch.Records.Count && GetMode(batch.Records[count].Offset) == mode)
            count++;
        return (mode, count);
    }

    /// <summary>
    /// The crash count to restore when a parsed batch's mark is cleared, so that unrelated crashes, which mostly happen
    /// during the write, don't count against its records. Null if repeated crashes without a mark suggest that the
    /// write itself is the cause. The mark then stays until the batch is stored.
    /// </summary>
    public int? CrashCountAfterParsing => _isWriteSuspected ? null : _crashes;

    /// <summary>Advances the search past records whose outcomes have been stored.</summary>
    public void Advance(int records) =>
        (_recordsLeftToMark, _crashes) = (_recordsLeftToMark - Math.Min(_recordsLeftToMark, records), 0);
}
