using MathNet.Numerics.Statistics;
using Pipeline.Features.Statistics.Timesheets;

namespace Pipeline.Features.Progress.Attention;

/// <summary>Summaries of <see cref="WorkDay"/> rows that several checks use.</summary>
static class WorkDays
{
    /// <summary>The sum for each day of the history.</summary>
    public static double[] ByDay(this IEnumerable<WorkDay> rows, Func<WorkDay, long> value)
    {
        var totals = new double[TeamHistoryReader.Days + 1];
        foreach (var row in rows)
            totals[row.Day] += value(row);
        return totals;
    }

    /// <summary>
    /// The days before <paramref name="end"/> with at least a quarter of the usual amount. That leaves out weekends,
    /// even if a shift in another time zone reaches into them.
    /// </summary>
    public static List<int> WorkingDays(double[] totals, int end)
    {
        var active = Enumerable.Range(0, end).Where(day => totals[day] > 0).ToList();
        var usual = active.Select(day => totals[day]).Median();
        return active.FindAll(day => totals[day] >= usual / 4);
    }

    /// <summary>The days from <paramref name="first"/> on that are whole weeks before <paramref name="day"/>.</summary>
    public static IEnumerable<int> SameWeekdays(int day, int first)
    {
        for (var earlier = day - 7; earlier >= first; earlier -= 7)
            yield return earlier;
    }

    /// <returns>The value that all rows share, or null if they differ or it is empty.</returns>
    public static string? Shared(this List<WorkDay> rows, Func<WorkDay, string> value) =>
        value(rows[0]) is { Length: > 0 } first && rows.TrueForAll(row => value(row) == first) ? first : null;

    public static int CountPeople(this IEnumerable<WorkDay> rows) =>
        rows.Select(row => row.UserId).Distinct().Count(id => !SourceIds.IsNobody(id));

    public static List<List<WorkDay>> Split<TKey>(this List<WorkDay> rows, Func<WorkDay, TKey> key) =>
        [.. rows.GroupBy(key).Select(group => group.ToList())];
}
