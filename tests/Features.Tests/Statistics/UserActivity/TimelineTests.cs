using System.Globalization;
using System.Text.Json;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.Statistics.UserActivity;

public sealed class TimelineTests
{
    [Theory]
    [InlineData(
        "",
        "active 08:00:00 1200, pause 08:20:00 2400, active 09:00:00 800, pause 09:13:20 100, active 09:15:00 10"
    )]
    [InlineData("&gap_s=110", "active 08:00:00 1200, pause 08:20:00 2400, active 09:00:00 910")]
    [InlineData("&project_id=line-2", "active 08:00:00 300, pause 08:05:00 600, active 08:15:00 300")]
    public async Task Short_gaps_count_as_work_and_longer_ones_are_pauses(string filter, string expected)
    {
        var (host, user) = (await StatisticsHost.GetAsync(), $"line/{Guid.NewGuid()}");
        // The first gap is 90 s long and the last one 100 s. The first five minutes are in both projects.
        await StatisticsHost.StoreAsync(host, user, "line-1", "2021-03-01T08:00Z", 1, activeSlots: 81);
        await StatisticsHost.StoreAsync(host, user, "line-2", "2021-03-01T08:00Z", 1, activeSlots: 30);
        await StatisticsHost.StoreAsync(host, user, "line-2", "2021-03-01T08:15Z", 1, activeSlots: 30);
        await StatisticsHost.StoreAsync(host, user, "line-1", "2021-03-01T09:00Z", 1, activeSlots: 80);
        await StatisticsHost.StoreAsync(host, user, "line-1", "2021-03-01T09:15Z", 1, activeSlots: 1);

        Assert.Equal(expected, Describe(await ReadAsync(host, user, $"from=2021-03-01&to=2021-03-01{filter}")));
    }

    [Theory]
    [InlineData("Asia/Kathmandu", "2021-05-03", "2021-05-03T18:15Z")]
    [InlineData("Europe/Berlin", "2022-03-27", "2022-03-27T22:00Z")]
    [InlineData("Europe/Berlin", "2021-10-31", "2021-10-31T23:00Z")]
    public async Task Work_across_midnight_is_split_between_the_days(string zone, string date, string end)
    {
        var (host, user) = (await StatisticsHost.GetAsync(), $"night-{Guid.NewGuid()}");
        var midnight = DateTimeOffset.Parse(end, CultureInfo.InvariantCulture);
        // The gap before midnight counts only because of the work after it.
        await StatisticsHost.StoreAsync(host, user, "line-1", $"{midnight.AddMinutes(-15):O}", 1, activeSlots: 85);
        await StatisticsHost.StoreAsync(host, user, "line-1", end, 1, activeSlots: 6);

        var next = DateOnly.Parse(date, CultureInfo.InvariantCulture).AddDays(1);
        Assert.Equal(
            $"active {TimeOf(midnight.AddMinutes(-15))} 900",
            Describe(await ReadAsync(host, user, $"to={date}&tz={zone}"))
        );
        Assert.Equal(
            $"active {TimeOf(midnight)} 60",
            Describe(await ReadAsync(host, user, $"from={next:O}&to={next:O}&tz={zone}"))
        );
    }

    [Fact]
    public async Task An_unknown_user_has_no_intervals_and_a_long_window_is_rejected()
    {
        var host = await StatisticsHost.GetAsync();
        Assert.Equal(
            "",
            Describe(await ReadAsync(host, "unheard-of", "from=2021-10-01&to=2021-10-31&tz=Europe/Berlin"))
        );
        (await host.GetAsync("/api/v1/stats/users/u/timeline?days=32")).AssertProblem(400, "invalid_range");
        (await host.GetAsync("/api/v1/stats/users/u/timeline?from=2001-01-01")).AssertProblem(400, "invalid_range");
    }

    /// <summary>Also checks that the totals match the intervals and the user's statistics.</summary>
    static async Task<JsonElement> ReadAsync(IngestUnderTest host, string user, string query)
    {
        user = Uri.EscapeDataString(user);
        var timeline = (await host.GetAsync($"/api/v1/stats/users/{user}/timeline?{query}")).Json;
        var statistics = (await host.GetAsync($"/api/v1/events/stats/{user}?{query}")).Json;
        var seconds = timeline
            .GetProperty("intervals")
            .EnumerateArray()
            .ToLookup(i => i.GetProperty("kind").GetString(), i => i.GetProperty("duration_s").GetInt64());
        Assert.Equal(statistics.GetProperty("active_time_s").GetInt64(), seconds["active"].Sum());
        Assert.Equal(timeline.GetProperty("active_time_s").GetInt64(), seconds["active"].Sum());
        Assert.Equal(timeline.GetProperty("pause_time_s").GetInt64(), seconds["pause"].Sum());
        Assert.Equal(timeline.GetProperty("pauses").GetInt32(), seconds["pause"].Count());
        return timeline;
    }

    static string Describe(JsonElement timeline) =>
        string.Join(
            ", ",
            timeline
                .GetProperty("intervals")
                .EnumerateArray()
                .Select(i =>
                    $"{i.GetProperty("kind")} {TimeOf(i.GetProperty("start").GetDateTimeOffset())} {i.GetProperty("duration_s")}"
                )
        );

    static string TimeOf(DateTimeOffset time) => time.ToString("HH:mm:ss", CultureInfo.InvariantCulture);
}
