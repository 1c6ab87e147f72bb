using Pipeline.Features.People.Calendar;
using Pipeline.Features.Statistics.Completeness;

namespace Pipeline.Features.Progress.Plans;

/// <summary>
/// The tasks that a project finished on its recent whole days. The team's working weekdays are kept apart from the
/// others, so that a weekend neither lowers the pace nor counts as variation. Days off are left out. With a plan in
/// objects, this class and <see cref="FinishEstimate"/> treat each object as a task.
/// </summary>
/// <remarks>
/// <para>
/// The tasks finished on a day are the increase of done on that day in the request's time zone, and at least 0. Deleted
/// tasks and imported labels (prefill by a system user) don't change them.
/// </para>
/// <para>
/// The history is the last 28 whole days that aren't days off, from the first of them with a finished task. Today is
/// never part of it. A day with over five times the tasks of every other, such as an import, counts as the second
/// largest.
/// </para>
/// <para>
/// The working weekdays are those of the calendar. If it has none, they are the weekdays whose mean is at least half
/// the mean of all seven. The pace is the mean number of tasks finished on the working weekdays of the history. The
/// project's pace is the same mean over at most the last 90 days, without anything before a break of 14 days that
/// precedes the history.
/// </para>
/// <para>
/// The volatility is the variance of the history's weekly totals, minus that of random (Poisson) counts, divided by the
/// square of a quarter of their mean. It is limited to 0 to 1.
/// </para>
/// </remarks>
sealed class RecentPace
{
    /// <summary>A project without progress for this long has stopped.</summary>
    public const int StalledDays = 14;

    const int DaysMax = CompletenessScope.RecentDays;

    /// <summary>Every weekday must have occurred once.</summary>
    const int DaysMin = 7;

    /// <summary>A team that reviews once a week has this many.</summary>
    const int DaysWithProgressMin = 4;

    /// <summary>The variation between days counts as much as this many weeks of variation between weeks.</summary>
    const double DailyWeight = 0.5;

    /// <summary>The last week's weight in the expected pace. The whole project has the rest.</summary>
    const double LastWeekWeight = 1.0 / 3;

    /// <summary>A project whose weeks vary by this share of their mean, beyond chance, is fully erratic.</summary>
    const double ErraticVariation = 0.25;

    /// <summary>A day with this many times the tasks of every other day is an import or a bulk change.</summary>
    const int BulkFactor = 5;

    readonly bool[] _isWorking;
    readonly double[] _workingDays;
    readonly double[] _otherDays;
    readonly int _days;

    /// <summary>The variance of a week's tasks, divided by their squared mean.</summary>
    readonly double _weeklyVariance;

    RecentPace(Day[] earlier, Day[] recent, WorkSchedule schedule)
    {
        Schedule = schedule;
        recent = WithoutBulk(recent);
        var (days, dates) = (Array.ConvertAll(recent, day => day.Tasks), Array.ConvertAll(recent, day => day.Date));
        _isWorking = FindWorkingWeekdays(days, dates, schedule);
        _workingDays = [.. days.Where((_, i) => IsWorking(dates[i]))];
        _otherDays = [.. days.Where((_, i) => !IsWorking(dates[i])).DefaultIfEmpty()];
        PerWorkingDay = _workingDays.Average();
        PerOtherDay = _otherDays.Average();
        (_days, PerDay) = (days.Length, days.Average());

        var deviations = Array.ConvertAll(recent, day => day.Tasks - MeanOn(day.Date));
        var daily = deviations.Sum(d => d * d) * WorkingDays / Math.Max(1, WorkingDays - 1);
        _weeklyVariance = VarianceOfSum(deviations, daily) / Math.Pow(days.Sum(), 2) * _days / 7;
        // Small counts vary by chance (Poisson), even if the team is steady.
        Volatility = Math.Clamp((_weeklyVariance - (1 / (7 * PerDay))) / Math.Pow(ErraticVariation, 2), 0, 1);

        var project = WithoutBulk([.. earlier, .. recent]);
        ProjectDays = project.Length;
        Trend = double.Lerp(RelativePace(project), RelativePace(project[^7..]), LastWeekWeight);
    }

    public WorkSchedule Schedule { get; }

    public double PerWorkingDay { get; }

    public double PerOtherDay { get; }

    /// <summary>The number of working days in the history.</summary>
    public int WorkingDays => _workingDays.Length;

    /// <summary>The mean of working days and other days.</summary>
    public double PerDay { get; }

    /// <summary>The days since the work began or resumed, as far as they are read.</summary>
    public int ProjectDays { get; }

    /// <summary>The expected pace, as a multiple of the pace of the history.</summary>
    public double Trend { get; }

    /// <summary>From 0 for a steady project to 1 for an erratic one.</summary>
    public double Volatility { get; }

