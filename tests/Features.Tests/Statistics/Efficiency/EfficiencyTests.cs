using System.Text.Json;
using Pipeline.Features.Tests.People.Team;
using Pipeline.Features.Tests.Progress.Attention;
using static Pipeline.Features.Tests.Progress.Attention.SteadyTeam;

namespace Pipeline.Features.Tests.Statistics.Efficiency;

/// <summary>The host has no InfluxDB.</summary>
[Collection(nameof(TeamHost))]
public sealed class EfficiencyTests(TeamHost host)
{
    const string Report = "stats/efficiency?from=2025-03-10&to=2025-03-11";

    [Fact]
    public async Task Work_is_reported_by_local_day_and_by_type_together_with_the_previous_window()
    {
        var team = await host.AddTeamAsync(
            Work(March(9, 9), 115, "old"),
            Work(March(10, 9), 55, "a"),
            Work(March(10, 9), 55, "a", action: "save"),
            Work(March(10, 9), 56, "a", action: "update"),
            Work(March(10, 20), 175, "b"),
            Work(March(10, 20), 175, "b", action: "save"),
            Work(March(11, 9), 355, "c", "polygon"),
            Error(March(11, 9), "ann", "An error has no annotation type.")
        );

        var report = await team.GetAsync($"{Report}&tz=Asia/Shanghai&bucket=day&group_by=annotation_type");

        const string fields = "active_time_s annotations_completed annotations_per_hour rework_rate measured.p50_ms";
        AssertValues([600, 3, 18, 0.5, 175_000], report, "current", fields);
        AssertValues([120, 1, 30, null, 115_000], report, "previous", fields);
        Assert.Equal("""["2025-03-10","2025-03-11"]""", $"{At(report, "dates")}");
        AssertValues([60, 1, 60, 1, 55_000], report, "series.0", fields);
        AssertValues([540, 2, 13.333, 0, 265_000], report, "series.1", fields);
        Assert.Equal(["box", "polygon"], Names(report));
        AssertValues([null, 2, null, 0.5, 115_000], report, "groups.0.current", fields);
        AssertValues([null, 1, null, null, 115_000], report, "groups.0.previous", fields);
        AssertValues([null, 0, null, null, null], report, "groups.1.previous", fields);
        var polygons = await team.GetAsync($"{Report}&annotation_type=polygon");
        AssertValues([null, 1, null, null, 355_000], polygons, "current", fields);
    }

    [Fact]
    public async Task Only_buckets_that_are_mostly_assisted_or_wholly_manual_are_compared()
    {
        string?[][] sourcesByHour =
        [
            ["model", "model", "manual"],
            ["manual", "manual"],
            ["model", "manual"],
            [null],
        ];
        var team = await host.AddTeamAsync(
            sourcesByHour.SelectMany(
                (sources, hour) =>
                    sources.Select((source, i) => Work(March(10, hour), 10 * (hour + 1), $"{hour}-{i}", source: source))
            )
        );

        var report = await team.GetAsync(Report);

        AssertValues([3, 10_000], report, "current.assisted", "count p50_ms");
        AssertValues([2, 20_000], report, "current.manual", "count p50_ms");
        AssertValues([3, 3 / 7.0, 8], report, "current", "objects_from_model assist_rate measured.count");
    }

    [Fact]
    public async Task The_objects_of_table_rows_count_but_their_times_are_not_measured()
    {
        var (timed, untimed) = (Work(March(10, 9), 600, "row"), Work(March(10, 8), 0, "count"));
        (timed.Data["statedMs"], untimed.Data["statedMs"]) = (600_000, 0);
        var team = await host.AddTeamAsync(timed, untimed, Work(March(10, 9), 20, "tracked"));

        const string fields = "annotations_completed objects_without_time measured.count measured.p50_ms";
        AssertValues([3, 1, 1, 20_000], await team.GetAsync(Report), "current", fields);
    }

    [Fact]
    public async Task Every_report_leaves_people_with_mostly_counts_out_of_the_pace()
    {
        var counts = Repeat(40, i => Work(March(10 + (i % 2), 8), i == 0 ? 600 : 0, $"{i}") with { UserId = "ben" })
            .ToList();
        counts.ForEach(count => count.Data["statedMs"] = (int)count.Data["duration"]!);
        var team = await host.AddTeamAsync([Work(March(10, 9), 355, "timed"), .. counts]);

        var report = await team.GetAsync($"{Report}&bucket=day&group_by=annotation_type");

        const string fields = "annotations_completed annotations_per_hour";
        AssertValues([41, 10], report, "current", fields);
        AssertValues([21, 10], report, "series.0", fields);
        AssertValues([20, null], report, "series.1", fields);
        AssertValues([40, null], await team.GetAsync($"{Report}&user_id=ben"), "current", fields);
        AssertValues([41, 10], await team.GetAsync("stats/projects"), "projects.0.work", fields);
        var people = await team.GetAsync("stats/people/summary?from=2025-03-10&to=2025-03-11");
        AssertValues([41, 10], people, "total", fields);
    }

    [Fact]
    public async Task Fast_work_without_durations_has_a_pace()
    {
        var team = await host.AddTeamAsync(Repeat(24, i => Work(March(10, 9).AddSeconds(5 * i), 0, $"{i}")));

        AssertValues([720], await team.GetAsync(Report), "current", "annotations_per_hour");
    }

