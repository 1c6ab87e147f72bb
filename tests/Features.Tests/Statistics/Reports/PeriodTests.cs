using System.Globalization;
using Pipeline.Features.Statistics.Windows;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.Statistics.Reports;

public sealed class PeriodTests
{
    static readonly TimeZoneInfo Berlin = TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin");

    /// <summary>31 March 2026 is a Tuesday, two days after Berlin's clocks moved from UTC+1 to UTC+2.</summary>
    [Theory]
    [InlineData("today", "03-30 22:00 to 03-31 10:15", "03-29 22:00 to 03-30 10:15")]
    [InlineData("yesterday", "03-29 22:00 to 03-30 22:00", "03-28 23:00 to 03-29 22:00")]
    [InlineData("this_week", "03-29 22:00 to 03-31 10:15", "03-22 23:00 to 03-24 11:15")]
    [InlineData("last_week", "03-22 23:00 to 03-29 22:00", "03-15 23:00 to 03-22 23:00")]
    [InlineData("this_month", "02-28 23:00 to 03-31 10:15", "01-31 23:00 to 02-28 23:00")]
    [InlineData("last_month", "01-31 23:00 to 02-28 23:00", "12-31 23:00 to 01-31 23:00")]
    [InlineData("last_7_days", "03-24 23:00 to 03-31 10:15", "03-17 23:00 to 03-24 11:15")]
    [InlineData("last_30_days", "03-01 23:00 to 03-31 10:15", "01-30 23:00 to 03-01 11:15")]
    [InlineData("last_90_days", "12-31 23:00 to 03-31 10:15", "10-02 22:00 to 12-31 11:15")]
    public void A_period_follows_the_local_calendar_and_the_previous_one_ends_at_the_same_point(
        string name,
        string expected,
        string expectedPrevious
    )
    {
        var window = Periods.Resolve(name, Utc("2026-03-31 10:15"), Berlin);

        Assert.Equal((expected, expectedPrevious), (Text(window), Text(Periods.Previous(window, name, Berlin))));
    }

    [Fact]
    public void The_last_15_minutes_of_a_day_belong_to_that_day() =>
        Assert.Equal(
            "03-31 00:00 to 04-01 00:00",
            Text(Periods.Resolve("today", Utc("2026-04-01 00:00"), TimeZoneInfo.Utc))
        );

    [Theory]
    [InlineData("2026-03-01 00:00", "2026-05-01 00:00", "01-01 00:00 to 03-01 00:00")]
    [InlineData("2026-03-10 00:00", "2026-03-13 00:00", "03-07 00:00 to 03-10 00:00")]
    [InlineData("2026-03-10 08:00", "2026-03-10 10:30", "03-10 05:30 to 03-10 08:00")]
    public void The_previous_window_of_a_range_has_the_same_number_of_months_days_or_minutes(
        string from,
        string to,
        string expected
    ) => Assert.Equal(expected, Text(Periods.Previous((Utc(from), Utc(to)), null, TimeZoneInfo.Utc)));

    [Theory]
    [InlineData("period=last_year")]
    [InlineData("period=LAST_MONTH")]
    [InlineData("period=today&days=3")]
    [InlineData("period=today&from=2026-01-01")]
    public async Task A_period_is_rejected_if_it_is_unknown_or_combined_with_dates(string query)
    {
        var response = await (await StatisticsHost.GetAsync()).GetAsync($"/api/v1/stats/people?{query}");

        response.AssertProblem(400, "invalid_parameter");
        Assert.Equal("period", response.Json.GetProperty("parameter").GetString());
    }

    [Fact]
    public async Task Last_month_in_weekly_buckets_starts_on_the_first_and_not_on_a_Monday()
    {
        var response = await (await StatisticsHost.GetAsync()).GetAsync(
            "/api/v1/stats/projects/p/throughput?period=last_month&bucket=week"
        );

        var window = response.Json.GetProperty("window");
        var from = window.GetProperty("from").GetDateTime();
        Assert.Equal((1, from.AddMonths(1)), (from.Day, window.GetProperty("to").GetDateTime()));
    }

    static DateTime Utc(string text) =>
        DateTime.SpecifyKind(DateTime.Parse(text, CultureInfo.InvariantCulture), DateTimeKind.Utc);

    static string Text((DateTime From, DateTime To) window) =>
        string.Create(CultureInfo.InvariantCulture, $"{window.From:MM-dd HH:mm} to {window.To:MM-dd HH:mm}");
}