    /// <param name="days">The tasks finished on each day. The last is yesterday.</param>
    /// <returns>Null if there is too little history.</returns>
    public static RecentPace? Of(long[] days, DateOnly today, WorkSchedule schedule)
    {
        var all = days.Select((tasks, i) => new Day(today.AddDays(i - days.Length), Math.Max(0, tasks)))
            .TakeLast(ProgressReader.DaysMax)
            .Where(day => !schedule.IsDayOff(day.Date))
            // A forecast doesn't count on work outside the team's working week.
            .Select(day => schedule.IsWorking(day.Date) == false ? day with { Tasks = 0 } : day)
            .ToArray();
        // Days before the work began, or before it resumed, say nothing about its pace.
        var recent = all.TakeLast(DaysMax).SkipWhile(day => day.Tasks <= 0).ToArray();
        if (recent.Length < DaysMin || recent.Count(day => day.Tasks > 0) < DaysWithProgressMin)
            return null;
        var start = all.Length - recent.Length;
        for (var i = start - 1; i >= 0 && start - i <= StalledDays; i--)
            if (all[i].Tasks > 0)
                start = i;
        return new RecentPace(all[start..^recent.Length], recent, schedule);
    }

    public bool IsWorking(DayOfWeek weekday) => _isWorking[(int)weekday];

    public bool IsWorking(DateOnly date) => Schedule.SpecialDates.GetValueOrDefault(date, IsWorking(date.DayOfWeek));

    /// <summary>The most tasks that the history has on a day like this one.</summary>
    public double MostOn(DateOnly date) => (IsWorking(date) ? _workingDays : _otherDays).Max();

    /// <summary>The relative error of the pace over the coming days, if the project stays as it is.</summary>
    public double ErrorOver(double days) => Math.Sqrt(_weeklyVariance * ((7.0 / _days) + (7 / days)));

    /// <summary>Both dates are included. Days off count as neither kind.</summary>
    public (int Working, int Other) CountDays(DateOnly from, DateOnly to)
    {
        var days = to.DayNumber - from.DayNumber + 1;
        var working = Enumerable
            .Range(0, 7)
            .Sum(day => IsWorking(from.AddDays(day).DayOfWeek) ? (days - day + 6) / 7 : 0);
        foreach (var (date, isWorking) in Schedule.SpecialDates.Where(day => day.Key >= from && day.Key <= to))
        {
            working += (isWorking ? 1 : 0) - (IsWorking(date.DayOfWeek) ? 1 : 0);
            days -= isWorking ? 0 : 1;
        }
        return (working, days - working);
    }

    double MeanOn(DateOnly date) => IsWorking(date) ? PerWorkingDay : PerOtherDay;

    /// <summary>Compares like days, so that the number of weekends in the range doesn't matter.</summary>
    double RelativePace(Day[] days) =>
        days.Sum(day => MeanOn(day.Date)) is var usual and > 0 ? days.Sum(day => day.Tasks) / usual : 1;

    static Day[] WithoutBulk(Day[] days)
    {
        var second = days.Select(day => day.Tasks).OrderDescending().ElementAt(1);
        return Array.ConvertAll(days, day => day.Tasks > BulkFactor * second ? day with { Tasks = second } : day);
    }

    static bool[] FindWorkingWeekdays(double[] days, DateOnly[] dates, WorkSchedule schedule)
    {
        double? Mean(DayOfWeek weekday) =>
            days.Where((_, i) => dates[i].DayOfWeek == weekday && !schedule.SpecialDates.ContainsKey(dates[i]))
                .Average(tasks => (double?)tasks);

        var week = Enum.GetValues<DayOfWeek>();
        var threshold = week.Average(Mean) / 2;
        // In a short history, every occurrence of a weekday can be a special day.
        return Array.ConvertAll(week, weekday =>
            schedule.IsWorking(weekday)
            ?? (Mean(weekday) is { } mean ? mean >= threshold : weekday is not (DayOfWeek.Saturday or DayOfWeek.Sunday))
        );
    }

    /// <summary>
    /// Days aren't independent: a holiday lasts a week, and a backlog of reviews is cleared later. So the variance comes
    /// from all runs of seven days (overlapping batch means), and from single days while there are few such runs.
    /// </summary>
    static double VarianceOfSum(double[] deviations, double daily)
    {
        var weeks = deviations.Length / 7.0;
        var weekly = Enumerable
            .Range(0, deviations.Length - 6)
            .Average(start => Math.Pow(deviations.Skip(start).Take(7).Sum(), 2));
        return ((weekly * weeks * weeks) + (DailyWeight * daily)) / (weeks - 1 + DailyWeight);
    }

    readonly record struct Day(DateOnly Date, double Tasks);
}
