namespace Pipeline.Features.Imports.Accounting;

/// <summary>The periods in which each person was busy, in UTC ticks.</summary>
/// <param name="gap">Periods that are at most this far apart are joined.</param>
sealed class PersonPeriods(TimeSpan gap = default)
{
    /// <summary>This many periods take about 11 MB.</summary>
    public const int PeriodsMax = 200_000;

    readonly Dictionary<string, RangeSet> _people = [];
    int _count;

    /// <summary>Whether the limit is reached. The owner must then start over with an empty instance.</summary>
    public bool IsFull => _count >= PeriodsMax;

    public IEnumerable<string> UserIds => _people.Keys;

    public IEnumerable<(long Begin, long End)> Of(string userId) => _people.GetValueOrDefault(userId)?.Ranges ?? [];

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

    public long TicksWithin(string userId, long begin, long end) =>
        _people.GetValueOrDefault(userId)?.Within(begin, end).Sum(p => p.End - p.Begin) ?? 0;
}
