using System.Buffers.Binary;
using System.Numerics;

namespace Pipeline.Sinks.Postgres.Days;

/// <summary>
/// The union of one user's occupied slots across buckets, projects and partitions. It keeps one bit per slot in one
/// page per day, so memory grows with the days worked and not with the rows.
/// </summary>
sealed class SlotUnion
{
    const int SlotsPerPage = 24 * 3600 / ActiveTime.SlotSeconds,
        WordBits = 64,
        PageWords = SlotsPerPage / WordBits,
        EntryBytes = 1 + SlotBits.Bytes;

    static readonly TimeSpan Bucket = TimeSpan.FromSeconds(SlotBits.SlotsPerBucket * ActiveTime.SlotSeconds);

    readonly Dictionary<long, ulong[]> _pages = [];
    readonly Stack<ulong[]> _emptyPages = [];
    readonly List<long> _slots = [];
    bool _isSlotListCurrent;

    /// <summary>Distinct and in ascending order.</summary>
    public IReadOnlyList<long> Slots
    {
        get
        {
            if (!_isSlotListCurrent)
                RebuildSlotList();
            return _slots;
        }
    }

    /// <summary>
    /// Returns the same result as <see cref="ActiveTime.Runs"/> for <see cref="Slots"/>, but iterates over ranges of
    /// occupied slots instead of single slots.
    /// </summary>
    public List<(long First, long Last)> GetRuns(int gapSeconds)
    {
        var gap = gapSeconds / ActiveTime.SlotSeconds;
        List<(long, long)> runs = [];
        // Start with a sentinel run. The first slot always ends it, and it is removed below.
        long first = 0,
            last = int.MinValue;
        foreach (var (pageNumber, page) in _pages.OrderBy(p => p.Key))
            for (var i = 0; i < PageWords; i++)
            {
                var slot = ((pageNumber * PageWords) + i) * WordBits;
                for (var bits = page[i]; bits != 0; )
                {
                    var free = BitOperations.LeadingZeroCount(bits);
                    var occupied = BitOperations.LeadingZeroCount(~(bits << free));
                    if (slot + free - last > gap)
                    {
                        runs.Add((first, last));
                        first = slot + free;
                    }
                    slot += free + occupied;
                    last = slot - 1;
                    // In two steps, because a shift by 64 does nothing.
                    bits = bits << (free + occupied - 1) << 1;
                }
            }
        runs.Add((first, last));
        runs.RemoveAt(0);
        return runs;
    }

    public static long SlotOf(DateTime time) => SlotBits.SlotOf(time.ToUnixUs());

    /// <param name="bucket">The start of the row's bucket.</param>
    /// <param name="row">The row's slot bitmap, starting with the earliest slot.</param>
    public void Add(DateTime bucket, ReadOnlySpan<byte> row)
    {
        Span<byte> padded = stackalloc byte[(SlotBits.Bytes + 7) / 8 * 8];
        padded.Clear();
        row[..SlotBits.Bytes].CopyTo(padded);
        var first = SlotOf(bucket) - SlotBits.SlotsBefore;
        for (var i = 0; i < padded.Length; i += 8)
            if (BinaryPrimitives.ReadUInt64BigEndian(padded[i..]) is not 0 and var bits)
                Add(first + (i * 8), bits);
    }

    /// <param name="entries">A rolled-up day's slots. Each entry is a bucket's index and its bitmap.</param>
    public void AddDay(DateTime day, ReadOnlySpan<byte> entries)
    {
        for (; entries.Length >= EntryBytes; entries = entries[EntryBytes..])
            Add(day + (entries[0] * Bucket), entries[1..]);
    }

    /// <param name="first">The slot of the highest bit.</param>
    void Add(long first, ulong bits)
    {
        _isSlotListCurrent = false;
        var shift = (int)(first & (WordBits - 1));
        AddWord(first >> 6, bits >> shift);
        if (shift > 0)
            AddWord((first >> 6) + 1, bits << (WordBits - shift));
    }

    void AddWord(long word, ulong bits)
    {
        if (bits == 0)
            return;
        var (pageNumber, wordIndex) = Math.DivRem(word, PageWords);
        ref var page = ref System.Runtime.InteropServices.CollectionsMarshal.GetValueRefOrAddDefault(
            _pages,
            pageNumber,
            out _
        );
        page ??= _emptyPages.TryPop(out var recycled) ? recycled : new ulong[PageWords];
        page[wordIndex] |= bits;
    }

    void RebuildSlotList()
    {
        _slots.Clear();
        foreach (var (pageNumber, page) in _pages.OrderBy(p => p.Key))
            for (var i = 0; i < PageWords; i++)
            for (var bits = page[i]; bits != 0; )
            {
                var bit = BitOperations.LeadingZeroCount(bits);
                bits &= ~(1UL << (WordBits - 1 - bit));
                _slots.Add((((pageNumber * PageWords) + i) * WordBits) + bit);
            }
        _isSlotListCurrent = true;
    }

    public void Clear()
    {
        foreach (var page in _pages.Values)
        {
            Array.Clear(page);
            _emptyPages.Push(page);
        }
        _pages.Clear();
        _slots.Clear();
        _isSlotListCurrent = true;
    }
}
