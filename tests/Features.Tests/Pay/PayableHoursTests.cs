using System.Text.Json.Nodes;

namespace Pipeline.Features.Tests.Pay;

[Slow]
public sealed class PayableHoursTests
{
    const string October = "from=2025-10-01&to=2025-10-31",
        November = "from=2025-11-01&to=2025-11-30";

    [Fact]
    public async Task Stated_hours_are_paid_exactly_and_assumed_times_are_marked_as_unknown()
    {
        await using var pipeline = await PayPipeline.StartAsync();
        Task<JsonNode> PayAsync(string query) => pipeline.GetAsync($"stats/timesheet/summary?rate=30&{query}");
        var rows = Enumerable
            .Range(0, 60)
            .Select(i => $"p{i % 15},month,2025-10-{28 + (i / 15)},{(i == 0 ? "6.23" : "7.33")},{i}\n");
        await pipeline.ImportAsync($"Name,Project,Date,Hours,Boxes\n{string.Concat(rows)}", "Asia/Shanghai");
        Assert.Equal("438.7 13161", Total(await PayAsync($"{October}&tz=Asia/Shanghai")));

        await pipeline.ImportAsync(
            "Name,Project,Date,Hours,Boxes\nada,streets,2025-11-03,8,3\nbo,streets,2025-11-30,16,0"
        );
        var ada = await PayAsync($"{November}&user_id=ada");
        Assert.Equal("8 240", Total(ada));
        Assert.Equal(28_810 / 3600.0, (double)ada["total"]!["active_hours"]!);
        Assert.Equal("16 480", Total(await PayAsync($"{November}&user_id=bo")));
        Assert.Equal("0 0", Total(await PayAsync("from=2025-12-01&to=2025-12-31")));
        await AssertAssumedTimesAreMarkedAsync(pipeline);
        ada = await PayAsync($"{November}&user_id=ada");
        Assert.Equal("8.25 247.5", Total(ada));
        Assert.Equal("4 1", $"{ada["duration_outliers"]} {ada["unpaid_duration_outliers"]}");

        await pipeline.ImportAsync("Name,Project,Start,End,Boxes\ncy,streets,2025-10-31 23:00,2025-11-01 01:00,11");
        Assert.Equal("1 30", Total(await PayAsync($"{October}&user_id=cy")));
        Assert.Equal("1 30", Total(await PayAsync($"{November}&user_id=cy")));

        await pipeline.ImportAsync(
            """
            Name,Project,Start,End,Hours
            cy,streets,2025-10-31 23:00,2025-11-01 01:30,2.5
            di,streets,2025-10-31 23:00,2025-10-31 23:20,0.33
            di,streets,2025-10-31 23:20,2025-11-01 00:00,0.67
            di,streets,2025-11-01 00:00,2025-11-01 00:20,1
            di,streets,2025-11-01 00:20,2025-11-01 00:20,0.1
            """,
            query: "duration=Hours"
        );
        Assert.Equal("1.5 45", Total(await PayAsync($"{November}&user_id=cy")));
        Assert.Equal("1 30", Total(await PayAsync($"{October}&user_id=di")));
        Assert.Equal("1.1 33", Total(await PayAsync($"{November}&user_id=di")));
    }

    /// <summary>Ada has a row of 8 hours. This adds 15 minutes of tracked work, with one outlier.</summary>
    static async Task AssertAssumedTimesAreMarkedAsync(PayPipeline pipeline)
    {
        async Task AssertLatestAsync(bool isUnknown)
        {
            Assert.Equal(
                isUnknown,
                (bool)(await pipeline.GetAsync("stats/users/ada/summary"))["last_event_time_unknown"]!
            );
            foreach (var (list, query) in new[] { ("users", "search=ada"), ("projects", "user_id=ada") })
                Assert.Equal(
                    isUnknown,
                    (bool)(await pipeline.GetAsync($"{list}?{query}"))[list]![0]!["last_activity_time_unknown"]!
                );
        }
        var timeline = await pipeline.GetAsync($"stats/users/ada/timeline?{November}");
        Assert.Equal("28810 28800", $"{timeline["active_time_s"]} {timeline["time_unknown_s"]}");
        Assert.Empty(timeline["known_times"]!["intervals"]!.AsArray());
        await AssertLatestAsync(isUnknown: true);

        var end = new DateTime(2025, 11, 3, 16, 4, 59, DateTimeKind.Utc);
        await pipeline.TrackAsync(("ada", "streets", end, 899), ("ada", "streets", end, 7200));
        timeline = await pipeline.GetAsync($"stats/users/ada/timeline?{November}");
        var known = Assert.Single(timeline["known_times"]!["intervals"]!.AsArray())!;
        Assert.Equal("2025-11-03T15:50:00Z 900", $"{known["start"]} {known["duration_s"]}");
        Assert.Null((await pipeline.GetAsync($"stats/users/ada/timeline?{October}"))["known_times"]);
        await AssertLatestAsync(isUnknown: false);
        var hours = (await pipeline.GetAsync($"events/analysis/user-behavior/ada?{November}"))["by_hour"]!.AsArray();
        Assert.Equal([3600, 3000, 0], hours.Take(14..17).Select(hour => (int)hour!["time_unknown_s"]!));
    }

    static string Total(JsonNode summary) => $"{summary["total"]!["payable_hours"]} {summary["total"]!["amount"]}";
}
