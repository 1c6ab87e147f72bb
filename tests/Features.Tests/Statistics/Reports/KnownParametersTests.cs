using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.Statistics.Reports;

public sealed class KnownParametersTests
{
    [Theory]
    [InlineData("events/stats/u?form=2024-01-01T00:00:00Z", "form", "from")]
    [InlineData("events/stats/u?from=2024-01-01T00:00:00Z&projectid=p", "projectid", "project_id")]
    [InlineData("stats/projects/p?annotationtype=box", "annotationtype", "annotation_type")]
    [InlineData("stats/projects/p/users?limits=5", "limits", "limit")]
    [InlineData("stats/projects/p/leaderboard?metrics=events", "metrics", "metric")]
    [InlineData("stats/export?formt=json", "formt", "format")]
    [InlineData("stats/quality?project=p", "project", "project_id")]
    [InlineData("events/raw-stats/u?too=2024-01-01T00:00:00Z", "too", "to")]
    [InlineData("events/analysis/comparison/u?gap=60", "gap", "gap_s")]
    [InlineData("events/analysis/efficiency-trends/u?timezone=UTC", "timezone", null)]
    [InlineData("events/performance/p?ranges=1h", "ranges", "range")]
    public async Task An_unknown_parameter_is_rejected_with_a_suggestion(string path, string name, string? suggestion)
    {
        var response = await (await StatisticsHost.GetAsync()).GetAsync($"/api/v1/{path}");
        response.AssertProblem(400, "invalid_parameter");
        Assert.Equal(name, response.Json.GetProperty("parameter").GetString());
        var detail = response.Json.GetProperty("detail").GetString()!;
        Assert.StartsWith(
            $"{name} is not a parameter of this endpoint. Did you mean ",
            detail,
            StringComparison.Ordinal
        );
        if (suggestion is not null)
            Assert.StartsWith(
                suggestion,
                detail[(detail.IndexOf(" mean ", StringComparison.Ordinal) + 6)..],
                StringComparison.Ordinal
            );
    }

    [Fact]
    public async Task The_error_reports_if_an_endpoint_takes_no_parameters_and_truncates_a_long_name()
    {
        var host = await StatisticsHost.GetAsync();
        Assert.EndsWith(
            "It takes no query parameters.",
            (await host.GetAsync("/api/v1/metrics/definitions?x=1")).Json.GetProperty("detail").GetString(),
            StringComparison.Ordinal
        );
        var response = await host.GetAsync(
            $"/api/v1/stats/quality?{Uri.EscapeDataString(new string('a', 63) + "😀" + new string('b', 500))}=1"
        );
        response.AssertProblem(400, "invalid_parameter");
        Assert.Equal(new string('a', 63), response.Json.GetProperty("parameter").GetString());
    }

    [Fact]
    public async Task Parameter_names_are_case_insensitive() =>
        Assert.Equal(
            200,
            (
                await (await StatisticsHost.GetAsync()).GetAsync(
                    "/api/v1/events/stats/u?From=2024-01-01T00:00:00Z&PROJECT_ID=p"
                )
            ).Status
        );
}
