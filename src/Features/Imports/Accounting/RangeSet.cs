namespace Pipeline.Features.Imports.Accounting;

/// <summary>A union of ranges that include their beginning and exclude their end.</summary>
/// <param name="gap">Ranges that are at most this far apart are joined, together with the gap.</param>
sealed class RangeSet(long gap = 0)
{
    /// <summary>
    /// Ranges that touch or overlap compare as equal. The ranges in the set never touch, so they are totally ordered.
    /// </summary>
    static readonly Comparer<(long Begin, long End)> Order = Comparer<(long Begin, long End)>.Create(
        (a, b) =>
            a.End < b.Begin ? -1
            : a.Begin > b.End ? 1
            : 0
    );

    readonly SortedSet<(long Begin, long End)> _ranges = new(Order);

    /// <summary>In ascending order.</summary>
    public IReadOnlyCollection<(long Begin, long End)> Ranges => _ranges;

    public void Add(long begin, long end)
    {
        while (_ranges.TryGetValue((begin - gap, end + gap), out var near))
        {
            _ranges.Remove(near);
            (begin, end) = (Math.Min(begin, near.Begin), Math.Max(end, near.End));
        }
        _ranges.Add((begin, end));
    }

    /// <returns>The parts of a range that are in the set, in ascending order.</returns>
    public List<(long Begin, long End)> Within(long begin, long end)
    {
        List<(long, long)> parts = [];
        if (begin < end && _ranges.Contains((begin + 1, end - 1)))
            foreach (var range in _ranges.GetViewBetween((begin, begin), (end, end)))
                if (range.Begin < end && range.End > begin)
                    parts.Add((Math.Max(begin, range.Begin), Math.Min(end, range.End)));
        return parts;
    }
}
