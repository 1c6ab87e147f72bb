namespace Pipeline.Features.Pay.Pricing;

/// <summary>One person's payable time, which is shared among projects. Times are Unix milliseconds.</summary>
sealed class PersonTime
{
    const long SlotMs = ActiveTime.SlotSeconds * 1000,
        PauseMsMax = (TimeLimits.GapSecondsDefault * 1000) - SlotMs;

    readonly List<Stint> _active = [],
        _stated = [];

    /// <summary>By stored id, because the importer invents the same clock times for each id.</summary>
    readonly Dictionary<string, List<Stint>> _dateOnly = [];
    readonly List<(string Project, StatedInterval Interval)> _extras = [];

    /// <param name="runs">The first and last slot of each run of active time.</param>
    public void AddActive(string project, List<(long First, long Last)> runs) =>
        _active.AddRange(runs.Select(run => new Stint(project, run.First * SlotMs, (run.Last + 1) * SlotMs)));

    public void AddStated(string storedId, string project, bool isDateOnly, byte[] statedTimes)
    {
        _dateOnly.TryAdd(storedId, []);
        var stints = isDateOnly ? _dateOnly[storedId] : _stated;
        foreach (var interval in StatedInterval.Decode(statedTimes))
        {
            if (stints is [.., var last] && last.End == interval.BeginMs && last.Project == project)
                stints[^1] = last with { End = interval.EndMs };
            else
                stints.Add(new(project, interval.BeginMs, interval.EndMs));
            if (interval.ExtraMs > 0)
                _extras.Add((project, interval));
        }
    }

    /// <param name="edges">The boundaries of the periods.</param>
    /// <param name="priority">Of a project in a period. The highest gets the time in which projects overlap.</param>
    /// <returns>The milliseconds by project and period.</returns>
    public Dictionary<(string Project, int Period), long> Share(long[] edges, Func<string, int, decimal> priority)
    {
        var shares = new Dictionary<(string, int), long>();
        var byProject = _active.GroupBy(stint => stint.Project).SelectMany(project => BridgePauses(project));
        foreach (var stints in _dateOnly.Values.Append([.. BridgePauses(byProject), .. _stated]))
            Sweep(stints);
        foreach (var (project, interval) in _extras)
            if (ActiveTime.BucketOf(interval.BeginMs, edges) is >= 0 and var period)
                Add(project, period, interval.ExtraMs);
        return shares;

        void Add(string project, int period, long ms) =>
            shares[(project, period)] = shares.GetValueOrDefault((project, period)) + ms;

        // Between two consecutive times, the period and the running stints stay the same.
        void Sweep(List<Stint> stints)
        {
            long[] times = [.. edges, .. stints.Select(stint => stint.Begin), .. stints.Select(stint => stint.End)];
            Array.Sort(times);
            var waiting = new Queue<Stint>(stints.OrderBy(stint => stint.Begin));
            List<Stint> running = [];
            foreach (var (from, to) in times.Zip(times.Skip(1)))
            {
                while (waiting.TryPeek(out var next) && next.Begin <= from)
                    running.Add(waiting.Dequeue());
                running.RemoveAll(stint => stint.End <= from);
                if (from < to && running.Count > 0 && ActiveTime.BucketOf(from, edges) is >= 0 and var period)
                    Add(running is [var only] ? only.Project : Winner(running, period), period, to - from);
            }
        }

        string Winner(List<Stint> running, int period) =>
            running
                .Select(stint => stint.Project)
                .Order(StringComparer.Ordinal)
                .MaxBy(project => priority(project, period))!;
    }

    /// <summary>Extends the stints that end where a short pause begins to the end of that pause.</summary>
    static List<Stint> BridgePauses(IEnumerable<Stint> stints)
    {
        var sorted = stints.OrderBy(stint => stint.Begin).ToList();
        var (pauseEnds, covered) = (new Dictionary<long, long>(), 0L);
        foreach (var stint in sorted)
        {
            if (stint.Begin - covered is > 0 and <= PauseMsMax)
                pauseEnds[covered] = stint.Begin;
            covered = Math.Max(covered, stint.End);
        }
        return sorted.ConvertAll(stint => stint with { End = pauseEnds.GetValueOrDefault(stint.End, stint.End) });
    }

    readonly record struct Stint(string Project, long Begin, long End);
}
