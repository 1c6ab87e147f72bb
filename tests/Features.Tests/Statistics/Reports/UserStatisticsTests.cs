using System.Text.Json;
using Pipeline.Metrics;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.Statistics.Reports;

public sealed class UserStatisticsTests
{
    /// <summary>These are 0 without data in this endpoint, and null in all others.</summary>
    static readonly string[] ZeroForXtreme1 = ["avg_annotation_time", "idle_ratio"];

    static int _stored;

    [Fact]
    public async Task An_unknown_user_has_zeros_and_is_reported_as_unknown()
    {
        var host = await SharedHost.GetAsync();
        await StoreAsync(host, "somebody");
        var response = (await host.GetAsync("/api/v1/events/stats/nobody")).Json;
        Assert.Equal(
            ("nobody", false, 0, 0),
            (
                response.GetProperty("user_id").GetString(),
                response.GetProperty("known").GetBoolean(),
                response.GetProperty("projects_count").GetInt32(),
                response.GetProperty("projects").GetArrayLength()
            )
        );
        foreach (var metric in MetricCatalog.All)
            Assert.Equal(
                (metric.Name, ZeroForXtreme1.Contains(metric.Name) ? 0 : metric.OverNothing),
                (
                    metric.Name,
                    response.GetProperty(metric.Name) is { ValueKind: JsonValueKind.Number } number
                        ? number.GetDouble()
                        : null
                )
            );
    }

    [Fact]
    public async Task A_users_metrics_have_Xtreme1s_field_names()
    {
        var host = await SharedHost.GetAsync();
        await StoreAsync(host, "figures");
        var statistics = (await host.GetAsync("/api/v1/events/stats/figures")).Json;
        Assert.Equal(
            (5, 1500.5, 500.1666666666667, 2),
            (
                statistics.GetProperty("total_annotations").GetInt32(),
                statistics.GetProperty("total_time").GetDouble(),
                statistics.GetProperty("avg_annotation_time").GetDouble(),
                statistics.GetProperty("projects_count").GetInt32()
            )
        );
        Assert.Equal(
            """[{"project_id":"p","total_annotations":3,"total_time":1500.5,"avg_annotation_time":500.1666666666667,"last_activity":"2024-01-01T00:10:00Z","project_name":null},"""
                + """{"project_id":"q","total_annotations":2,"total_time":0,"avg_annotation_time":0,"last_activity":"2024-01-01T00:29:00Z","project_name":null}]""",
            statistics.GetProperty("projects").GetRawText()
        );
        Assert.Equal(["q"], await ProjectsAsync(host, "figures?project_id=q"));
        Assert.Equal(["p"], await ProjectsAsync(host, "figures?to=2024-01-01T00:15:00Z"));
        Assert.Equal(["q"], await ProjectsAsync(host, "figures?from=2024-01-01T00:15:00Z&to=2024-01-01T00:30:00Z"));
        Assert.Equal(["q"], await ProjectsAsync(host, "figures?from=2024-01-01T05:45:00%2B05:30"));
        Assert.Equal(["q"], await ProjectsAsync(host, "figures?from=2024-01-01T05:45:00+05:30"));
        Assert.Empty(await ProjectsAsync(host, "figures?from=2024-01-02T00:00:00Z"));
    }

    [Theory]
    [InlineData("'; DROP TABLE pipeline.activity;--")]
    [InlineData("$1 OR true")]
    [InlineData("a/b")]
    [InlineData("a%2Fb")]
    [InlineData("a%b+c d;e?f#g&h=i")]
    [InlineData("é漢😀\"\\'")]
    [InlineData("%27")]
    [InlineData("{user_id}")]
    public async Task An_id_is_treated_as_plain_text(string user)
    {
        var host = await SharedHost.GetAsync();
        await StoreAsync(host, user);
        foreach (var slash in (string[])["", "/"])
        {
            var response = await host.GetAsync($"/api/v1/events/stats/{Uri.EscapeDataString(user)}{slash}");
            Assert.Equal(
                (200, user, true),
                (
                    response.Status,
                    response.Json.GetProperty("user_id").GetString(),
                    response.Json.GetProperty("known").GetBoolean()
                )
            );
        }
        Assert.Equal(
            (200, 0),
            (
                (await host.GetAsync($"/api/v1/events/stats/u?project_id={Uri.EscapeDataString(user)}")).Status,
                (await host.GetAsync($"/api/v1/events/stats/u?project_id={Uri.EscapeDataString(user)}"))
                    .Json.GetProperty("projects_count")
                    .GetInt32()
            )
        );
    }

    [Theory]
    [InlineData("a%0Ab")]
    [InlineData("u?project_id=")]
    [InlineData("u?project_id=%0A")]
    public async Task An_invalid_id_is_rejected(string path) =>
        (await (await SharedHost.GetAsync()).GetAsync($"/api/v1/events/stats/{path}")).AssertProblem(400, "invalid_id");

