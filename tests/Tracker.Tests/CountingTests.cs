using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Tracker.Tests;

/// <summary>For whom and for how long a real browser's events count.</summary>
public sealed class CountingTests(TrackerFixture fixture)
{
    [Fact]
    [Slow]
    public async Task Only_events_after_input_earn_time_and_they_count_when_they_occurred_even_a_month_later()
    {
        var result = await fixture.RunAndVerifyAsync("Counting/timer", 1, TimeSpan.FromDays(30));

        var statistics = await fixture.GetAsync("events/stats/timer");
        var window = $"from={result.Began.AddDays(-31):yyyy-MM-dd}&to={result.Began.AddDays(-28):yyyy-MM-dd}";
        var timesheet = await fixture.GetAsync($"stats/timesheet/summary?user_id=timer&{window}");
        Assert.Equal(0, result.Dropped);
        // One slot for each of the five kinds of input.
        Assert.Equal(50, (double)statistics["active_time_s"]!);
        Assert.Equal(50, (double)timesheet["total"]!["payable_hours"]! * 3600, 0);
    }

    [Fact]
    [Release]
    public async Task Unsent_events_reach_only_their_own_server_and_tenant_also_after_their_key_was_rotated()
    {
        await Scenario.RequireBrowserAsync();
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync([.. Scenario.AllowedOrigins, ("Pipeline__Auth__Mode", "Keys")]);
        var admin = KeyIn((await pipeline.CommandAsync("Cli", ["keys", "init"])).Output);
        var acme = await KeysAsync("add", "tool", "--role", "producer", "--tenant", "acme");
        var other = await KeysAsync("add", "tool", "--role", "producer", "--tenant", "other");
        var rotated = await KeysAsync("rotate", acme.Split('_')[1], "--overlap-hours", "0");

        var result = await Scenario.RunAsync(
            "Counting/destinations",
            "p",
            ingest.Url,
            ingest.Url,
            acme,
            rotated,
            other
        );

        await pipeline.WaitUntilStoredAsync();
        var rows = await pipeline.Database.RowsAsync("SELECT event_id, tenant, tool FROM pipeline.events", row =>
            (Id: row.GetGuid(0), Tenant: row.GetString(1), Tool: row.GetString(2))
        );
        Assert.Empty(result.Console);
        Assert.Equal(result.Stored.Order(), rows.Select(e => e.Id).Order());
        Assert.All(rows, e => Assert.Equal(e.Tool, e.Tenant));

        async Task<string> KeysAsync(params string[] arguments) =>
            KeyIn(
                (
                    await pipeline.CommandAsync(
                        "Cli",
                        ["keys", .. arguments, "--url", $"{ingest.Url}"],
                        ("PIPELINE_API_KEY", admin)
                    )
                ).Output
            );
    }

    static string KeyIn(string output)
    {
        var key = Regex.Match(output, "plk_[0-9a-f]{12}_[0-9A-Za-z_-]{43}");
        Assert.True(key.Success, output);
        return key.Value;
    }
}
