namespace Pipeline.Features.Statistics.PayableHours;

/// <summary>
/// Calculates one person's payable time for statements, timesheets and import previews. See "Payable time" in
/// docs/rules/time-and-work.md. Times are Unix milliseconds. Only <see cref="Share"/> needs the projects.
/// </summary>
sealed class PersonTime
{
    const long SlotMs = ActiveTime.SlotSeconds * 1000;

    /// <summary>The gap applies to the starts of two slots, so the pause between them is one slot shorter.</summary>
    public const long PauseMsMax = (TimeLimits.GapSecondsDefault * 1000) - SlotMs;

    readonly List<Stint> _active = [],
        _clocked = [];

    /// <summary>By stored id, because the importer invents the same clock times for each id.</summary>
    readonly Dictionary<string, List<Stint>> _dateOnly = [];
    readonly List<(string Project, StatedInterval Interval)> _extras = [];

    /// <summary>If null, rows with only a date count at the times that the importer chose.</summary>
    public RowDates? Dates { get; set; }

    /// <summary>Rounds as <see cref="StatedInterval.Ending"/> does.</summary>
    public static long UnixMs(long utcTicks) =>
        ((utcTicks + (TimeSpan.TicksPerMillisecond / 2)) / TimeSpan.TicksPerMillisecond)
        - (DateTime.UnixEpoch.Ticks / TimeSpan.TicksPerMillisecond);

    /// <param name="runs">The first and last slot of each run of active time.</param>
    public void AddActive(string project, List<(long First, long Last)> runs) =>
        _active.AddRange(Stints(project, runs));

    /// <summary>Adds the runs of all projects together, whose pauses are already bridged with the caller's gap.</summary>
    public void AddBridged(List<(long First, long Last)> runs) => _clocked.AddRange(Stints("", runs));

    /// <summary>Adds stated clock time, or active time whose pauses are already bridged.</summary>
    public void AddPeriod(long begin, long end) => _clocked.Add(new("", begin, end));

    public void AddStated(string storedId, bool isDateOnly, byte[] statedTimes, string project = "")
    {
        _dateOnly.TryAdd(storedId, []);
        var stints = isDateOnly ? _dateOnly[storedId] : _clocked;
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

    /// <returns>The time between each edge and the next.</returns>
    public decimal[] Seconds(IReadOnlyList<DateTime> edges)
    {
        var totals = new long[edges.Count - 1];
        Count(edges, (_, _) => 0, (_, period, ms) => totals[period] += ms);
        return Array.ConvertAll(totals, ms => ms / 1000m);
    }

    /// <param name="edges">The boundaries of the periods.</param>
    /// <param name="priority">Of a project in a period. The highest gets the time in which projects overlap.</param>
    /// <returns>The milliseconds by project and period.</returns>
    public Dictionary<(string Project, int Period), long> Share(DateTime[] edges, Func<string, int, decimal> priority)
    {
        var shares = new Dictionary<(string, int), long>();
        Count(edges, priority, (project, period, ms) =>
            shares[(project, period)] = shares.GetValueOrDefault((project, period)) + ms
        );
        return shares;
    }

    void Count(IReadOnlyList<DateTime> edges, Func<string, int, decimal> priority, Action<string, int, long> add)
    {
        long[] edgesMs = [.. edges.Select(edge => UnixMs(edge.Ticks))];
        var byProject = _active.GroupBy(stint => stint.Project).SelectMany(project => BridgePauses(project));
        var clocked = _active.Count == 0 ? _clocked : [.. BridgePauses(byProject), .. _clocked];
        Sweep(clocked, edgesMs);
        foreach (var (storedId, stints) in _dateOnly)
            if (Dates is null)
                Sweep(stints, edgesMs);
            else
                foreach (var day in Dates.Split(storedId, stints).GroupBy(s => s.Date, s => s.Part))
                    if (day.Key is not { } date)
                        Sweep([.. day], edgesMs);
                    else if (Dates.PeriodOf(date) is >= 0 and var period)
                        Sweep([.. day], [0, long.MaxValue], period);
        foreach (var (project, interval) in _extras)
            if (ActiveTime.BucketOf(interval.BeginMs, edgesMs) is >= 0 and var period)
                add(project, period, interval.ExtraMs);

        // Within each step, the period and the running stints stay the same.
        void Sweep(List<Stint> stints, long[] bounds, int firstPeriod = 0)
        {
            // Sorting indexes is faster than moving the stints, which matters for long timesheets.
            int[] order = [.. Enumerable.Range(0, stints.Count)];
            long[] begins = [.. stints.Select(stint => stint.Begin), long.MaxValue];
            Array.Sort(begins, order, 0, order.Length);
            var next = 0;
            List<Stint> running = [];
            for (var (index, period) = (0, firstPeriod); index < bounds.Length - 1; index++, period++)
            for (long from = bounds[index], to; from < bounds[index + 1]; from = to)
            {
                while (begins[next] <= from)
                    running.Add(stints[order[next++]]);
                to = Math.Min(bounds[index + 1], begins[next]);
                for (var i = running.Count - 1; i >= 0; i--)
                    if (running[i].End <= from)
                        running.RemoveAt(i);
                    else
                        to = Math.Min(to, running[i].End);
                if (running.Count > 0)
                    add(running is [var only] ? only.Project : Winner(running, period), period, to - from);
            }
        }

        string Winner(List<Stint> running, int period)
        {
            var best = running[0].Project;
            foreach (var (project, _, _) in running)
                if (project != best && Beats(project, best, period))
                    best = project;
            return best;
        }

        bool Beats(string project, string other, int period) =>
            priority(project, period).CompareTo(priority(other, period)) is not 0 and var order
                ? order > 0
                : string.CompareOrdinal(project, other) < 0;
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

    static List<Stint> Stints(string project, List<(long First, long Last)> runs) =>
        runs.ConvertAll(run => new Stint(project, run.First * SlotMs, (run.Last + 1) * SlotMs));
}

readonly record struct Stint(string Project, long Begin, long End);
