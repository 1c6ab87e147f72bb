using System.Globalization;
using System.Text;
using System.Text.Json;
using Pipeline.Helpers.Samples;
using Pipeline.Oracle;
using Pipeline.Pipeline.Tests.Metrics;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>The Events dashboard shows the API's numbers, whatever the names are.</summary>
[Collection(nameof(LoadedQuarter))]
[Slow]
public sealed class EventPanelTests(LoadedQuarter quarter)
{
    internal const string Name = "lidar_frame_loaded",
        TheirSensor = "their-sensor";

    const string Awkward = """o'Neil "a" \"b\" $bucket ${project} [[person]] $__timeFrom() $x(1) <b>雷达 50% \""",
        WithoutNumbers = "panel_opened",
        Wide = "wide",
        ManySites = "site_loaded",
        Counts = "How often did the event occur?",
        Values = "How did the field change over time?",
        Groups = "How do the groups compare?";

    /// <summary>The dashboard opens with the first name in alphabetical order, which is <see cref="Name"/>.</summary>
    internal static IEnumerable<TraceEvent> Events()
    {
        // Hourly events make the days depend on the time zone.
        for (var hour = 0; hour < 72; hour++)
        {
            var (points, sensor) = ((hour * 7919 % 1000) - 100.5, hour % 3 == 0 ? Awkward : "front");
            yield return Event(Name, new() { ["points"] = points, ["sensor"] = sensor }, hour);
            yield return Event(Awkward, new() { [$"p{Awkward}"] = points + 1, [$"s{Awkward}"] = sensor }, hour);
        }
        yield return Event(Name, new() { ["sensor"] = "front" }, user: "6");
        yield return Event(Name, new() { ["sensor"] = "front", ["points"] = "many" }, user: "6");
        yield return Event(Name, new() { ["sensor"] = "front", ["points"] = true }, user: "6");
        yield return Event(Wide, Enumerable.Range(0, 1001).ToDictionary(i => $"f{i:0000}", object? (i) => i));
        foreach (var side in new[] { null, "", "(none)" })
            yield return Event(WithoutNumbers, new() { ["side"] = side });
        // These names look like a type.
        yield return Event("task_status", new() { ["points"] = 1 });
        yield return Event("type:task_status", new() { ["points"] = 2 });
        // The slowest site has the fewest events.
        for (var i = 0; i < 200; i++)
            yield return Event(ManySites, new() { ["site"] = $"fast-{i % 100}", ["ms"] = i });
        yield return Event(ManySites, new() { ["site"] = "slow", ["ms"] = 9000 });
        yield return Event(Name, new() { ["points"] = 7, ["sensor"] = TheirSensor }) with
        {
            Tenant = LoadedQuarter.OtherTenant,
        };
    }

    [Theory]
    [InlineData(Name, "data.points", "data.sensor", "p95")]
    [InlineData(Name, "data.points", "data.sensor", "sum")]
    [InlineData(Awkward, $"data.p{Awkward}", $"data.s{Awkward}", "p95")]
    public async Task The_charts_equal_the_API_for_each_day_and_sensor(
        string name,
        string field,
        string key,
        string statistic
    )
    {
        var response = await StatisticsApiTests.QueryAsync(
            quarter.Ingest,
            $"stats/events/series?from=2026-07-01&to=2026-09-30&bucket=day&tz={quarter.Viewer.Zone}"
                + $"&name={Uri.EscapeDataString(name)}&value={Uri.EscapeDataString(field)}"
                + $"&group_by={Uri.EscapeDataString(key.Replace(@"\", @"\\", StringComparison.Ordinal))}"
        );
        var page = await OpenAsync(("name", name), ("field", field), ("group", key), ("statistic", statistic));

        Assert.Equal(7, response.GetProperty("rows").GetArrayLength());
        Assert.Equal(Expected(statistic), Points(page[Values]));
        Assert.Equal(Expected("count"), Points(page[Counts]));
        Assert.Equal(["front", Awkward], page[Groups].Column("Group").Select(cell => cell.Text));
        Assert.All(page.Links, link => Assert.DoesNotContain("Neil", link.Href, StringComparison.Ordinal));

        var reloaded = await OpenAsync([.. page.Variables.Select(variable => (variable.Name, variable.Value))]);
        Assert.Equal(Expected(statistic), Points(reloaded[Values]));

        // A chart draws a day at noon.
        HashSet<(long, string, double)> Expected(string column) =>
            [
                .. from row in response.GetProperty("rows").EnumerateArray()
                select (
                    row.GetProperty("start").GetDateTimeOffset().AddHours(12).ToUnixTimeMilliseconds(),
                    row.GetProperty("group").GetProperty(key).GetString()!,
                    row.GetProperty(column).GetDouble()
                ),
            ];
    }

    [Fact]
    public async Task The_table_counts_missing_and_non_numeric_values_of_the_selected_person_and_project()
    {
        var page = await OpenAsync(("name", Name), ("group", "user_id"), ("person", "6"));
        Assert.Equal(["Kim (6)", "3", "1", "2", "–"], Assert.Single(page[Groups].Rows).Take(5).Select(c => c.Text));
        Assert.Empty((await OpenAsync(("name", Name), ("project", "another")))[Groups].Rows);
    }

    [Fact]
    public async Task An_event_without_numbers_is_counted_and_groups_that_look_alike_stay_apart()
    {
        var page = await OpenAsync(("name", WithoutNumbers), ("group", "data.side"));
        Assert.Empty(page[Values].Fields);
        Assert.Equal(
            ["\"\"", "\"(none)\"", "(none)"],
            Points(page[Counts]).Select(point => point.Group).Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task An_unknown_name_in_the_URL_shows_no_events() =>
        Assert.Empty((await OpenAsync(("name", "unknown"), ("group", "data.unknown")))[Groups].Rows);

    [Fact]
    public async Task A_list_says_that_it_lacks_some_fields_and_accepts_a_typed_one()
    {
        var page = await OpenAsync(("name", Wide), ("field", "data.f1000"));

        Assert.DoesNotContain("data.f1000", page.Variable("field")!.Options);
        Assert.Contains("not listed", page.Variable("field")!.Options[^1]);
        Assert.Equal("1000", Assert.Single(page[Groups].Column("Sum")).Text);
        Assert.DoesNotContain(page.Variable("name")!.Options, option => option.Contains("not listed"));
    }

    [Fact]
    public async Task A_link_with_a_hex_encoded_name_opens_that_event() =>
        Assert.Equal(
            "3",
            Assert.Single((await OpenAsync(("name", "0x70616e656c5f6f70656e6564")))[Groups].Column("Events")).Text
        );

    [Theory]
    [InlineData("data.type")]
    [InlineData("team")]
    public async Task A_type_of_work_events_has_the_numbers_of_the_API(string key)
    {
        var response = await StatisticsApiTests.QueryAsync(
            quarter.Ingest,
            $"stats/events/series?from=2026-08-01&to=2026-08-31&bucket=day&tz={quarter.Viewer.Zone}"
                + $"&type=annotation&value=data.duration&group_by={key}"
        );
        var page = await OpenAsync(
            ("name", "annotation (type)"),
            ("field", "data.duration"),
            ("group", key),
            ("statistic", "max")
        );

        Assert.Equal("type:annotation", page.Variable("name")!.Value);
        Assert.Contains("data.duration", page.Variable("field")!.Options);
        Assert.Contains(key, page.Variable("group")!.Options);
        Assert.NotEmpty(Expected("max"));
        Assert.Equal(Expected("max"), August(page[Values]));
        Assert.Equal(Expected("count"), August(page[Counts]));

        // The first and last points of the quarter are moved into the time range, so they aren't at noon.
        static HashSet<(long, string, double)> August(Panel chart) =>
            [.. Points(chart).Where(point => DateTimeOffset.FromUnixTimeMilliseconds(point.Time).Month == 8)];

        HashSet<(long, string, double)> Expected(string column) =>
            [
                .. from row in response.GetProperty("rows").EnumerateArray()
                where row.GetProperty(column).ValueKind != JsonValueKind.Null
                select (
                    row.GetProperty("start").GetDateTimeOffset().AddHours(12).ToUnixTimeMilliseconds(),
                    row.GetProperty("group").GetProperty(key).GetString() ?? "(none)",
                    row.GetProperty(column).GetDouble()
                ),
            ];
    }

    [Theory]
    [InlineData("task_status", "1")]
    [InlineData("type:task_status", "2")]
    public async Task A_custom_event_with_the_name_of_a_type_stays_apart_from_it(string name, string sum)
    {
        var page = await OpenAsync(("name", $"0x{Convert.ToHexStringLower(Encoding.UTF8.GetBytes(name))}"));

        Assert.Contains(name, page.Variable("name")!.Options);
        Assert.Contains("task_status (type)", page.Variable("name")!.Options);
        Assert.Equal(sum, Assert.Single(page[Groups].Column("Sum")).Text);
    }

    [Fact]
    public async Task The_chart_of_a_field_chooses_its_groups_by_the_statistic()
    {
        var page = await OpenAsync(("name", ManySites), ("group", "data.site"), ("statistic", "p95"));

        var drawn = Points(page[Values]).ToDictionary(point => point.Group, point => point.Value);
        Assert.Equal(9000, drawn["slow"]);
        Assert.DoesNotContain("fast-0", drawn.Keys);
        Assert.DoesNotContain(Points(page[Counts]), point => point.Group == "slow");
    }

    /// <summary>Grafana also finds a variable's option by its text, so this selects what the lists offer.</summary>
    Task<Page> OpenAsync(params (string, string)[] variables) => quarter.Viewer.OpenAsync("pipeline-events", variables);

    static HashSet<(long Time, string Group, double Value)> Points(Panel chart) =>
        [
            .. from series in chart.Fields.Skip(1)
            from point in chart.Fields.First().Values.Zip(series.Values)
            where point.Second.ValueKind != JsonValueKind.Null
            select (point.First.GetInt64(), series.Labels!["part"], point.Second.GetDouble()),
        ];

    static TraceEvent Event(string name, Dictionary<string, object?> data, int hour = 0, string user = "5")
    {
        data["name"] = name;
        var at = new DateTime(2026, 8, 4, 0, 0, 0, DateTimeKind.Utc).AddHours(hour);
        return Raw.Event(
            at.ToString("O", CultureInfo.InvariantCulture),
            "custom",
            JsonSerializer.Serialize(data),
            user,
            LoadedQuarter.Project
        );
    }
}
