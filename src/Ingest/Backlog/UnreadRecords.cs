namespace Pipeline.Ingest.Backlog;

/// <summary>
/// Tracks the sizes of this process's unstored records in one partition. Adjacent records are merged into ranges, so
/// memory use is bounded for any backlog. A range counts in full until its last record is stored.
/// </summary>
sealed class UnreadRecords
{
    const int StretchesMax = 1024;

    readonly List<Stretch> _stretches = [];
    int _recordsInStretch = 1;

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
        if (_stretches.Count > 0 && _stretches[^1] is var last && last.Records < _recordsInStretch)
            _stretches[^1] = new Stretch(Math.Max(last.Last, offset), last.Records + 1, last.Bytes + bytes);
        else
            _stretches.Add(new Stretch(offset, 1, bytes));
        if (_stretches.Count == StretchesMax)
            Halve();
    }

    /// <summary>Removes the ranges that end before the given offset, because they are stored.</summary>
    public void Pass(long next)
    {
        var passed = 0;
        for (; passed < _stretches.Count && _stretches[passed].Last < next; passed++)
        {
            Records -= _stretches[passed].Records;
            Bytes -= _stretches[passed].Bytes;
        }
        _stretches.RemoveRange(0, passed);
        if (_stretches.Count == 0)
            _recordsInStretch = 1;
    }

    void Halve()
    {
        for (var i = 0; i < StretchesMax / 2; i++)
        {
            var (one, other) = (_stretches[2 * i], _stretches[(2 * i) + 1]);
            _stretches[i] = new Stretch(
                Math.Max(one.Last, other.Last),
                one.Records + other.Records,
                one.Bytes + other.Bytes
            );
        }
        _stretches.RemoveRange(StretchesMax / 2, StretchesMax / 2);
        _recordsInStretch *= 2;
    }

    readonly record struct Stretch(long Last, int Records, long Bytes);
}
