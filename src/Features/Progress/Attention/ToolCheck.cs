using System.Buffers.Binary;
using MathNet.Numerics.Distributions;
using MathNet.Numerics.Statistics;
using Pipeline.Features.Statistics.Timesheets;

namespace Pipeline.Features.Progress.Attention;

/// <summary>Finds tools that fail more often or respond more slowly than they usually do.</summary>
static class ToolCheck
{
    public const string Failing = "failing_tool";

    /// <summary>Friday is still the latest working day on Monday morning.</summary>
    const int RecentDaysMax = 3;

    const int FailuresMin = 10,
        SlowdownMinMs = 200;

    const double FalseAlarmRisk = 0.001;

    /// <summary>The faults per event that count as usual in a project's first days.</summary>
    const double RateWithoutHistory = 0.1;

    const string FailingDefinition =
        "Today or on its latest working day, a tool reported at least 10 errors or failed actions, and at least three "
        + "times as many as usual for that amount of work. In a new project, one per 10 events counts as usual.";

    const string SlowDefinition =
        "Today or on its latest working day, loading, saving or switching frames took at least twice as long as in the "
        + "last three weeks (median), or the slowest tenth took three times as long.";

    static readonly (double P, int Factor, int CountMin)[] Percentiles = [(0.5, 2, 10), (0.9, 3, 50)];

    static readonly (string Measure, string Name, Func<WorkDay, long> Count)[] Faults =
    [
        ("errors", "errors", row => row.Errors),
        ("failed_actions", "failed actions", row => row.Failures),
    ];

    static readonly (string Measure, string Name, Func<WorkDay, byte[]?> Times)[] Actions =
    [
        ("load", "Loading", row => row.LoadTimes),
        ("save", "Saving", row => row.SaveTimes),
        ("frame_switch", "Switching frames", row => row.FrameSwitchTimes),
    ];

    public static IEnumerable<AttentionItem> Find(TeamHistory history)
    {
        var risk = FalseAlarmRisk / history.Work.DistinctBy(row => (row.ProjectId, row.Tool)).Count();
        var (items, explained) = (new List<AttentionItem>(), new HashSet<string>());
        foreach (var tool in history.Work.Split(row => row.Tool))
        {
            // A fault in one project can vanish in the tool's total.
            var item = tool.Split(row => row.ProjectId)
                .Prepend(tool)
                .Select(rows => Failures(history, rows, risk) ?? Slowness(history, rows, risk))
                .FirstOrDefault(found => found is not null);
            if (item is null)
                continue;
            items.Add(item);
            explained.UnionWith(item.ProjectId is { } id ? [id] : tool.Select(row => row.ProjectId));
        }
        // Errors of a new tool, or without a tool, have only their project's history to be compared with.
        var others = history.Work.FindAll(row => !explained.Contains(row.ProjectId)).Split(row => row.ProjectId);
        items.AddRange(
            others.Select(rows => Failures(history, rows, risk, needsHistory: false)).OfType<AttentionItem>()
        );
        return items.OrderByDescending(item => item.Evidence["people"]);
    }

    /// <summary>Where "recently" can start: today, and each day before until they cover half a day's work.</summary>
    static IEnumerable<int> RecentStarts(TeamHistory history, double[] counts)
    {
        var usual = WorkDays.WorkingDays(counts, history.Today).Select(day => counts[day]).Median();
        for (var start = history.Today; start >= history.Today - RecentDaysMax; start--)
        {
            yield return start;
            if (counts[start..].Sum() >= usual / 2)
                break;
        }
    }

