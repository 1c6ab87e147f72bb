using Pipeline.Features.People.Calendar;
using Pipeline.Features.Statistics.Completeness;

namespace Pipeline.Features.Progress.Plans;

/// <summary>
/// The tasks that a project finished on its recent whole days. The team's working weekdays are kept apart from the
/// others, so that a weekend neither lowers the pace nor counts as variation. Days off are left out. With a plan in
/// objects, this class and <see cref="FinishSimulation"/> treat each object as a task.
/// </summary>
sealed class RecentPace
{
    public const int DaysMax = CompletenessScope.RecentDays;

    /// <summary>Every weekday must have occurred once.</summary>
    const int DaysMin = 7;

    /// <summary>A team that reviews once a week has this many.</summary>
    const int DaysWithProgressMin = 4;

    /// <summary>The variation between days counts as much as this many weeks of variation between weeks.</summary>
    const double DailyWeight = 0.5;

    /// <summary>
    /// An unsteady pace also drifts more in the future. This factor was fitted to public commit logs, not to annotation
    /// work.
    /// </summary>
    const double DriftFactor = 7;

    /// <summary>A few days of bulk changes would otherwise stretch the range over centuries.</summary>
    const double UncertaintyMax = 1.2;

    /// <summary>A day with this many times the tasks of every other day is an import or a bulk change.</summary>
    const int BulkFactor = 5;

    readonly bool[] _isWorking;
    readonly double[] _workingDays;
    readonly double[] _otherDays;

    RecentPace(double[] days, DateOnly[] dates, WorkSchedule schedule)
    {
        Schedule = schedule;
        var sorted = days.Order().ToArray();
        if (sorted[^1] > BulkFactor * sorted[^2])
            days[Array.IndexOf(days, sorted[^1])] = sorted[^2];

        _isWorking = FindWorkingWeekdays(days, dates, schedule);
        _workingDays = [.. days.Where((_, i) => IsWorking(dates[i]))];
        _otherDays = [.. days.Where((_, i) => !IsWorking(dates[i])).DefaultIfEmpty()];
        PerWorkingDay = _workingDays.Average();
        PerOtherDay = _otherDays.Average();

        double[] deviations = [.. days.Select((n, i) => n - (IsWorking(dates[i]) ? PerWorkingDay : PerOtherDay))];
        var daily = deviations.Sum(d => d * d) * WorkingDays / Math.Max(1, WorkingDays - 1);
        var variance = VarianceOfSum(deviations, daily);
        var error = Math.Sqrt(variance) / days.Sum();
        DailySpread = variance < daily ? Math.Sqrt(variance / daily) : 1;
        Uncertainty = Math.Min(UncertaintyMax, double.Hypot(error, DriftFactor * error * error));
    }

    public WorkSchedule Schedule { get; }

    public double PerWorkingDay { get; }

    public double PerOtherDay { get; }

    /// <summary>The number of working days in the history.</summary>
    public int WorkingDays => _workingDays.Length;

    /// <summary>The standard deviation of the logarithm of the future pace.</summary>
    public double Uncertainty { get; }

    /// <summary>
    /// The share of a day's deviation from the pace that later days don't make up for. It is below 1 if weeks are
    /// steadier than their days, such as when a reviewer catches up after a day off.
    /// </summary>
    double DailySpread { get; }

    /// <param name="days">The tasks finished on each day. The last is yesterday.</param>
    /// <returns>Null if there is too little history.</returns>
    public static RecentPace? Of(long[] days, DateOnly today, WorkSchedule schedule)
    {
        var recent = days.Select((tasks, i) => (Tasks: Math.Max(0.0, tasks), Date: today.AddDays(i - days.Length)))
            .Where(day => !schedule.IsDayOff(day.Date))
            .TakeLast(DaysMax)
            // A forecast doesn't count on work outside the team's working week.
            .Select(day => schedule.IsWorking(day.Date) == false ? day with { Tasks = 0 } : day)
            // Days before the work began, or before it resumed, say nothing about its pace.
            .SkipWhile(day => day.Tasks <= 0)
            .ToList();
        return recent.Count >= DaysMin && recent.Count(day => day.Tasks > 0) >= DaysWithProgressMin
            ? new RecentPace([.. recent.Select(day => day.Tasks)], [.. recent.Select(day => day.Date)], schedule)
            : null;
    }

    public bool IsWorking(DayOfWeek weekday) => _isWorking[(int)weekday];

    public bool IsWorking(DateOnly date) => Schedule.SpecialDates.GetValueOrDefault(date, IsWorking(date.DayOfWeek));

    /// <summary>The past days that stand in for a future day.</summary>
    public double[] DaysLike(DateOnly date)
    {
        var (days, mean) = IsWorking(date) ? (_workingDays, PerWorkingDay) : (_otherDays, PerOtherDay);
        return [.. days.Select(tasks => mean + (DailySpread * (tasks - mean)))];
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
}