    [Fact]
    public async Task Tools_have_percentiles_and_errors()
    {
        var team = await host.AddTeamAsync([
            .. Repeat(21, i =>
                new("performance", March(10, 9), "ann", "streets", "editor", new() { ["fps"] = 20 + i })
            ),
            .. Repeat(21, i => ToolAction("load", 1000 + (100 * i))),
            ToolAction("save", 300) with
            {
                Tool = "viewer",
            },
            Error(March(11, 9), "ben", "Timeout"),
        ]);

        var report = await team.GetAsync($"{Report}&group_by=tool");

        const string fields = "fps_p50 fps_p5 load_p50_ms load_p95_ms save_p50_ms errors";
        Assert.Equal(["editor", "viewer"], Names(report));
        AssertValues([30, 21, 2000, 2900, null, 1], report, "groups.0.current", fields);
        AssertValues([null, null, null, null, 300, 0], report, "groups.1.current", fields);
        var editor = await team.GetAsync($"{Report}&tool=editor&bucket=day");
        AssertValues([30, 21, 2000, 2900, null, 0], editor, "series.0", fields);
    }

    [Fact]
    public async Task Groups_are_limited_but_totals_are_not()
    {
        var team = await host.AddTeamAsync(Repeat(104, i => Work(March(10), 5, $"{i}", $"type-{Math.Min(i, 102)}")));

        var report = await team.GetAsync($"{Report}&group_by=annotation_type");

        Assert.Equal((100, "type-102"), (Names(report).Length, Names(report)[0]));
        Assert.Equal(3, At(report, "groups_omitted").GetInt32());
        AssertValues([104], report, "current", "annotations_completed");
    }

    [Theory]
    [InlineData("user_id=ann", "box", 2, 4)]
    [InlineData("project_id=fields", "polygon", 1, 5)]
    public async Task A_bound_key_gets_its_own_work_under_all_merged_ids(string bounds, string type, int count, int day)
    {
        var team = await host.AddTeamAsync(
            Work(March(4), 5, "a") with
            {
                UserId = "alt",
            },
            Work(March(5), 5, "b") with
            {
                UserId = "ben",
                ProjectId = "fields",
            },
            Work(March(6), 5, "c") with
            {
                UserId = "cy",
            },
            Status(March(7), "ann", "create", "not-work"),
            Work(March(10), 5, "d"),
            Work(March(10), 5, "e") with
            {
                UserId = "alt",
            },
            Work(March(10), 5, "f", "polygon") with
            {
                UserId = "ben",
                ProjectId = "fields",
            }
        );
        await team.MergeAsync("alt", "ann");
        var reader = await team.AsReaderAsync(bounds);

        var report = await reader.GetAsync($"{Report}&group_by=annotation_type&{bounds}");

        AssertValues([10, count], report, "current", "active_time_s annotations_completed");
        Assert.Equal([type], Names(report));
        Assert.Equal(March(day), At(report, "earlier_work_at").GetDateTime());
        (await reader.SendAsync("GET", Report)).AssertProblem(403, "outside_of_key");
    }

    [Fact]
    public async Task A_window_of_centuries_has_no_previous_one_and_invalid_parameters_are_rejected()
    {
        var team = await host.AddPeopleAsync("ann");
        const string centuries = "stats/efficiency?from=2000-01-01&to=2999-12-31&group_by=tool";

        var report = await team.GetAsync(centuries);

        Assert.All(["previous", "groups.0.previous", "earlier_work_at"], path =>
            Assert.Equal(JsonValueKind.Null, At(report, path).ValueKind)
        );
        (await team.SendAsync("GET", $"{centuries}&bucket=day")).AssertProblem(400, "too_many_buckets");
        (await team.SendAsync("GET", $"{Report}&group_by=user")).AssertProblem(400, "invalid_parameter");
    }

    static PlainEvent Work(
        DateTime start,
        int seconds,
        string id,
        string type = "box",
        string action = "create",
        string? source = null
    )
    {
        var work = TeamHost.Box("ann", "streets") with { Timestamp = start.AddSeconds(seconds) };
        work.Data["type"] = action;
        work.Data["annotationType"] = type;
        work.Data["duration"] = seconds * 1000;
        work.Data["objectId"] = id;
        if (source is not null)
            work.Data["source"] = source;
        return work;
    }

    static PlainEvent ToolAction(string action, int ms) =>
        new(
            "tool_efficiency",
            March(10, 9),
            "ann",
            "streets",
            "editor",
            new()
            {
                ["tool"] = "box",
                ["action"] = action,
                ["duration"] = ms,
                ["success"] = true,
            }
        );

    static string[] Names(JsonElement report) =>
        [.. At(report, "groups").EnumerateArray().Select(g => $"{At(g, "name")}")];

    static JsonElement At(JsonElement json, string path) =>
        path.Split('.').Aggregate(json, (at, step) => int.TryParse(step, out var i) ? at[i] : at.GetProperty(step));

    /// <summary>Percentiles are within 1 % of the exact value.</summary>
    static void AssertValues(double?[] expected, JsonElement report, string path, string fields) =>
        Assert.All(fields.Split(' '), (field, i) =>
        {
            var actual = At(report, $"{path}.{field}");
            var isPercentile = field.EndsWith("_ms", StringComparison.Ordinal) || field is "fps_p50" or "fps_p5";
            if (expected[i] is { } value)
                Assert.Equal(value, actual.GetDouble(), isPercentile ? value / 100 : 0.001);
            else
                Assert.Equal(JsonValueKind.Null, actual.ValueKind);
        });
}
