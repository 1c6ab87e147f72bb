using System.Globalization;
using Pipeline.Analysis.Schedules;
using Pipeline.Metrics;

namespace Pipeline.Unit.Tests.Analysis.Schedules;

public sealed class DueTimesTests
{
    static DateTime Time(string text) =>
        DateTime.Parse(
            text,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AdjustToUniversal | DateTimeStyles.AssumeUniversal
        );

    [Theory]
    [InlineData("* * * * *", "2026-11-22 10:11:59", "2026-11-22 10:11")]
    [InlineData("10 4 * * *", "2026-11-22 04:09:59", "2026-11-21 04:10")]
    [InlineData("10 4 * * *", "2026-11-22 04:10:00", "2026-11-22 04:10")]
    [InlineData("*/15 * * * *", "2026-11-22 10:14", "2026-11-22 10:00")]
    [InlineData("5/20 * * * *", "2026-11-22 10:50", "2026-11-22 10:45")]
    [InlineData("0 8-18/5 * * *", "2026-11-22 23:00", "2026-11-22 18:00")]
    [InlineData("0 0 31 * *", "2026-11-22 10:00", "2026-10-31 00:00")]
    [InlineData("0 0 29 2 *", "2026-11-22 10:00", "2024-02-29 00:00")]
    [InlineData("30 4 * * 1", "2026-11-22 10:00", "2026-11-16 04:30")]
    [InlineData("0 0 * * 7", "2026-11-22 10:00", "2026-11-22 00:00")]
    [InlineData("0 0 * * 0", "2026-11-22 10:00", "2026-11-22 00:00")]
    [InlineData("0 0 1,15 * 5", "2026-11-22 10:00", "2026-11-20 00:00")]
    [InlineData("0 0 1 1 *", "2026-11-22 10:00", "2026-01-01 00:00")]
    [InlineData("0 */24 * * *", "2026-11-22 10:00", "2026-11-22 00:00")]
    [InlineData("*/15,50 * * * *", "2026-11-22 10:55", "2026-11-22 10:50")]
    [InlineData("*/15,50 * * * *", "2026-11-22 10:49", "2026-11-22 10:45")]
    [InlineData(" 0  0 * * *\n", "2026-11-22 10:00", "2026-11-22 00:00")]
    [InlineData("59 23 * * *", "2026-03-01 00:00", "2026-02-28 23:59")]
    [InlineData("11 20 * 2 *", "2026-02-01 11:00", "2025-02-28 20:11")]
    [InlineData("7 16 * */6 *", "2026-01-01 03:10", "2025-07-31 16:07")]
    public void The_latest_due_time_is_found(string cron, string now, string due) =>
        Assert.Equal(Time(due), DueTimes.Parse(cron).GetPreviousOccurrence(Time(now)));

    [Theory]
    [InlineData("* * * *", "five")]
    [InlineData("60 * * * *", "minute")]
    [InlineData("* 24 * * *", "hour")]
    [InlineData("* * 0 * *", "days of month")]
    [InlineData("* * * 13 *", "month")]
    [InlineData("* * * * 8", "days of week")]
    [InlineData("*/0 * * * *", "minute")]
    [InlineData("a * * * *", "minute")]
    [InlineData("0 H * * *", "H")]
    [InlineData("1,,2 * * * *", "minute")]
    [InlineData("-1 * * * *", "minute")]
    [InlineData("1/2/3 * * * *", "minute")]
    [InlineData("0 0 30 2 *", "never")]
    public void An_invalid_expression_names_the_field(string cron, string named) =>
        Assert.Contains(
            named,
            Assert.Throws<FormatException>(() => DueTimes.Parse(cron)).Message,
            StringComparison.OrdinalIgnoreCase
        );

