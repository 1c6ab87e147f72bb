using System.Text.Json;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.Statistics.UserActivity;

public sealed class UserSummaryTests
{
    [Fact]
    public async Task The_summary_includes_the_previous_window_and_the_last_event()
    {
        var host = await StatisticsHost.GetAsync();
        await StatisticsHost.StoreAsync(host, "sum/ada", "sum-1", "2021-01-31T22:45Z", 1, activeSlots: 1);
        await StatisticsHost.StoreAsync(host, "sum/ada", "sum-1", "2021-01-31T23:00Z", 1, activeSlots: 6);
        await StatisticsHost.StoreAsync(host, "sum/ada", "sum-1", "2021-03-10T08:00Z", 1, activeSlots: 30);
        await StatisticsHost.StoreAsync(host, "sum/ada", "sum-2", "2021-03-10T08:00Z", 1, activeSlots: 36);
        await StatisticsHost.StoreAsync(host, "sum/ada", "sum-2", "2021-04-02T08:00Z", 1, activeSlots: 9);

        const string path = "/api/v1/stats/users/sum%2Fada/summary?from=2021-03-01&to=2021-03-31&tz=Europe/Berlin";
        var all = (await host.GetAsync(path)).Json;
        Assert.Equal((360, 60, 0), (Seconds(all, "current"), Seconds(all, "previous"), Seconds(all, "this_month")));
        Assert.Equal("2021-01-31T23:00:00Z", all.GetProperty("previous_window").GetProperty("from").GetString());
        Assert.Equal("2021-04-02T08:01:00Z", all.GetProperty("last_event_at").GetString());

        var one = (await host.GetAsync($"{path}&project_id=sum-1")).Json;
        Assert.Equal(300, Seconds(one, "current"));
        Assert.Equal("2021-03-10T08:01:00Z", one.GetProperty("last_event_at").GetString());
    }

    [Fact]
    public async Task Today_this_week_and_this_month_match_the_named_periods_in_the_time_zone()
    {
        var host = await StatisticsHost.GetAsync();
        for (var days = 0; days < 33; days++)
            await StatisticsHost.StoreAsync(host, "sum-ben", "sum-3", $"{DateTime.UtcNow.Date.AddDays(-days):O}", 1, 6);

        // Retry, because the two responses differ if the day ends between them.
        foreach (var period in (string[])["today", "this_week", "this_month"])
            await Until.DoneAsync(
                $"{period} equals the user's statistics",
                async () =>
                    (
                        Summary: (await host.GetAsync("/api/v1/stats/users/sum-ben/summary?tz=Etc/GMT%2B1")).Json,
                        Statistics: (
                            await host.GetAsync($"/api/v1/events/stats/sum-ben?period={period}&tz=Etc/GMT%2B1")
                        ).Json
                    ),
                both => Seconds(both.Summary, period) == both.Statistics.GetProperty("active_time_s").GetInt32()
            );
    }

    [Theory]
    [InlineData("")]
    [InlineData("from=2021-01-01")]
    [InlineData("from=2001-01-01&to=9998-12-31")]
    public async Task An_open_window_has_no_previous_window_and_an_unknown_user_is_not_an_error(string window)
    {
        var host = await StatisticsHost.GetAsync();
        var summary = (await host.GetAsync($"/api/v1/stats/users/unheard-of/summary?{window}")).Json;
        Assert.False(summary.GetProperty("known").GetBoolean());
        Assert.Equal(JsonValueKind.Null, summary.GetProperty("previous").ValueKind);
        Assert.Equal(JsonValueKind.Null, summary.GetProperty("last_event_at").ValueKind);
    }

    static int Seconds(JsonElement summary, string part) =>
        summary.GetProperty(part).GetProperty("active_time_s").GetInt32();
}
