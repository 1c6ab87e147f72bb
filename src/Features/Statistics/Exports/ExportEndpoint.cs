using Pipeline.Features.Common.Downloads;
using Pipeline.Features.People.Team;
using Pipeline.Features.Statistics.Reports;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Statistics.Exports;

/// <summary>Streams every metric of every user, project and bucket in one response of any size.</summary>
static class ExportEndpoint
{
    public static void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("stats/export", GetAsync)
            .WithName("ExportStatistics")
            .ConfinedBy("project_id", "user_id")
            .WithSummary("Export every metric by user, project and bucket, as CSV, XLSX or JSON")
            .WithDescription(
                "Returns one row per user, project and bucket with any activity. Without bucket, a row covers the "
                    + "whole window. Without user_id and project_id, all users and projects are included. Each row "
                    + "counts only the user's time in that project. If the export fails midway, the connection is "
                    + "aborted. Definitions: "
                    + MetricDefinitions.Path
            )
            .AsReport<IReadOnlyList<MemberRow>>("text/csv");

    static async Task<Results<TableStream, Problem>> GetAsync(
        [AsParameters] StatisticsQuery parameters,
        [FromQuery(Name = "project_id"), Description("Only this project.")] string? projectId,
        [AsParameters] TeamFilter team,
        [FromQuery(Name = "user_id"), Description("Only this user.")] string? userId,
        [AsParameters] TableFormat format,
        [
            FromQuery(Name = "columns"),
            Description(
                "The columns to export, in order and separated by commas: user_id, project_id, start, end, any "
                    + "metric, user_name, project_name and date (of start, in tz). Default: all."
            )
        ]
            string? columns,
        HttpContext http,
        MemberMetricsReader memberMetrics
    )
    {
        if ((parameters.Read(userId, projectId, out var query) ?? team.Check(query)) is { } problem)
            return problem;
        query = await team.ApplyAsync(query);
        if (ExportColumn.Read(columns, parameters, out var chosen) is { } invalidColumns)
            return invalidColumns;
        return await format.StreamAsync(
            "metrics",
            [.. chosen.Select(c => c.Column)],
            memberMetrics
                .PagesAsync(query, http.RequestAborted)
                .Select(page =>
                    page.Where(r => !r.IsEmpty)
                        .Select(row => (IReadOnlyList<object?>)[.. chosen.Select(c => c.Of(row))])
                ),
            TableFormat.Csv
        );
    }
}
