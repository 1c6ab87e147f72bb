using System.Globalization;
using System.Text.Json;
using Pipeline.Pipeline.Tests.Metrics;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>
/// What panels show is what the API answers for the same window and time zone: a column against the figure of its name.
/// </summary>
[Collection(nameof(LoadedQuarter))]
[Slow]
public sealed class PanelFiguresTests(LoadedQuarter quarter)
{
    /// <summary>Exact over exact, and within 1 % where either comes from a histogram.</summary>
    const double RatioOff = 1e-9,
        PercentileOff = 0.01;

    static readonly string[] Functions =
    [
        "panel_work({0}, '', '{1}', '')",
        "panel_time({0}, '', '{1}')",
        "panel_pace({0}, '', '{1}')",
        "panel_tasks({0}, '', '{1}')",
    ];

    /// <summary>Clocks of Santiago are put forward at midnight of 6 September, which it has not.</summary>
    [Theory]
    [InlineData("day", "Europe/Berlin")]
    [InlineData("day", "America/Santiago")]
    [InlineData("day", "UTC")]
    [InlineData("week", "Asia/Kathmandu")]
    [InlineData("month", "Europe/Berlin")]
    [InlineData("hour", "Asia/Kathmandu")]
    public async Task A_project_s_series_are_the_API_s(string bucket, string zone)
    {
        var (from, to) = bucket switch
        {
            // Whole weeks; and as many hours as are allowed.
            "week" => ("2026-07-06", "2026-09-27"),
            "hour" => ("2026-09-01", "2026-09-30"),
            _ => ("2026-07-01", "2026-09-30"),
        };
        var answer = await StatisticsApiTests.AskAsync(
            quarter.Ingest,
            $"stats/projects/{LoadedQuarter.Project}?from={from}&to={to}&bucket={bucket}&tz={zone}"
        );
        var buckets = answer.GetProperty("series").EnumerateArray().ToDictionary(b => Start(b));
        foreach (var function in Functions)
            AssertSame(buckets, await RowsAsync(function, (from, to, bucket, zone), "", "starts"), function);
        var throughput = await StatisticsApiTests.AskAsync(
            quarter.Ingest,
            $"stats/projects/{LoadedQuarter.Project}/throughput?from={from}&to={to}&bucket={bucket}&tz={zone}"
        );
        AssertSame(
            throughput.GetProperty("series").EnumerateArray().ToDictionary(b => Start(b)),
            await RowsAsync("panel_throughput({0}, '')", (from, to, bucket, zone), "", "starts"),
            "throughput"
        );
    }

    [Theory]
    [InlineData(LoadedQuarter.Project, "day", "Europe/Berlin")]
    [InlineData("", "week", "Asia/Kathmandu")]
    public async Task How_events_came_is_what_the_API_says(string project, string bucket, string zone)
    {
        var (from, to) = ("2026-07-06", "2026-09-27");
        var answer = await StatisticsApiTests.AskAsync(
            quarter.Ingest,
            $"stats/quality?from={from}&to={to}&bucket={bucket}&tz={zone}{(project.Length > 0 ? $"&project_id={project}" : "")}"
        );
        var buckets = answer.GetProperty("series").EnumerateArray().ToDictionary(b => Start(b));
        foreach (var function in (string[])["panel_quality({0})", "panel_coverage({0})"])
            AssertSame(buckets, await RowsAsync(function, (from, to, bucket, zone), "", "starts", project), function);
    }

    [Fact]
    public async Task People_s_rows_are_the_API_s_before_and_after_days_are_added_up()
    {
        await CompareAsync();
        await quarter.Pipeline.DaysAddedUpAsync();
        await CompareAsync();

        async Task CompareAsync()
        {
            var answer = await StatisticsApiTests.AskAsync(
                quarter.Ingest,
                $"stats/people?project_id={LoadedQuarter.Project}&from=2026-07-10&to=2026-09-20&tz=Europe/Berlin"
            );
            var people = answer
                .GetProperty("people")
                .EnumerateArray()
                .ToDictionary(p => p.GetProperty("user_id").GetString()!);
            Assert.True(people.Count > 4);
            foreach (var function in Functions)
                AssertSame(
                    people,
                    await RowsAsync(
                        function,
                        ("2026-07-10", "2026-09-20", "window", "Europe/Berlin"),
                        "person",
                        "part"
                    ),
                    function
                );
        }
    }

