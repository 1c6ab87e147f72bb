using MathNet.Numerics.Statistics;
using Pipeline.Features.Statistics.Timesheets;

namespace Pipeline.Features.Progress.Attention;

/// <summary>Finds projects and tools that have stopped sending events.</summary>
static class SilenceCheck
{
    const double FalseAlarmRisk = 0.05;

    /// <summary>Even the most regular person is sometimes ill or on leave.</summary>
    const double AttendanceMax = 0.9;

    /// <summary>Today counts once people are this late.</summary>
    static readonly TimeSpan Grace = TimeSpan.FromHours(3);

    const string Definition =
        "A project or tool sent no events on days when its people usually work, and their days off don't explain it. "
        + "Working days come from the calendar and the last three weeks. Finished projects are left out.";

    /// <param name="explained">Receives the rows of the silent sources.</param>
    public static List<AttentionItem> Find(TeamHistory history, List<WorkDay> work, HashSet<WorkDay> explained)
    {
        var sources = work.Split(row => (row.ProjectId, row.Tool));
        List<List<WorkDay>> groups =
        [
            work,
            .. work.Split(row => row.Tool),
            .. work.Split(row => row.ProjectId),
            .. sources,
        ];
        var items = new List<AttentionItem>();
        // The largest group comes first, so that one outage is one item.
        foreach (var rows in groups.OrderByDescending(rows => rows.Count))
            if (
                !rows.TrueForAll(explained.Contains) && Check(history, rows, FalseAlarmRisk / sources.Count) is { } item
            )
            {
                items.Add(item);
                explained.UnionWith(rows);
            }
        return items;
    }

    static AttentionItem? Check(TeamHistory history, List<WorkDay> rows, double risk)
    {
        var (first, last) = (rows.Min(row => row.Day), rows.Max(row => row.Day));
        if (last == history.Today)
            return null;
        var events = rows.ByDay(row => row.Events);
        var workingDays = WorkDays.WorkingDays(events, last + 1);
        if (workingDays.Count < 4)
            return null;

        var people = rows.Where(row => workingDays.Contains(row.Day)).ToLookup(row => row.UserId);
        var (chance, missedDays) = (1.0, 0);
        for (var day = last + 1; day <= history.Today; day++)
        {
            if (history.IsFree(day))
                continue;
            var earlier = history.DaysLike(day, first, workingDays).FindAll(d => d <= last);
            var startedBy = day < history.Today ? TimeSpan.MaxValue : history.Now - history.DayStarts[day] - Grace;
            var allAbsent = 1.0;
            foreach (var person in people)
            {
                var onTime = person.Where(row => row.FirstAt - history.DayStarts[row.Day] <= startedBy);
                var attendance = Math.Min(ShareOfDays(onTime, earlier), ShareOfDays(person, workingDays));
                allAbsent *= 1 - (AttendanceMax * attendance);
            }
            chance *= allAbsent;
            missedDays += allAbsent < 1 ? 1 : 0;
        }
        if (chance >= risk)
            return null;

        var (projectId, tool) = (rows.Shared(row => row.ProjectId), rows.Shared(row => row.Tool));
        return new AttentionItem(
            "silent_source",
            $"No events have arrived{(tool is null ? "" : $" from {tool}")}{history.InProject(projectId)} "
                + $"since {history.DayName(last)}.",
            Definition,
            new()
            {
                ["missed_working_days"] = missedDays,
                ["usual_events_per_day"] = workingDays.Select(day => events[day]).Median(),
                ["people"] = rows.CountPeople(),
            }
        )
        {
            ProjectId = projectId,
            Tool = tool,
            Since = rows.Max(row => row.LastAt),
        };
    }

    static double ShareOfDays(IEnumerable<WorkDay> rows, List<int> days) =>
        days.Count == 0 ? 0 : (double)days.Intersect(rows.Select(row => row.Day)).Count() / days.Count;
}
