using Pipeline.Sinks.Offsets;

namespace Pipeline.Processors.Consuming;

/// <summary>
/// How the next records of a log are to be read: the more closely, the more owners vanished while they read them.
/// </summary>
public enum Reading
{
    /// <summary>In batches, as always.</summary>
    Together,

    /// <summary>In batches, after it was committed which records they hold.</summary>
    Marked,

    /// <summary>Likewise, a few at a time.</summary>
    InParts,

    /// <summary>One by one, after it was committed which one it is, with nobody else at work in the process.</summary>
    Alone,

    /// <summary>Not at all: it ended every process that read it.</summary>
    Never,
}

/// <summary>
/// Finds the record that kills whatever process reads it, and slows down no others. An owner that vanishes casts
/// suspicion only on the records that it had marked: a batch of them is read in small parts next time, a part record by
/// record, and a record that three more owners did not survive is not read again. Pure; the counts and the marks are
/// the log's row.
/// </summary>
sealed class PoisonGuard(int batchRecordsMax)
{
    /// <summary>
    /// Owners that vanished, one after the other, before a record that was read alone is held to be the cause.
    /// </summary>
    public const int TriesMax = 2 * CrashMarks.TriesBeforeAlone;

    /// <summary>
    /// Of the first batch after a death. A process reads slowly at first, while its code is compiled, and if it is
    /// killed then for other reasons, it is to have little in hand.
    /// </summary>
    readonly int _firstRecordsMax = (batchRecordsMax + 4) / 5;

    /// <summary>
    /// So that a batch has as many parts as a part has records: each part costs a transaction, and after one more death
    /// each of its records.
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

    /// <summary>
    /// Takes in where the log stands, how its last owners ended, and where the log ends: no batch that they read went
    /// beyond.
    /// </summary>
    /// <param name="killed">Records that are known from elsewhere to end processes.</param>
    public void Acquired(Fence fence, long end, IReadOnlySet<long>? killed = null)
    {
        _killed = killed ?? _killed;
        var suspected = fence.Tries > 0 || fence.Trying is not null;
        // Acquired again by the same process after some progress, it goes on where it was.
        if (!suspected && fence.LogId == _logId)
            return;
        (_logId, _tries, _suspectsWriting) = (fence.LogId, fence.Tries, fence.Tries >= CrashMarks.TriesBeforeWriting);
        // Of the batch that an owner read without a mark only its length is known. Counted in records: it reaches over
        // any number of offsets that hold none.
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

    /// <summary>Whether records from this offset on are marked before they are read.</summary>
    public bool IsLooking(long next) => Of(next) != Reading.Together;

    /// <summary>How the first of these records is to be read, and how many with it.</summary>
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
        // Whatever is looked at comes first: behind it all are read together.
        if (reading == Reading.Together && _killed.Count == 0)
            return (reading, records.Records.Count);
        var count = 1;
        while (count < max && count < records.Records.Count && Of(records.Records[count].Offset) == reading)
            count++;
        return (reading, count);
    }

    /// <summary>
    /// The count that a batch's mark gives way to once the batch is read: whoever kills processes for other reasons
    /// mostly meets them while they write. Null where so many owners vanished with nothing marked that writing may be
    /// what ends them; then the mark stands until the batch is stored.
    /// </summary>
    public int? TriesOnceRead => _suspectsWriting ? null : _tries;

    /// <summary>So many more records have their outcome.</summary>
    public void Passed(int records) => (_markedLeft, _tries) = (_markedLeft - Math.Min(_markedLeft, records), 0);
}
