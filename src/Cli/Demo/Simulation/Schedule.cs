namespace Pipeline.Cli.Demo.Simulation;

/// <summary>A period of work without a break, in Unix milliseconds. The end is exclusive.</summary>
readonly record struct Stretch(long StartMs, long EndMs);

/// <summary>
/// Generates the users' working hours. They depend only on the users, days, presence and seed, so runs with different
/// event rates have the same hours.
/// </summary>
static class Schedule
{
    const long MinuteMs = 60_000,
        DayMs = 24 * 60 * MinuteMs;

    /// <summary>
    /// Returns the range of days that can have work, with an exclusive end. It has extra days, because a local day
    /// starts up to 12 hours before or after the UTC day.
    /// </summary>
    public static (int First, int End) Days(SimulationOptions options) => (-1, options.Days + 2);

    /// <summary>Fills the list with the user's work periods on a day, in order. A day off has none.</summary>
    public static void Fill(List<Stretch> stretches, SimulationOptions options, int user, Habits habits, int day)
    {
        stretches.Clear();
        var midnight = (options.FromMs / DayMs * DayMs) + (day * DayMs);
        var weekday = DateTimeOffset.FromUnixTimeMilliseconds(midnight).DayOfWeek;
        if (!habits.WorksOn(weekday, day))
            return;
        var chance = Chance.Of(options.Seed, Purpose.Schedule, user, day);
        // The user may be sick, on holiday or busy with other work.
        if (!chance.Is(options.Presence * 0.94))
            return;
        var start = midnight + (long)((habits.StartMinute - habits.ZoneMinutes + (12 * chance.Normal())) * MinuteMs);
        var work = habits.Hours * chance.Between(0.85, 1.1) * 60;
        var half = work * chance.Between(0.45, 0.6);
        start = Half(stretches, ref chance, start, half, habits.FocusMinutes);
        if (habits.Hours > 5)
            start += (long)(chance.Between(25, 65) * MinuteMs);
        Half(stretches, ref chance, start, work - half, habits.FocusMinutes);
        Clamp(stretches, options);
    }

    /// <summary>Adds half a day of work, with a short break about every <paramref name="focusMinutes"/>.</summary>
    /// <returns>The end of the last break.</returns>
    static long Half(List<Stretch> stretches, ref Chance chance, long start, double minutes, double focusMinutes)
    {
        var end = start + (long)(minutes * MinuteMs);
        while (start < end)
        {
            var pause = Math.Min(end, start + (long)(focusMinutes * chance.Between(0.6, 1.4) * MinuteMs));
            stretches.Add(new Stretch(start, pause));
            start = pause + (long)(chance.Between(5, 20) * MinuteMs);
        }
        return start;
    }

    static void Clamp(List<Stretch> stretches, SimulationOptions options)
    {
        for (var i = stretches.Count - 1; i >= 0; i--)
        {
            var (start, end) = stretches[i];
            stretches[i] = new Stretch(Math.Max(start, options.FromMs), Math.Min(end, options.UntilMs));
            if (stretches[i].EndMs <= stretches[i].StartMs)
                stretches.RemoveAt(i);
        }
    }

    /// <summary>Returns the total working hours of all users.</summary>
    public static double WorkedHours(SimulationOptions options)
    {
        var stretches = new List<Stretch>();
        var ms = 0L;
        for (var user = 0; user < options.Users; user++)
        {
            var habits = Habits.Draw(options, user);
            for (var (day, end) = Days(options); day < end; day++)
            {
                Fill(stretches, options, user, habits, day);
                foreach (var (from, to) in stretches)
                    ms += to - from;
            }
        }
        return ms / 3_600_000.0;
    }
}
