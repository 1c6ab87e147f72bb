using System.Globalization;
using System.Text.Json;
using Pipeline.Pipeline.Tests.Metrics;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>
/// Panels show the same values as the API for the same window and time zone. Each column is compared with the API's
/// metric of the same name.
/// </summary>
[Collection(nameof(LoadedQuarter))]
[Slow]
public sealed class PanelMetricsTests(LoadedQuarter quarter)
{
    /// <summary>
    /// Exact values must be equal up to rounding. Percentiles may differ by 1%, because they can come from a histogram.
    /// </summary>
    const double ExactTolerance = 1e-9,
        PercentileTolerance = 0.01;

    static readonly string[] Functions =
    [
        "panel_work({0}, '', '{1}', '')",
        "panel_time({0}, '', '{1}')",
        "panel_pace({0}, '', '{1}')",
        "panel_tasks({0}, '', '{1}')",
    ];

    /// <summary>Santiago's clocks go forward at midnight on September 6, so that day has no 00:00.</summary>
    [Theory]
    [InlineData("day", "Europe/Berlin")]
    [InlineData("day", "America/Santiago")]
    [InlineData("day", "UTC")]
    [InlineData("week", "Asia/Kathmandu")]
    [InlineData("month", "Europe/Berlin")]
    [InlineData("hour", "Asia/Kathmandu")]
    public async Task Project_series_match_the_API(string bucket, string zone)
    {
        var (from, to) = bucket switch
        {
            // Use whole weeks, and stay within the limit on hourly buckets.
            "week" => ("2026-07-06", "2026-09-27"),
            "hour" => ("2026-09-01", "2026-09-30"),
            _ => ("2026-07-01", "2026-09-30"),
        };
        var response = await StatisticsApiTests.QueryAsync(
            quarter.Ingest,
            $"stats/projects/{LoadedQuarter.Project}?from={from}&to={to}&bucket={bucket}&tz={zone}"
        );
        var buckets = response.GetProperty("series").EnumerateArray().ToDictionary(b => Start(b));
        foreach (var function in Functions)
            AssertSame(buckets, await RowsAsync(function, (from, to, bucket, zone), "", "starts"), function);
        var throughput = await StatisticsApiTests.QueryAsync(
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
    public async Task Data_quality_series_match_the_API(string project, string bucket, string zone)
    {
        var (from, to) = ("2026-07-06", "2026-09-27");
        var response = await StatisticsApiTests.QueryAsync(
            quarter.Ingest,
            $"stats/quality?from={from}&to={to}&bucket={bucket}&tz={zone}{(project.Length > 0 ? $"&project_id={project}" : "")}"
        );
        var buckets = response.GetProperty("series").EnumerateArray().ToDictionary(b => Start(b));
        foreach (var function in (string[])["panel_quality({0})", "panel_coverage({0})"])
            AssertSame(buckets, await RowsAsync(function, (from, to, bucket, zone), "", "starts", project), function);
    }

    [Fact]
    public async Task Per_person_rows_match_the_API_before_and_after_the_daily_rollup()
    {
        await CompareAsync();
        await quarter.Pipeline.WaitForDailyRollupAsync();
        await CompareAsync();

        async Task CompareAsync()
        {
            var response = await StatisticsApiTests.QueryAsync(
                quarter.Ingest,
                $"stats/people?project_id={LoadedQuarter.Project}&from=2026-07-10&to=2026-09-20&tz=Europe/Berlin"
            );
            var people = response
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

    /// <summary>
    /// Returns the rows by key. The window is given from noon to noon, because ranges are widened to whole days.
    /// </summary>
    async Task<Dictionary<string, Dictionary<string, double?>>> RowsAsync(
        string function,
        (string From, string To, string Bucket, string Zone) query,
        string split,
        string key,
        string project = LoadedQuarter.Project
    )
    {
        var window =
            $"timestamp '{query.From} 12:00' AT TIME ZONE '{query.Zone}', timestamp '{query.To} {(query.Bucket == "hour" ? "23:30" : "12:00")}' AT TIME ZONE '{query.Zone}', '{query.Bucket}', '{query.Zone}', '{project}'";
        if (query.Bucket == "hour")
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

    /// <summary>A bucket without activity has no row, and the API returns 0 or null for it.</summary>
    static void AssertSame(
        Dictionary<string, JsonElement> expected,
        Dictionary<string, Dictionary<string, double?>> rows,
        string what
    )
    {
        Assert.NotEmpty(rows);
        Assert.Empty(rows.Keys.Except(expected.Keys));
        var (mismatches, compared) = (new List<string>(), 0);
        foreach (var (key, metrics) in expected)
        foreach (var name in rows.Values.First().Keys)
        {
            var metric = name.StartsWith("left_", StringComparison.Ordinal)
                ? metrics.GetProperty("left").GetProperty(name["left_".Length..])
                : metrics.GetProperty(name);
            double? wanted = metric.ValueKind switch
            {
                JsonValueKind.Null => null,
                // The API splits this metric by reason.
                JsonValueKind.Object => metric.EnumerateObject().Sum(f => f.Value.GetDouble()),
                _ => metric.GetDouble(),
            };
            var actual =
                rows.TryGetValue(key, out var row) ? row[name]
                : (wanted ?? 0) == 0 ? wanted
                : double.NaN;
            compared += wanted > 0 ? 1 : 0;
            if (!IsNear(wanted, actual, name))
                mismatches.Add(
                    $"{what} {key} {name}: {wanted?.ToString() ?? "null"} expected, {actual?.ToString() ?? "null"} found"
                );
        }
        Assert.True(compared > 10, $"{what}: {compared} values above 0");
        Assert.True(mismatches.Count == 0, string.Join("\n", mismatches));
    }

    static bool IsNear(double? wanted, double? actual, string name) =>
        wanted is not { } w || actual is not { } g
            ? wanted is null && actual is null
            : Math.Abs(w - g)
                <= Math.Abs(w) * (name.Contains("_p", StringComparison.Ordinal) ? PercentileTolerance : ExactTolerance);
}
