namespace Pipeline.Features.Progress.Plans;

/// <summary>
/// The finish date, its 80 % range and the chance of meeting a deadline. Each date is the day on which the expected
/// pace reaches a multiple of the tasks left. The README of this feature has the back-tests of the constants.
/// </summary>
/// <remarks>
/// <para>
/// The time left is the tasks left at the expected pace. Weekdays that aren't working weekdays keep their own, lower
/// pace. For the expected date, it is multiplied by exp(0.3 × volatility × (age − time left) ÷ (age + time left)),
/// where the age is the days of the project's pace.
/// </para>
/// <para>
/// The range allows for the sampling error of the pace and for the volatility. At its widest, it reaches from 0.37
/// times that corrected time to 1.57 times plus three days. A team that finishes the same number every day gets one
/// date.
/// </para>
/// </remarks>
sealed class FinishEstimate
{
    /// <summary>In the back-tests, chances beyond these limits came true less often than they claimed.</summary>
    public const double ChanceMin = 0.1,
        ChanceMax = 0.9;

    /// <summary>The most that an erratic project's range reaches before and after the date, on a log scale.</summary>
    const double EarlySpread = 1,
        LateSpread = 0.45;

    /// <summary>An erratic project can pause however little is left, so its range ends this much later.</summary>
    const double PauseDays = 3;

    /// <summary>
    /// Erratic projects tend to speed up while most of the work is ahead, and to slow down near the end. This is the
    /// largest correction, on a log scale.
    /// </summary>
    const double StageEffect = 0.3;

    /// <summary>The 90th percentile of the standard normal distribution.</summary>
    const double Normal90 = 1.28;

    /// <summary>Rounding errors must not move a finish from the end of one day to the next.</summary>
    const double Tolerance = 1e-9;

    const int DaysMax = 36_500;

    readonly RecentPace _pace;
    readonly DateOnly _today;
    readonly long _left;

    /// <summary>Today counts as a whole day, of whose expected tasks these are already done.</summary>
    readonly double _doneToday;

    /// <summary>The time needed, as multiples of the time at the expected pace.</summary>
    readonly double _early,
        _expected,
        _late;

    public FinishEstimate(RecentPace pace, DateOnly today, long left, long doneToday)
    {
        (_pace, _today, _left) = (pace, today, left);
        _doneToday = Math.Min(doneToday, ExpectedBy(today));
        var daysLeft = Work / (pace.Trend * pace.PerDay);
        var stage = (pace.ProjectDays - daysLeft) / (pace.ProjectDays + daysLeft);
        _expected = Math.Exp(StageEffect * pace.Volatility * stage);

        var noise = Normal90 * pace.ErrorOver(Math.Max(1, daysLeft));
        double Spread(double max) => Math.Exp(Math.Min(max, double.Hypot(noise, max * pace.Volatility)));
        _early = _expected / Spread(EarlySpread);
        _late = (_expected * Spread(LateSpread)) + (PauseDays * pace.Volatility / daysLeft);
    }

    public DateOnly RangeStart => Finish(_early);

    public DateOnly Median => Finish(_expected);

    public DateOnly RangeEnd => Finish(_late);

    /// <summary>The tasks left at the start of today.</summary>
    double Work => (_left + _doneToday) * (1 - Tolerance);

    /// <summary>A logistic curve through 10, 50 and 90 % at the start, the median and the end of the range.</summary>
    public double ChanceBy(DateOnly date)
    {
        var margin = Math.Log(ExpectedBy(date) / (Work * _expected));
        var spread = Math.Log(margin < 0 ? _expected / _early : _late / _expected);
        var chance = 1 / (1 + Math.Pow(9, -margin / Math.Max(Tolerance * Tolerance, spread)));
        return Math.Clamp(Math.Floor(chance * 1000) / 1000, ChanceMin, ChanceMax);
    }

    /// <summary>The further tasks that are done by the end of a day, with their 80 % range.</summary>
    public (long Low, long Median, long High) DoneBy(DateOnly date)
    {
        var tasks = ExpectedBy(date) / (1 - Tolerance);
        long Done(double time) => (long)Math.Clamp((tasks / time) - _doneToday, 0, _left);
        return (Done(_late), Done(_expected), Done(_early));
    }

    double ExpectedBy(DateOnly date)
    {
        var (working, other) = _pace.CountDays(_today, date);
        return _pace.Trend * ((working * _pace.PerWorkingDay) + (other * _pace.PerOtherDay));
    }

    /// <summary>A binary search, because the calendar makes the days unequal.</summary>
    DateOnly Finish(double time)
    {
        var (first, last) = (0, DaysMax);
        while (first < last)
        {
            var middle = (first + last) / 2;
            (first, last) = ExpectedBy(_today.AddDays(middle)) >= Work * time ? (first, middle) : (middle + 1, last);
        }
        return _today.AddDays(first);
    }
}
