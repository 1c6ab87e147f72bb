using Pipeline.Features.People.Calendar;
using Pipeline.Features.Progress.Plans;

namespace Pipeline.Unit.Tests.Features.Progress.Plans;

/// <summary>Today is Monday, 17 March 2025. The team finishes ten tasks a day, and 70 are due on the 25th.</summary>
public sealed class CalendarForecastTests
{
    [Theory]
    [InlineData(17, 17, false, 26, 6)]
    [InlineData(13, 18, false, 27, 5)]
    [InlineData(20, 23, false, 27, 5)]
    [InlineData(26, 31, false, 25, 7)]
    [InlineData(22, 23, true, 23, 9)]
    [InlineData(18, 18, true, 25, 7)]
    [InlineData(15, 15, true, 25, 7)]
    [InlineData(-20, 16, false, 25, 7)]
    public void Special_days_move_the_finish_date_but_do_not_change_the_pace(
        int from,
        int to,
        bool isWorking,
        int finish,
        int daysLeft
    )
    {
        var project = Outlook([new(March(from), March(to), isWorking)]).Progress();

        Assert.Equal(
            new("ok", March(finish), March(finish), March(finish), finish <= 25 ? 0.9 : 0.1),
            project.Forecast
        );
        Assert.Equal(
            (10, 70.0 / daysLeft, 5),
            (project.Pace!.PerDay, project.Pace.NeededPerDay, project.Pace.Weekdays.Count)
        );
    }

    [Fact]
    public void The_projection_is_flat_on_days_off() =>
        Assert.Equal(
            [0, 10, 10, 10, 20, 30, 30, 40, 50, 60, 70],
            Outlook([new(March(17), March(17)), new(March(19), March(20)), new(March(22), March(22), true)])
                .Projection()
                .Select(day => day.DoneP50)
        );

    [Fact]
    public void No_work_is_expected_outside_the_working_weekdays()
    {
        var project = Outlook([], ["monday", "tuesday"]).Progress();
        Assert.Equal(["monday", "tuesday"], project.Pace!.Weekdays);
        Assert.Equal((March(17 + 21), 17.5), (project.Forecast.FinishP50, project.Pace.NeededPerDay));
        Assert.Equal("too_little_history", Outlook([], ["sunday"]).Progress().Forecast.Code);
    }

    [Fact]
    public void A_break_of_a_year_delays_the_finish_by_a_year()
    {
        var project = Outlook([new(March(17), March(16 + 364))]).Progress();
        Assert.Equal((March(25 + 364), null), (project.Forecast.FinishP50, project.Pace!.NeededPerDay));
    }

    [Fact]
    public void A_weekday_that_was_always_a_day_off_stays_a_working_weekday()
    {
        var fridays = Enumerable.Range(0, 8).Select(week => March(14 - (7 * week)));
        Assert.Equal(
            March(25),
            Outlook([.. fridays.Select(day => new SpecialDays(day, day))]).Progress().Forecast.FinishP50
        );
    }

    static DateOnly March(int day) => new DateOnly(2025, 3, 1).AddDays(day - 1);

    static ProjectOutlook Outlook(SpecialDays[] special, string[]? weekdays = null)
    {
        bool Worked(DateOnly day) =>
            Array.Find(special, days => days.From <= day && day <= days.To)?.IsWorking
            ?? day.DayOfWeek is not (DayOfWeek.Saturday or DayOfWeek.Sunday);

        long[] finished = [.. Enumerable.Range(17 - 90, 90).Select(day => Worked(March(day)) ? 10 : 0), 0];
        var history = new ProjectHistory("p", null, new(70, March(25)), false, false, 0, 0, [0], finished, -1)
        {
            Schedule = new(new(null, weekdays, special)),
        };
        return new ProjectOutlook(history, March(17));
    }
}
