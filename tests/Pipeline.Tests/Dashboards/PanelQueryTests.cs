using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Npgsql;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>Every query of every panel, asked as Grafana would, and the figures against the API's.</summary>
[Collection(nameof(LoadedQuarter))]
[Slow]
public sealed class PanelQueryTests(LoadedQuarter quarter)
{
    internal static readonly GrafanaMacros Quarter = new(
        new DateTime(2026, 7, 1, 12, 0, 0, DateTimeKind.Utc),
        new DateTime(2026, 9, 30, 12, 0, 0, DateTimeKind.Utc),
        "Europe/Berlin",
        new Dictionary<string, string>
        {
            ["project"] = LoadedQuarter.Project,
            ["person"] = "5",
            ["tool"] = "",
            ["bucket"] = "day",
        }
    );

    /// <summary>An empty project is what "All" becomes.</summary>
    [Theory]
    [InlineData(LoadedQuarter.Project, "day")]
    [InlineData("", "week")]
    public async Task Every_SQL_answers_Grafana_s_role_with_what_its_panel_shows(string project, string bucket)
    {
        var macros = Quarter with
        {
            Variables = new Dictionary<string, string>(Quarter.Variables)
            {
                ["project"] = project,
                ["bucket"] = bucket,
            },
        };
        var (faults, times) = (new List<string>(), new QueryTimes());
        foreach (var query in Boards.Queries("sql").Where(q => project.Length > 0 || Boards.HasAllProjects(q.Board)))
            if (await PanelSql.FaultAsync(quarter.Grafana, query, macros, times) is { } fault)
                faults.Add($"{query}: {fault}");
        times.Say(project.Length > 0 ? "a project's quarter" : "the quarter of all projects");
        Assert.True(faults.Count == 0, string.Join("\n", faults));
    }

    /// <summary>It shows days, of which a function answers only so many.</summary>
    [Fact]
    public async Task The_forecast_can_be_looked_at_beside_many_years()
    {
        var macros = Quarter with { From = Quarter.To.AddYears(-10) };
        foreach (var query in Boards.Queries("sql").Where(q => q.Board == "pipeline-forecast"))
            Assert.Null(await PanelSql.FaultAsync(quarter.Grafana, query, macros, new QueryTimes()));
    }

    [Fact]
    public async Task Every_InfluxQL_answers_with_series()
    {
        var times = new QueryTimes();
        foreach (var query in Boards.Queries("influxql"))
        {
            var result = await times.MeasureAsync(query, () => AskInfluxAsync(Quarter.InfluxQl(query.Text)));
            Assert.True(result.TryGetProperty("series", out var series), $"{query}: {result}");
            Assert.True(series[0].GetProperty("values").GetArrayLength() > 100, query.ToString());
        }
        times.Say("a project's quarter, in InfluxDB");
    }

    /// <summary>Ids are the senders' texts.</summary>
    [Theory]
    [InlineData(@"trailing\")]
    [InlineData(@"x\' OR 'a' = 'a")]
    [InlineData("x$/ OR \"tool\" =~ /.*")]
    [InlineData(".*")]
    public async Task No_project_s_id_is_read_as_InfluxQL(string project)
    {
        var macros = Quarter with { Variables = new Dictionary<string, string> { ["project"] = project } };
        foreach (var query in Boards.Queries("influxql"))
        {
            var result = await AskInfluxAsync(macros.InfluxQl(query.Text));
            Assert.False(result.TryGetProperty("series", out _) || result.TryGetProperty("error", out _), $"{result}");
        }
    }

    async Task<JsonElement> AskInfluxAsync(string query)
    {
        _ = TestServers.InfluxUrl;
        var influx = quarter.Pipeline.Influx!;
        using var request = new HttpRequestMessage(
            HttpMethod.Get,
            new Uri(influx.Url, $"query?db={influx.Bucket}&epoch=ms&q={Uri.EscapeDataString(query)}")
        );
        request.Headers.Authorization = influx.IsV1
            ? new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(influx.Token)))
            : new AuthenticationHeaderValue("Token", influx.Token);
        using var answer = await PipelineUnderTest.Http.SendAsync(request, TestContext.Current.CancellationToken);
        var text = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.True(answer.IsSuccessStatusCode, $"{query}: {text}");
        using var json = JsonDocument.Parse(text);
        return json.RootElement.GetProperty("results")[0].Clone();
    }

    [Theory]
    [InlineData("SELECT * FROM pipeline.events")]
    [InlineData("SELECT * FROM rev_1.events")]
    [InlineData("SELECT value FROM pipeline.dead_letters")]
    [InlineData("SELECT value FROM control.dead_letters")]
    [InlineData("SELECT result FROM control.tasks")]
    [InlineData("DELETE FROM pipeline.names")]
    public async Task Grafana_s_role_reads_no_event_and_no_byte_of_a_dead_letter(string sql)
    {
        await using var command = quarter.Grafana.CreateCommand(sql);
        var refused = await Assert.ThrowsAsync<PostgresException>(() =>
            command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken)
        );
        Assert.Equal(PostgresErrorCodes.InsufficientPrivilege, refused.SqlState);
    }
}
