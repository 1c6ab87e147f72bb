namespace Pipeline.Sinks.Offsets;

/// <summary>The result of comparing a record with an earlier read of the same offset.</summary>
enum RecordMatch
{
    Unknown,
    Same,
    Different,

    /// <summary>
    /// The earlier read found no record at this offset. This counts as a difference only if no later record matches,
    /// because each replica of a partition is compacted independently.
    /// </summary>
    InGap,
}

/// <summary>The checksums of all records in [From, Next). An offset that isn't listed has no record.</summary>
/// <param name="Offsets">Ascending, one for each checksum.</param>
sealed record ChecksumRange(long From, long Next, long[] Offsets, int[] Checksums)
{
    public bool Covers(long offset) => offset >= From && offset < Next;

    /// <summary>Compares a record at an offset in this range.</summary>
    public RecordMatch Compare(long offset, int checksum) =>
        Array.BinarySearch(Offsets, offset) is not (>= 0 and var index) ? RecordMatch.InGap
        : Checksums[index] == checksum ? RecordMatch.Same
        : RecordMatch.Different;

    /// <summary>Returns the records of a later read that fall within this range but don't match it.</summary>
    public IEnumerable<(long Offset, RecordMatch Match)> FindMismatches(ChecksumRange later)
    {
        for (var (i, end) = (later.IndexOf(From), later.IndexOf(Next)); i < end; i++)
            if (Compare(later.Offsets[i], later.Checksums[i]) is not RecordMatch.Same and var match)
                yield return (later.Offsets[i], match);
    }

    public ChecksumRange StartingAt(long from) =>
        from <= From ? this : new(from, Next, Offsets[IndexOf(from)..], Checksums[IndexOf(from)..]);

    public ChecksumRange Before(long next) =>
        new(From, Math.Min(Next, next), Offsets[..IndexOf(next)], Checksums[..IndexOf(next)]);

    /// <summary>Returns the index of the first record at or after the offset.</summary>
    int IndexOf(long offset) => Array.BinarySearch(Offsets, offset) is var index && index >= 0 ? index : ~index;
}