    [Fact]
    public async Task A_NUL_character_in_the_path_is_rejected_by_the_web_server() =>
        Assert.Equal(400, (await (await SharedHost.GetAsync()).GetAsync("/api/v1/events/stats/a%00b")).Status);

    [Fact]
    public async Task An_id_that_is_too_long_is_rejected() =>
        (await (await SharedHost.GetAsync()).GetAsync($"/api/v1/events/stats/{new string('x', 129)}")).AssertProblem(
            400,
            "invalid_id"
        );

    [Theory]
    [InlineData("from=2024-01-01T00:07:00Z", "2024-01-01T00:00:00Z")]
    [InlineData("from=2024-01-01T00:08:00Z", "2024-01-01T00:15:00Z")]
    [InlineData("to=2024-01-01T00:00:00.000001Z", "2024-01-01T00:00:00Z")]
    [InlineData("to=2024-01-01T00:10:00%2B00:05", "2024-01-01T00:00:00Z")]
    [InlineData("to=1969-12-31T23:59:00Z", "1970-01-01T00:00:00Z")]
    [InlineData("to=9999-12-31T23:59:59Z", "9999-12-31T23:45:00Z")]
    [InlineData("from=0001-01-01T00:00:01Z", "0001-01-01T00:00:00Z")]
    public async Task An_unaligned_time_is_rejected_with_the_nearest_valid_time(string query, string nearest)
    {
        var response = await (await SharedHost.GetAsync()).GetAsync($"/api/v1/events/stats/u?{query}");
        response.AssertProblem(400, "unaligned_time");
        Assert.Contains(
            $"the nearest is {nearest}.",
            response.Json.GetProperty("detail").GetString(),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("from=now")]
    [InlineData("from=")]
    [InlineData("to=2024-13-01")]
    [InlineData("to=2024-1-1")]
    [InlineData("from=0001-01-01T00:00:00%2B00:15")]
    [InlineData("to=9999-12-31T23:45:00-00:15")]
    public async Task A_malformed_or_out_of_range_time_is_rejected(string query) =>
        (await (await SharedHost.GetAsync()).GetAsync($"/api/v1/events/stats/u?{query}")).AssertProblem(
            400,
            "invalid_time"
        );

    [Theory]
    [InlineData("from=0001-01-01T00:00:00Z")]
    [InlineData("to=9999-12-31T23:45:00Z")]
    [InlineData("from=2024-01-01T00:00:00Z&to=2024-01-01T00:00:00Z")]
    public async Task The_earliest_and_latest_times_and_an_empty_window_are_accepted(string query) =>
        Assert.Equal(200, (await (await SharedHost.GetAsync()).GetAsync($"/api/v1/events/stats/u?{query}")).Status);

    [Fact]
    public async Task Without_a_database_the_response_is_503_with_Retry_After()
    {
        await using var host = await IngestUnderTest.StartAsync();
        var response = await host.GetAsync("/api/v1/events/stats/u");
        response.AssertProblem(503, "store_unavailable");
        Assert.NotNull(response.Header("Retry-After"));
    }

    static async Task<List<string>> ProjectsAsync(IngestUnderTest host, string path)
    {
        var response = await host.GetAsync($"/api/v1/events/stats/{path}");
        Assert.Equal((200, response.Text), (response.Status, response.Text));
        return
        [
            .. response
                .Json.GetProperty("projects")
                .EnumerateArray()
                .Select(p => p.GetProperty("project_id").GetString()!),
        ];
    }

    /// <summary>Stores aggregates like those that the processors write.</summary>
    static async Task StoreAsync(IngestUnderTest host, string user)
    {
        await Until.TrueAsync("the schema exists", TimeSpan.FromSeconds(30), host.Database!.HasSchemaAsync);
        var logId = Interlocked.Increment(ref _stored);
        await host.Database.RowsAsync(
            """
            INSERT INTO rev_1.activity (log_id, tenant, user_id, project_id, bucket, event_type, tool, annotation_type, events, succeeded, durations, duration_us, duration_outliers, first_at, last_at)
            VALUES ($1, 'default', $2, 'p', '2024-01-01T00:00Z', 1, '', 'box', 3, 3, 3, 1500500, 0, '2024-01-01T00:01Z', '2024-01-01T00:10Z'),
                   ($1, 'default', $2, 'q', '2024-01-01T00:15Z', 1, '', 'box', 2, 0, 0, 0, 2, '2024-01-01T00:16Z', '2024-01-01T00:29Z'),
                   ($1, 'default', $2, 'r', '2024-01-01T00:15Z', 2, '', '', 9, 9, 9, 9, 0, '2024-01-01T00:16Z', '2024-01-01T00:29Z')
            """,
            _ => 0,
            logId,
            user
        );
    }
}
