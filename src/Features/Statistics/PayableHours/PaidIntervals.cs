namespace Pipeline.Features.Statistics.PayableHours;

/// <summary>A union of intervals in Unix milliseconds, plus the extra time that stated intervals carry.</summary>
sealed class PaidIntervals
{
    readonly List<(long Begin, long End)> _ranges = [];
    readonly List<StatedInterval> _extras = [];

    public void AddStated(byte[] statedTimes)
    {
        foreach (var interval in StatedInterval.Decode(statedTimes))
        {
            Add(interval.BeginMs, interval.EndMs);
            if (interval.ExtraMs > 0)
                _extras.Add(interval);
        }
    }

    /// <param name="runs">The first and last slot of each run of active time.</param>
    public void AddActive(List<(long First, long Last)> runs)
    {
        const long slotMs = ActiveTime.SlotSeconds * 1000;
        foreach (var (first, last) in runs)
            Add(first * slotMs, (last + 1) * slotMs);
    }

    /// <returns>The time between each edge and the next.</returns>
    public decimal[] Seconds(IReadOnlyList<DateTime> edges)
    {
        long[] edgesMs = [.. edges.Select(edge => (edge - DateTime.UnixEpoch).Ticks / TimeSpan.TicksPerMillisecond)];
        var counted = new long[edges.Count - 1];
        ActiveTime.Count(Disjoint(), edgesMs, counted, []);
        foreach (var extra in _extras)
            if (ActiveTime.BucketOf(extra.BeginMs, edgesMs) is >= 0 and var bucket)
                counted[bucket] += extra.ExtraMs;
        return Array.ConvertAll(counted, ms => ms / 1000m);
    }

    /// <summary>Intervals mostly arrive in order, so a table row takes one entry.</summary>
    void Add(long begin, long end)
    {
        if (_ranges is [.., var last] && last.End == begin)
            _ranges[^1] = (last.Begin, end);
        else
            _ranges.Add((begin, end));
    }

    IEnumerable<(long First, long Last)> Disjoint()
    {
        _ranges.Sort();
        var covered = long.MinValue;
        foreach (var (begin, end) in _ranges)
            if (end > covered)
            {
                yield return (Math.Max(begin, covered), end - 1);
                covered = end;
            }
    }
}
