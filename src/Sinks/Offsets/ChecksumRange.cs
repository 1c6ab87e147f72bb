namespace Pipeline.Sinks.Offsets;

/// <summary>The checksums of all records from one offset up to another. Other offsets in it have no record.</summary>
/// <param name="Offsets">Ascending, one for each checksum.</param>
sealed record ChecksumRange(long From, long Next, long[] Offsets, int[] Checksums)
{
    public bool Covers(long offset) => offset >= From && offset < Next;

    public bool Contains(long offset, int checksum) =>
        Array.BinarySearch(Offsets, offset) is >= 0 and var index && Checksums[index] == checksum;

    /// <summary>
    /// The first record of a later read that this range contradicts. A missing record is no difference, because
    /// compaction removes records.
    /// </summary>
    public long? FirstDifference(ChecksumRange later)
    {
        for (var (i, end) = (later.IndexOf(From), later.IndexOf(Next)); i < end; i++)
            if (!Contains(later.Offsets[i], later.Checksums[i]))
                return later.Offsets[i];
        return null;
    }

    public ChecksumRange StartingAt(long from) =>
        from <= From ? this : new(from, Next, Offsets[IndexOf(from)..], Checksums[IndexOf(from)..]);

    public ChecksumRange Before(long next) =>
        new(From, Math.Min(Next, next), Offsets[..IndexOf(next)], Checksums[..IndexOf(next)]);

    /// <summary>The index of the first record at or after the offset.</summary>
    int IndexOf(long offset) => Array.BinarySearch(Offsets, offset) is var index && index >= 0 ? index : ~index;
}
