using MathNet.Numerics.Distributions;
using MathNet.Numerics.Statistics;
using Pipeline.Features.Statistics.Timesheets;

namespace Pipeline.Features.Progress.Attention;

/// <summary>Finds a recent day with far more or far less work than usual.</summary>
static class UnusualDayCheck
{
    /// <summary>Friday is still shown on Monday.</summary>
    const int RecentDays = 3;

    const double FalseAlarmRisk = 0.05;

    /// <summary>Scales a median absolute deviation to the standard deviation of a normal distribution.</summary>
    const double MadToDeviation = 1.4826;

    const string Definition =
        "One of the last three days had less than half or more than twice the usual work, compared with both the same "
        + "weekday and all working days of the last three weeks, and far outside their usual spread. One person's "
        + "absence doesn't count, and neither does a quiet day off.";

    public static IEnumerable<AttentionItem> Find(TeamHistory history, List<WorkDay> work)
    {
        var projects = work.Split(row => row.ProjectId);
        if (projects.Count == 0)
            return [];
        var deviations = Normal.InvCDF(0, 1, 1 - (FalseAlarmRisk / projects.Count));
        var items = projects.Select(rows => Check(history, rows, deviations)).OfType<AttentionItem>().ToList();
        // A holiday is one item, not one for each project.
        if (items.Count != 1 && Check(history, work, deviations) is { } ofAll)
            return [ofAll];
        return items.OrderByDescending(item => Math.Abs(item.Evidence["count"] - item.Evidence["usual_count"]));
    }

    static AttentionItem? Check(TeamHistory history, List<WorkDay> rows, double deviations)
    {
        var countsObjects = rows.Sum(row => row.Completed) > rows.Sum(row => row.Items);
        long Amount(WorkDay row) => countsObjects ? row.Completed : row.Items;
        var totals = rows.ByDay(Amount);
        for (var day = history.Today; day >= history.Today - RecentDays; day--)
        {
            var workingDays = WorkDays.WorkingDays(totals, day);
            if (workingDays.Count < 5 || history.DaysLike(day, workingDays[0], workingDays) is not [_, ..] weekdays)
                continue;
            var usual = workingDays.Select(d => totals[d]).Median();
            var usualOnWeekday = weekdays.Select(d => totals[d]).Median();
            // The square root of a count has about the same spread at every level.
            var spread = workingDays.Select(d => Math.Abs(Math.Sqrt(totals[d]) - Math.Sqrt(usual))).Median();
            var tolerance = deviations * Math.Max(0.6, MadToDeviation * spread);
            var (lower, upper) = (Math.Min(usual, usualOnWeekday), Math.Max(usual, usualOnWeekday));
            var lowLimit = Math.Min(lower / 2, Math.Pow(Math.Max(0, Math.Sqrt(lower) - tolerance), 2));
            var highLimit = Math.Max(upper * 2, Math.Pow(Math.Sqrt(upper) + tolerance, 2));

            var isLow =
                day < history.Today
                && !history.IsFree(day)
                && usualOnWeekday >= usual / 2
                && totals[day] < lowLimit
                && totals[day] + LargestAbsence(rows, day, weekdays, Amount) < lowLimit;
            if (!isLow && totals[day] <= highLimit)
                continue;
            var (projectId, expected) = (rows.Shared(row => row.ProjectId), Math.Round(isLow ? lower : upper));
            return new AttentionItem(
                "unusual_day",
                $"{history.DayName(day)} was unusually {(isLow ? "quiet" : "busy")}{history.InProject(projectId)}: "
                    + $"{(countsObjects ? "completed annotations" : "submitted tasks")} "
                    + $"{(isLow ? "fell" : "rose")} to {totals[day]:N0} from about {expected:N0}.",
                Definition,
                new()
                {
                    ["count"] = totals[day],
                    ["usual_count"] = expected,
                    ["people"] = rows.Where(row => row.Day == day).CountPeople(),
                    ["days_compared"] = workingDays.Count,
                }
            )
            {
                ProjectId = projectId,
                Measure = countsObjects ? "objects" : "tasks",
                Since = history.DayStarts[day],
            };
        }
        return null;
    }

    /// <summary>What the most productive of the absent people usually does on this weekday.</summary>
    static double LargestAbsence(List<WorkDay> rows, int day, List<int> weekdays, Func<WorkDay, long> amount) =>
        rows.GroupBy(row => row.UserId)
            .Where(person => person.All(row => row.Day != day))
            .Select(person => person.ByDay(amount))
            .Select(totals => weekdays.Select(d => totals[d]).Median())
            .DefaultIfEmpty()
            .Max();
}
