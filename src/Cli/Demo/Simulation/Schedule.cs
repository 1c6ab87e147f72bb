namespace Pipeline.Cli.Demo.Simulation;

/// <summary>A period of work without a break, in Unix milliseconds. The end is exclusive.</summary>
readonly record struct WorkPeriod(long StartMs, long EndMs);

/// <summary>
/// Generates the users' working hours. They depend only on the users, days, presence and seed, so runs with different
/// event rates have the same hours.
/// </summary>
static class Schedule
{
    const long MinuteMs = 60_000,
        DayMs = 24 * 60 * MinuteMs;

    /// <summary>
    /// Returns the range of days to simulate, with an exclusive end. The range is padded, because a local day starts up
    /// to 12 hours before or after the UTC day.
    /// </summary>
    public static (int First, int End) GetDayRange(SimulationOptions options) => (-1, options.Days + 2);

    /// <summary>Fills the list with the user's work periods on a day, in order. A day off has none.</summary>
    public static void Fill(List<WorkPeriod> periods, SimulationOptions options, int user, Habits habits, int day)
    {
        periods.Clear();
        var midnight = (options.FromMs / DayMs * DayMs) + (day * DayMs);
        var weekday = DateTimeOffset.FromUnixTimeMilliseconds(midnight).DayOfWeek;
        if (!habits.WorksOn(weekday, day))
            return;
        var rng = SeededRandom.Create(options.Seed, RandomStream.Schedule, user, day);
        // The user may be sick, on holiday or busy with other work.
        if (!rng.NextBool(options.Presence * 0.94))
            return;
        var start = midnight + (long)((habits.StartMinute - habits.ZoneMinutes + (12 * rng.Normal())) * MinuteMs);
        var workMinutes = habits.Hours * rng.Between(0.85, 1.1) * 60;
        var firstHalfMinutes = workMinutes * rng.Between(0.45, 0.6);
        start = AddHalfDay(periods, ref rng, start, firstHalfMinutes, habits.FocusMinutes);
        if (habits.Hours > 5)
            start += (long)(rng.Between(25, 65) * MinuteMs);
        AddHalfDay(periods, ref rng, start, workMinutes - firstHalfMinutes, habits.FocusMinutes);
        Clamp(periods, options);
    }

    /// <summary>Adds half a day of work, with a short break about every <paramref name="focusMinutes"/>.</summary>
    /// <returns>The end of the last break.</returns>
    static long AddHalfDay(
        List<WorkPeriod> periods,
        ref SeededRandom rng,
        long start,
        double minutes,
        double focusMinutes
    )
    {
        var end = start + (long)(minutes * MinuteMs);
        while (start < end)
        {
            var pause = Math.Min(end, start + (long)(focusMinutes * rng.Between(0.6, 1.4) * MinuteMs));
            periods.Add(new WorkPeriod(start, pause));
            start = pause + (long)(rng.Between(5, 20) * MinuteMs);
        }
        return start;
    }

    static void Clamp(List<WorkPeriod> periods, SimulationOptions options)
    {
        for (var i = periods.Count - 1; i >= 0; i--)
        {
            var (start, end) = periods[i];
            periods[i] = new WorkPeriod(Math.Max(start, options.FromMs), Math.Min(end, options.UntilMs));
            if (periods[i].EndMs <= periods[i].StartMs)
                periods.RemoveAt(i);
        }
    }

    public static double SumWorkedHours(SimulationOptions options)
    {
        var periods = new List<WorkPeriod>();
        var ms = 0L;
        for (var user = 0; user < options.Users; user++)
        {
            var habits = Habits.Generate(options, user);
            for (var (day, end) = GetDayRange(options); day < end; day++)
            {
                Fill(periods, options, user, habits, day);
                foreach (var (from, to) in periods)
                    ms += to - from;
            }
        }
        return ms / 3_600_000.0;
    }
}