    static string Start(JsonElement bucket) => Text(bucket.GetProperty("start").GetDateTime());

    static string Text(DateTime time) => time.ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);

    /// <summary>Rows by their key; the window is asked for by noons, because ranges widen to whole days.</summary>
    async Task<Dictionary<string, Dictionary<string, double?>>> RowsAsync(
        string function,
        (string From, string To, string Bucket, string Zone) asked,
        string split,
        string key,
        string project = LoadedQuarter.Project
    )
    {
        var window =
            $"timestamp '{asked.From} 12:00' AT TIME ZONE '{asked.Zone}', timestamp '{asked.To} {(asked.Bucket == "hour" ? "23:30" : "12:00")}' AT TIME ZONE '{asked.Zone}', '{asked.Bucket}', '{asked.Zone}', '{project}'";
        if (asked.Bucket == "hour")
            window = window.Replace("12:00", "00:10", StringComparison.Ordinal);
        await using var command = quarter.Grafana.CreateCommand(
            $"SELECT * FROM pipeline.{string.Format(CultureInfo.InvariantCulture, function, window, split)}"
        );
        await using var reader = await command.ExecuteReaderAsync(TestContext.Current.CancellationToken);
        var rows = new Dictionary<string, Dictionary<string, double?>>();
        while (await reader.ReadAsync(TestContext.Current.CancellationToken))
            rows.Add(
                key == "starts" ? Text(reader.GetDateTime(0)) : reader.GetString(1),
                Enumerable
                    .Range(0, reader.FieldCount)
                    .Where(i => reader.GetName(i) is not ("starts" or "part"))
                    .ToDictionary(reader.GetName, i =>
                        reader.IsDBNull(i)
                            ? (double?)null
                            : Convert.ToDouble(reader.GetValue(i), CultureInfo.InvariantCulture)
                    )
            );
        return rows;
    }

    /// <summary>Where nothing happened there is no row, and the API says 0 or null.</summary>
    static void AssertSame(
        Dictionary<string, JsonElement> expected,
        Dictionary<string, Dictionary<string, double?>> rows,
        string what
    )
    {
        Assert.NotEmpty(rows);
        Assert.Empty(rows.Keys.Except(expected.Keys));
        var (faults, compared) = (new List<string>(), 0);
        foreach (var (key, figures) in expected)
        foreach (var name in rows.Values.First().Keys)
        {
            var figure = name.StartsWith("left_", StringComparison.Ordinal)
                ? figures.GetProperty("left").GetProperty(name["left_".Length..])
                : figures.GetProperty(name);
            double? wanted = figure.ValueKind switch
            {
                JsonValueKind.Null => null,
                // By reason.
                JsonValueKind.Object => figure.EnumerateObject().Sum(f => f.Value.GetDouble()),
                _ => figure.GetDouble(),
            };
            var given =
                rows.TryGetValue(key, out var row) ? row[name]
                : (wanted ?? 0) == 0 ? wanted
                : double.NaN;
            compared += wanted > 0 ? 1 : 0;
            if (!IsNear(wanted, given, name))
                faults.Add(
                    $"{what} {key} {name}: {wanted?.ToString() ?? "null"} expected, {given?.ToString() ?? "null"} given"
                );
        }
        Assert.True(compared > 10, $"{what}: {compared} figures above 0");
        Assert.True(faults.Count == 0, string.Join("\n", faults));
    }

    static bool IsNear(double? wanted, double? given, string name) =>
        wanted is not { } w || given is not { } g
            ? wanted is null && given is null
            : Math.Abs(w - g)
                <= Math.Abs(w) * (name.Contains("_p", StringComparison.Ordinal) ? PercentileOff : RatioOff);
}
