namespace Pipeline.Metrics;

/// <summary>
/// Converts occupied 10-second slots into time. A slot counts if it is occupied, or if it lies between two occupied
/// slots that are close enough. An unbroken range of such slots is a run.
/// </summary>
static class ActiveTime
{
    public const int SlotSeconds = 10;

    /// <param name="ranges">The first and last slot of each run.</param>
    /// <param name="edges">
    /// The first slot of each bucket, followed by the end of the last bucket. Slots outside are not counted.
    /// </param>
    /// <param name="counted">The slot count of each bucket, which this method increases.</param>
    /// <param name="runs">The same for runs, which count in the bucket where they start. May be empty.</param>
    public static void Count(
        IEnumerable<(long First, long Last)> ranges,
        ReadOnlySpan<long> edges,
        Span<long> counted,
        Span<long> runs
    )
    {
        foreach (var (first, last) in ranges)
        {
            Add(first, last, edges, counted);
            if (!runs.IsEmpty && BucketOf(first, edges) is >= 0 and var bucket)
                runs[bucket]++;
        }
    }

    /// <summary>The first and last slot of each run.</summary>
    /// <param name="slots">
    /// Distinct occupied slots in ascending order. Slots outside the window only bound gaps.
    /// </param>
    /// <param name="gapSeconds">Adjacent occupied slots that start at most this far apart belong to one run.</param>
    public static IEnumerable<(long First, long Last)> Runs(IReadOnlyList<long> slots, int gapSeconds)
    {
        var start = 0;
        for (var i = 1; i <= slots.Count; i++)
            if (i == slots.Count || slots[i] - slots[i - 1] > gapSeconds / SlotSeconds)
            {
                yield return (slots[start], slots[i - 1]);
                start = i;
            }
    }

    /// <summary>Distributes a range of slots over the buckets.</summary>
    static void Add(long first, long last, ReadOnlySpan<long> edges, Span<long> counted)
    {
        first = Math.Max(first, edges[0]);
        last = Math.Min(last, edges[^1] - 1);
        while (first <= last)
        {
            var bucket = BucketOf(first, edges);
            var end = Math.Min(last, edges[bucket + 1] - 1);
            counted[bucket] += end - first + 1;
            first = end + 1;
        }
    }

    /// <returns>−1 if the slot is outside the window.</returns>
    public static int BucketOf(long slot, ReadOnlySpan<long> edges)
    {
        if (slot < edges[0] || slot >= edges[^1])
            return -1;
        var found = edges.BinarySearch(slot);
        return found >= 0 ? found : ~found - 1;
    }
}