    [Fact]
    public void Due_times_follow_daylight_saving_time()
    {
        var berlin = DueTimes.Parse("30 4 * * *", TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin"));
        Assert.Equal(Time("2026-07-01 02:30"), berlin.GetPreviousOccurrence(Time("2026-07-01 12:00")));
        Assert.Equal(Time("2026-12-01 03:30"), berlin.GetPreviousOccurrence(Time("2026-12-01 12:00")));
    }

    [Theory]
    [InlineData("2026-03-29 00:59", "2026-03-28 01:30")]
    [InlineData("2026-03-29 01:00", "2026-03-29 01:00")]
    [InlineData("2026-03-29 12:00", "2026-03-29 01:00")]
    [InlineData("2026-10-25 01:00", "2026-10-25 00:30")]
    [InlineData("2026-10-25 12:00", "2026-10-25 00:30")]
    public void A_time_that_is_skipped_or_repeated_is_due_once(string now, string due) =>
        Assert.Equal(
            Time(due),
            DueTimes
                .Parse("30 2 * * *", TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin"))
                .GetPreviousOccurrence(Time(now))
        );

    [Theory]
    [InlineData("Africa/Cairo")]
    [InlineData("America/Santiago")]
    [InlineData("America/Havana")]
    [InlineData("Europe/Dublin")]
    public void A_run_at_midnight_is_due_at_the_start_of_each_day_even_if_the_clocks_skip_it(string name)
    {
        var zone = TimeZoneInfo.FindSystemTimeZoneById(name);
        var daily = DueTimes.Parse("0 0 * * *", zone);
        var starts = Enumerable
            .Range(0, 366)
            .Select(i => TimeBuckets.Begin(new DateOnly(2027, 1, 1).AddDays(i), zone))
            .ToList();

        Assert.Equal(starts.Skip(1), daily.After(starts[0]).Take(365));
        foreach (var (start, next) in starts.Zip(starts.Skip(1)))
            Assert.All([start, next.AddMinutes(-30)], now => Assert.Equal(start, daily.GetPreviousOccurrence(now)));
    }

    [Theory]
    [InlineData("Europe/Berlin")]
    [InlineData("Africa/Cairo")]
    [InlineData("Europe/Dublin")]
    public void An_hourly_schedule_is_due_once_in_every_hour(string name)
    {
        var start = Time("2027-01-01 00:05");
        Assert.Equal(
            Enumerable.Range(1, 8760).Select(hours => start.AddHours(hours)),
            DueTimes.Parse("5 * * * *", TimeZoneInfo.FindSystemTimeZoneById(name)).After(start).Take(8760)
        );
    }

    /// <summary>Compares with the definition: the latest minute that matches every field.</summary>
    [Fact]
    public void Due_times_agree_with_checking_every_minute()
    {
        var random = CurrentTest.NewRandom();
        for (var round = 0; round < 200; round++)
        {
            string Field(int min, int max) =>
                random.Next(4) switch
                {
                    0 => "*",
                    1 => $"*/{random.Next(1, 9)}",
                    2 => $"{random.Next(min, max + 1)}",
                    _ => $"{min}-{random.Next(min, max + 1)}",
                };
            var (minute, hour, day, month, weekday) = (
                Field(0, 59),
                Field(0, 23),
                Field(1, 28),
                Field(1, 12),
                Field(0, 6)
            );
            var now = new DateTime(
                2026,
                random.Next(1, 13),
                random.Next(1, 28),
                random.Next(24),
                random.Next(60),
                30,
                DateTimeKind.Utc
            );
            var found = DueTimes.Parse($"{minute} {hour} {day} {month} {weekday}").GetPreviousOccurrence(now);
            var time = new DateTime(now.Ticks - (now.Ticks % TimeSpan.TicksPerMinute), DateTimeKind.Utc);
            var isDue = Matcher(minute, hour, day, month, weekday);
            for (var steps = 0; steps < 400 * 1440 && !isDue(time); steps++)
                time = time.AddMinutes(-1);
            if (isDue(time))
                Assert.Equal(time, found);
            else
                Assert.True(found is null || found < time);
        }
    }

    static Func<DateTime, bool> Matcher(string minute, string hour, string day, string month, string weekday)
    {
        static bool[] Table(string field, int min) => [.. Enumerable.Range(0, 60).Select(v => Matches(field, v, min))];
        var (minutes, hours, months) = (Table(minute, 0), Table(hour, 0), Table(month, 1));
        var (days, weekdays) = (Table(day, 1), Table(weekday, 0));
        return time =>
            minutes[time.Minute]
            && hours[time.Hour]
            && months[time.Month]
            && (
                day[0] != '*' && weekday[0] != '*'
                    ? days[time.Day] || weekdays[(int)time.DayOfWeek]
                    : days[time.Day] && weekdays[(int)time.DayOfWeek]
            );
    }

    static bool Matches(string field, int value, int min) =>
        field.Split('/', '-') is var parts && field[0] == '*'
            ? parts.Length == 1 || (value - min) % int.Parse(parts[1], CultureInfo.InvariantCulture) == 0
        : parts.Length == 1 ? value == int.Parse(field, CultureInfo.InvariantCulture)
        : value >= int.Parse(parts[0], CultureInfo.InvariantCulture)
            && value <= int.Parse(parts[1], CultureInfo.InvariantCulture);
}
