namespace Pipeline.Features.Imports.Accounting;

/// <summary>The periods in which each person was busy, in UTC ticks.</summary>
/// <param name="gap">Periods that are at most this far apart are joined.</param>
sealed class PersonPeriods(TimeSpan gap = default)
{
    /// <summary>About 11 MB.</summary>
    public const int PeriodsMax = 200_000;

    readonly Dictionary<string, RangeSet> _people = [];
    int _count;

    /// <summary>If so, the owner must start over with an empty instance.</summary>
    public bool IsFull => _count >= PeriodsMax;

    public IEnumerable<(string UserId, long Begin, long End)> All =>
        _people.SelectMany(p => p.Value.Ranges, (p, range) => (p.Key, range.Begin, range.End));

    public void Add(string userId, long begin, long end)
    {
        if (begin >= end)
            return;
        if (!_people.TryGetValue(userId, out var periods))
            _people[userId] = periods = new RangeSet(gap.Ticks);
        _count -= periods.Ranges.Count;
        periods.Add(begin, end);
        _count += periods.Ranges.Count;
    }

    /// <inheritdoc cref="RangeSet.Within"/>
    public List<(long Begin, long End)> Within(string userId, long begin, long end) =>
        _people.GetValueOrDefault(userId)?.Within(begin, end) ?? [];

    public long TicksWithin(string userId, long begin, long end) =>
        Within(userId, begin, end).Sum(p => p.End - p.Begin);
}
