namespace Pipeline.Features.Imports.Spreadsheets.Doubts;

/// <summary>Finds the few dates that lie far before or after all others, as a wrong month or year does.</summary>
sealed class StrayDates
{
    static readonly TimeSpan GapMin = TimeSpan.FromDays(45);

    readonly List<DateTimeOffset> _times = [];
    (DateTimeOffset First, DateTimeOffset Last)? _usual;
    DateTimeOffset? _neighbor;

    public void Add(DateTimeOffset time) => _times.Add(time);

    /// <summary>Call it for each row in order, after all were added.</summary>
    /// <returns>The time of the closest usual row above, or else below. Null if this time is usual.</returns>
    public DateTimeOffset? FindMeant(DateTimeOffset time)
    {
        var (first, last) = _usual ??= FindUsual();
        // Today's rows can begin a few hours earlier than they did in the first pass.
        bool IsUsual(DateTimeOffset at) => first - at < GapMin && at - last < GapMin;
        if (!IsUsual(time))
            return _neighbor ??= _times.Find(IsUsual);
        _neighbor = time;
        return null;
    }

    /// <summary>
    /// Extends the middle half of the rows until the next gap is long, also compared with their range and gaps.
    /// </summary>
    (DateTimeOffset, DateTimeOffset) FindUsual()
    {
        var sorted = _times.Order().ToList();
        if (sorted.Count < 3)
            return (DateTimeOffset.MinValue, DateTimeOffset.MaxValue);
        var strayMax = Math.Max(1, sorted.Count / 4);
        var (first, last) = (strayMax, sorted.Count - 1 - strayMax);
        TimeSpan GapBefore(int i) => i > 0 && i < sorted.Count ? sorted[i] - sorted[i - 1] : TimeSpan.MaxValue;
        var longest = Enumerable.Range(first + 1, last - first).Select(GapBefore).DefaultIfEmpty().Max();
        while (true)
        {
            var isBefore = GapBefore(first) < GapBefore(last + 1);
            var gap = GapBefore(isBefore ? first : last + 1);
            if (gap > GapMin && gap > longest * 2 && gap > (sorted[last] - sorted[first]) / 4)
                return sorted.Count - (last - first + 1) <= strayMax
                    ? (sorted[first], sorted[last])
                    : (sorted[0], sorted[^1]);
            (first, last) = isBefore ? (first - 1, last) : (first, last + 1);
            longest = gap > longest ? gap : longest;
        }
    }
}
