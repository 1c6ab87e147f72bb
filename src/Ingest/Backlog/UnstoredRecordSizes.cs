namespace Pipeline.Ingest.Backlog;

/// <summary>
/// Tracks the sizes of this process's unstored records in one partition. Adjacent records are merged into ranges, so
/// memory use is bounded for any backlog. A range counts in full until its last record is stored.
/// </summary>
sealed class UnstoredRecordSizes
{
    const int MaxRanges = 1024;

    readonly List<RecordRange> _ranges = [];
    int _recordsPerRange = 1;

    public long Records { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>
    /// Adds an acknowledged record. Offsets can arrive slightly out of order, because a producer that is being replaced
    /// may still report deliveries.
    /// </summary>
    public void Add(long offset, int bytes)
    {
        Records++;
        Bytes += bytes;
        if (_ranges.Count > 0 && _ranges[^1] is var last && last.Records < _recordsPerRange)
            _ranges[^1] = new RecordRange(Math.Max(last.LastOffset, offset), last.Records + 1, last.Bytes + bytes);
        else
            _ranges.Add(new RecordRange(offset, 1, bytes));
        if (_ranges.Count == MaxRanges)
            MergePairs();
    }

    /// <summary>Removes the stored ranges, which are those that end before the given offset.</summary>
    public void RemoveBefore(long nextOffset)
    {
        var removed = 0;
        for (; removed < _ranges.Count && _ranges[removed].LastOffset < nextOffset; removed++)
        {
            Records -= _ranges[removed].Records;
            Bytes -= _ranges[removed].Bytes;
        }
        _ranges.RemoveRange(0, removed);
        if (_ranges.Count == 0)
            _recordsPerRange = 1;
    }

    void MergePairs()
    {
        for (var i = 0; i < MaxRanges / 2; i++)
        {
            var (first, second) = (_ranges[2 * i], _ranges[(2 * i) + 1]);
            _ranges[i] = new RecordRange(
                Math.Max(first.LastOffset, second.LastOffset),
                first.Records + second.Records,
                first.Bytes + second.Bytes
            );
        }
        _ranges.RemoveRange(MaxRanges / 2, MaxRanges / 2);
        _recordsPerRange *= 2;
    }

    readonly record struct RecordRange(long LastOffset, int Records, long Bytes);
}
