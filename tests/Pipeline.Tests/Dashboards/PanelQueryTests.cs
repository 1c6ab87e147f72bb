using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Npgsql;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>Runs every query of every panel the way Grafana would.</summary>
[Collection(nameof(LoadedQuarter))]
[Slow]
public sealed class PanelQueryTests(LoadedQuarter quarter)
{
    [Theory]
    [InlineData(LoadedQuarter.Project, "day")]
    [InlineData(DashboardFiles.AllValue, "week")]
    public async Task Every_SQL_query_returns_values_in_the_shape_of_its_panel_for_the_Grafana_role(
        string project,
        string bucket
    )
    {
        var pages = new List<Page>();
        foreach (var uid in DashboardFiles.All.Keys)
            pages.Add(await quarter.Viewer.OpenAsync(uid, ("project", project), ("person", "5"), ("bucket", bucket)));
        QueryTimes.Log(pages, $"the quarter of {project}");
        foreach (
            var query in DashboardFiles
                .Queries("sql")
                .Where(q => !q.Title.StartsWith("variable ", StringComparison.Ordinal))
        )
        {
            var page = pages.Single(p => p.Uid == query.Board);
            Assert.All(page[query.Title].Frames, frame => Assert.True(HasValues(frame), $"{query} has no values"));
            if (page[query.Title].Type == "timeseries")
                Assert.All(page[query.Title].Frames, frame => AssertSeries(frame, page, query));
        }
    }

    static bool HasValues(Frame frame) =>
        frame.Fields.Any(f =>
            f.Name is not ("time" or "caption") && f.Values.Any(v => v.ValueKind != JsonValueKind.Null)
        );

    /// <summary>
    /// Times must be ascending and within the axis. All other fields must be numbers, labeled only with the series
    /// name.
    /// </summary>
    static void AssertSeries(Frame frame, Page page, BoardQuery query)
    {
        Assert.True(frame.Fields[0] is { Name: "time", Type: "time" }, $"{query} does not begin with time");
        var times = frame.Fields[0].Values.Select(v => v.GetInt64()).ToList();
        Assert.Equal(times.Order(), times);
        Assert.True(times[0] >= page.From && times[^1] <= page.To, $"{query} has a bucket outside the axis");
        Assert.All(frame.Fields.Skip(1), f =>
            Assert.True(f.Type == "number" && (f.Labels ?? []).Keys.All(k => k == "part"), $"{query}: {f.Name}")
        );
    }

    /// <summary>The dashboard uses daily buckets, and the panel functions limit the number of buckets.</summary>
    [Fact]
    public async Task The_forecast_dashboard_works_with_a_range_of_ten_years()
    {
        var page = await (quarter.Viewer with { From = quarter.Viewer.To.AddYears(-10) }).OpenAsync(
            "pipeline-forecast"
        );
        Assert.All(page.Panels.SelectMany(p => p.Frames), frame => Assert.True(HasValues(frame)));
    }

    [Theory]
    [InlineData(LoadedQuarter.Project)]
    [InlineData(DashboardFiles.AllValue)]
    public async Task Every_InfluxQL_query_returns_series(string project)
    {
        foreach (var query in DashboardFiles.Queries("influxql"))
        {
            var result = await QueryInfluxAsync(query, project);
            Assert.True(result.TryGetProperty("series", out var series), $"{query}: {result}");
            Assert.True(series[0].GetProperty("values").GetArrayLength() > 100, query.ToString());
        }
    }

    /// <summary>Clients choose the ids, so an id can contain any text.</summary>
    [Theory]
    [InlineData(@"trailing\")]
    [InlineData(@"x\' OR 'a' = 'a")]
    [InlineData("x$/ OR \"tool\" =~ /.*")]
    [InlineData(".*")]
    [InlineData(@"x\/ OR 1 = 1 OR a =~ /")]
    [InlineData("$timeFilter $x()")]
    public async Task A_project_id_cannot_inject_InfluxQL(string project)
    {
        foreach (var query in DashboardFiles.Queries("influxql"))
        {
            var result = await QueryInfluxAsync(query, project);
            Assert.False(result.TryGetProperty("series", out _) || result.TryGetProperty("error", out _), $"{result}");
        }
    }

    async Task<JsonElement> QueryInfluxAsync(BoardQuery panel, string project)
    {
        _ = TestServers.InfluxUrl;
        var query = (await new Viewer(null).OpenAsync(panel.Board, ("project", project)))[panel.Title].Queries.Single();
        var influx = quarter.Pipeline.Influx!;
        using var request = new HttpRequestMessage(
            HttpMethod.Get,
            new Uri(influx.Url, $"query?db={influx.Bucket}&epoch=ms&q={Uri.EscapeDataString(query)}")
        );
        request.Headers.Authorization = influx.IsV1
            ? new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(influx.Token)))
            : new AuthenticationHeaderValue("Token", influx.Token);
        using var response = await PipelineUnderTest.Http.SendAsync(request, TestContext.Current.CancellationToken);
        var text = await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.True(response.IsSuccessStatusCode, $"{query}: {text}");
        using var json = JsonDocument.Parse(text);
        return json.RootElement.GetProperty("results")[0].Clone();
    }

    [Theory]
    [InlineData("SELECT * FROM pipeline.events")]
    [InlineData("SELECT * FROM rev_1.events")]
    [InlineData("SELECT * FROM rev_1.event_blocks")]
    [InlineData("SELECT pipeline.internal_event_fields('default', now(), now(), '{9}', NULL, '{}', 1)")]
    [InlineData("SELECT value FROM pipeline.dead_letters")]
    [InlineData("SELECT value FROM control.dead_letters")]
    [InlineData("SELECT result FROM control.tasks")]
    [InlineData("SELECT amount FROM control.pay_rates")]
    [InlineData("SELECT rate FROM control.pay_lines")]
    [InlineData("SELECT rate FROM control.pay_erased_work")]
    [InlineData("SELECT answers FROM pipeline.labels")]
    [InlineData("SELECT consensus FROM control.label_results")]
    [InlineData("DELETE FROM pipeline.names")]
    public async Task The_Grafana_role_cannot_read_raw_or_confidential_data_or_delete_rows(string sql)
    {
        await using var command = quarter.Grafana.CreateCommand(sql);
        var exception = await Assert.ThrowsAsync<PostgresException>(() =>
            command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken)
        );
        Assert.Equal(PostgresErrorCodes.InsufficientPrivilege, exception.SqlState);
    }
}
