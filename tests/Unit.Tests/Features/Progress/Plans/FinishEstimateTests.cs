using Pipeline.Features.Progress.Plans;

namespace Pipeline.Unit.Tests.Features.Progress.Plans;

/// <summary>These teams work on every day. Dates are given as days from today, which is day 1.</summary>
public sealed class FinishEstimateTests
{
    const int Seed = 1;

    static readonly DateOnly Today = new(2025, 3, 17);

    [Theory]
    [InlineData(7)]
    [InlineData(200)]
    public void A_constant_pace_gives_one_date_but_no_certainty(int days)
    {
        var work = Days(days, 100);
        Assert.Equal(new("ok", Day(30), Day(30), Day(30), 0.9), Forecast(work, 3000, due: 30));
        Assert.Equal(0.1, Forecast(work, 3000, due: 29).OnTimeChance);
    }

    [Fact]
    public void The_range_widens_with_the_variation_between_weeks()
    {
        int Width(long change)
        {
            long[] weeks = [.. Days(7, 100 + change), .. Days(7, 100 - change)];
            var forecast = Forecast([.. weeks, .. weeks], 2800);
            return forecast.FinishP90!.Value.DayNumber - forecast.FinishP10!.Value.DayNumber + 1;
        }
        Assert.Equal([1, 6, 29, 45], [Width(0), Width(10), Width(30), Width(60)]);
    }

    [Fact]
    public void The_expected_pace_weights_the_last_week_by_one_third_and_the_whole_project_by_two_thirds()
    {
        // The project's mean is 70, so the expected pace is 80.
        long[] work = [.. Days(28, 40), .. Days(28, 100)];
        Assert.Equal(Day(10), Forecast(work, 800).FinishP50);
        Assert.Equal(Day(11), Forecast(work, 801).FinishP50);
    }

    [Theory]
    [InlineData(13, 13)]
    [InlineData(14, 10)]
    public void Work_before_a_break_of_two_weeks_is_left_out(int pause, int finish) =>
        Assert.Equal(Day(finish), Forecast([.. Days(1, 100), .. Days(pause, 0), .. Days(28, 100)], 1000).FinishP50);

    [Fact]
    public void An_old_import_does_not_change_the_pace() =>
        Assert.Equal(Day(10), Forecast([50_000, .. Days(60, 100)], 1000).FinishP50);

    [Fact]
    public void The_dates_the_chance_and_the_projection_agree_for_erratic_projects()
    {
        var random = new Random(Seed);
        for (var i = 0; i < 200; i++)
        {
            long[] work = [.. Days(random.Next(7, 100), 0).Select(_ => (long)Math.Exp(5 * random.NextDouble()))];
            var left = random.Next(1, 1000);
            var projection = Outlook(work, left, due: null).Projection();
            var forecast = Forecast(work, left);
            Assert.Equal(forecast.FinishP10, projection.First(day => day.DoneP90 == left).Date);
            Assert.Equal(forecast.FinishP50, projection.First(day => day.DoneP50 == left).Date);
            Assert.True(Forecast(work, left + 50).FinishP50 >= forecast.FinishP50, $"Seed {Seed}, project {i}");

            double? ChanceBy(DateOnly? date, int days = 0) =>
                Forecast(work, left, date!.Value.DayNumber - Today.DayNumber + 1 + days).OnTimeChance;
            Assert.True(ChanceBy(forecast.FinishP50, -1) < 0.5, $"Seed {Seed}, project {i}");
            Assert.True(ChanceBy(forecast.FinishP50) >= 0.5, $"Seed {Seed}, project {i}");
            Assert.Equal(0.9, ChanceBy(forecast.FinishP90));
        }
    }

    static DateOnly Day(int number) => Today.AddDays(number - 1);

    static long[] Days(int count, long tasks) => [.. Enumerable.Repeat(tasks, count)];

    static Forecast Forecast(long[] work, int left, int? due = null) => Outlook(work, left, due).Progress().Forecast;

    static ProjectOutlook Outlook(long[] work, int left, int? due)
    {
        var plan = new Plan(left, due is { } day ? Day(day) : null);
        return new(new("p", null, plan, false, false, 0, 0, [0], [.. work, 0], 0), Today);
    }
}