    static AttentionItem? Failures(TeamHistory history, List<WorkDay> rows, double risk, bool needsHistory = true)
    {
        var events = rows.ByDay(row => row.Events - row.Errors);
        foreach (var (measure, name, countOf) in Faults)
        {
            var faults = rows.ByDay(countOf);
            foreach (var start in RecentStarts(history, events))
            {
                var count = faults[start..].Sum();
                var days = WorkDays.WorkingDays(events, start);
                var hasHistory = days.Count >= 3;
                if (count < FailuresMin || (needsHistory && !hasHistory))
                    continue;
                // The median ignores earlier incidents.
                var rate = hasHistory ? days.Select(day => faults[day] / events[day]).Median() : RateWithoutHistory;
                var usual = rate * events[start..].Sum();
                // The usual rate is itself an estimate, so the count must be unlikely even at a higher one.
                if (count < 3 * usual || 1 - Poisson.CDF(Math.Max(1, 1.5 * usual), count - 1) >= risk)
                    continue;
                var affected = rows.FindAll(row => row.Day >= start && countOf(row) > 0);
                var (projectId, tool) = (affected.Shared(row => row.ProjectId), affected.Shared(row => row.Tool));
                var evidence = new Dictionary<string, double>
                {
                    ["count"] = count,
                    ["people"] = affected.CountPeople(),
                };
                if (hasHistory)
                    evidence["usual_count"] = Math.Round(usual, MidpointRounding.AwayFromZero);
                var comparison = hasHistory ? $", against {(usual < 0.5 ? "none" : $"about {usual:N0}")} normally" : "";
                return new AttentionItem(
                    Failing,
                    $"{tool ?? "The annotation tool"} reported {count:N0} {name}{history.InProject(projectId)} "
                        + $"{Since(history, start)}{comparison}.",
                    FailingDefinition,
                    evidence
                )
                {
                    ProjectId = projectId,
                    Tool = tool,
                    Measure = measure,
                    Since = history.DayStarts[start],
                };
            }
        }
        return null;
    }

    static AttentionItem? Slowness(TeamHistory history, List<WorkDay> rows, double risk)
    {
        foreach (var (measure, name, timesOf) in Actions)
        foreach (var start in RecentStarts(history, rows.ByDay(row => CountOf(timesOf(row)))))
        {
            var affected = rows.FindAll(row => row.Day >= start && timesOf(row) is not null);
            var recent = Merge(affected, timesOf);
            // Merging the earlier days is most of the work, and a fast action can't be a finding.
            if (!Percentiles.Any(x => recent.Count >= x.CountMin && Milliseconds(recent, x.P) >= SlowdownMinMs))
                continue;
            var earlier = Merge(rows.Where(row => row.Day < start), timesOf);
            foreach (var (p, factor, _) in Percentiles.Where(x => Math.Min(recent.Count, earlier.Count) >= x.CountMin))
            {
                var (ms, usualMs) = (Milliseconds(recent, p), Milliseconds(earlier, p));
                // The lower end of the percentile's confidence interval, from the binomial distribution of its rank.
                var lowRank = Math.Max(0, p + (Normal.InvCDF(0, 1, risk) * Math.Sqrt(p * (1 - p) / recent.Count)));
                if (
                    ms < Math.Max(factor * usualMs, usualMs + SlowdownMinMs)
                    || Milliseconds(recent, lowRank) < 0.6 * factor * usualMs
                )
                    continue;
                var (projectId, tool) = (affected.Shared(row => row.ProjectId), affected.Shared(row => row.Tool));
                return new AttentionItem(
                    "slow_tool",
                    $"{name}{(tool is null ? "" : $" with {tool}")}{history.InProject(projectId)} has "
                        + $"{(p > 0.5 ? "often" : "typically")} taken {Duration(ms)} {Since(history, start)}, "
                        + $"against {Duration(usualMs)} normally.",
                    SlowDefinition,
                    new()
                    {
                        ["percentile"] = 100 * p,
                        ["duration_ms"] = ms,
                        ["usual_duration_ms"] = usualMs,
                        ["measurements"] = recent.Count,
                        ["people"] = affected.CountPeople(),
                    }
                )
                {
                    ProjectId = projectId,
                    Tool = tool,
                    Measure = measure,
                    Since = history.DayStarts[start],
                };
            }
        }
        return null;
    }

    static long CountOf(ReadOnlySpan<byte> histogram)
    {
        var count = 0L;
        for (var at = 0; at < histogram.Length; at += LogLinearHistogram.EntryBytes)
            count += BinaryPrimitives.ReadUInt32BigEndian(histogram[(at + sizeof(ushort))..]);
        return count;
    }

    static LogLinearHistogram Merge(IEnumerable<WorkDay> rows, Func<WorkDay, byte[]?> timesOf)
    {
        var histogram = new LogLinearHistogram();
        foreach (var row in rows)
            histogram.Add(timesOf(row).AsSpan());
        return histogram;
    }

    static double Milliseconds(LogLinearHistogram microseconds, double p) =>
        Math.Round(microseconds.Percentile(p)!.Value / 1000);

    static string Duration(double ms) => ms < 1000 ? $"{ms:N0} ms" : $"{ms / 1000:0.#} s";

    static string Since(TeamHistory history, int day) =>
        day == history.Today ? "today" : $"since {history.DayName(day)}";
}
