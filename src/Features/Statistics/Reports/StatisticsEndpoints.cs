using Pipeline.Features.People.Names;
using Pipeline.Features.Statistics.Efficiency;
using Pipeline.Features.Statistics.Exports;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Statistics.Reports;

static class StatisticsEndpoints
{
    public static void MapReports(this IEndpointRouteBuilder api)
    {
        api.MapLazyGet("events/stats/{user_id}", UserAsync)
            .WithName("GetUserStatistics")
            .ConfinedBy("user_id", "project_id")
            .WithSummary("Get the metrics of one user")
            .AsReport<UserStatistics>();
        api.MapLazyGet("stats/projects/{project_id}", ProjectAsync)
            .WithName("GetProjectStatistics")
            .ConfinedBy("project_id")
            .WithSummary("Get the metrics of one project")
            .AsReport<ProjectStatistics>();
        EfficiencyEndpoint.Map(api);
        TeamEndpoint.Map(api);
        LeaderboardEndpoint.Map(api);
        ExportEndpoint.Map(api);
        RawStatisticsEndpoint.Map(api);
    }

    static async Task<Results<JsonHttpResult<UserStatistics>, Problem>> UserAsync(
        [FromRoute(Name = "user_id")] string userId,
        [FromQuery(Name = "project_id"), Description("Only events in this project.")] string? projectId,
        [AsParameters] StatisticsQuery parameters,
        HttpContext http,
        MetricsReader metrics,
        NameStore names
    )
    {
        userId = http.GetRawSegment() ?? userId;
        if (parameters.Read(userId, projectId, out var query) is { } problem)
            return problem;
        var result = await metrics.ReadAsync(query with { Split = MetricsSplit.Project }, http.RequestAborted);
        return TypedResults.Json(
            await UserStatistics.OfAsync(
                userId,
                query,
                result,
                names,
                http.RequestAborted,
                parameters.Bucket is not null
            ),
            ApiJson.Options
        );
    }

    static async Task<Results<JsonHttpResult<ProjectStatistics>, Problem>> ProjectAsync(
        [FromRoute(Name = "project_id")] string projectId,
        [AsParameters] StatisticsQuery parameters,
        HttpContext http,
        MetricsReader metrics,
        NameStore names
    )
    {
        projectId = http.GetRawSegment() ?? projectId;
        if (parameters.Read(null, projectId, out var query) is { } problem)
            return problem;
        var result = await metrics.ReadAsync(query, http.RequestAborted);
        var statistics = new ProjectStatistics(
            projectId,
            result.Known,
            result.TotalWork.LastAnnotation,
            result.Values()
        )
        {
            ProjectName = await names.ReadAsync(query.Tenant, NamedKind.Project, query.ProjectId!, http.RequestAborted),
        };
        return TypedResults.Json(
            StatisticsResponse.Complete(statistics, query, result, parameters.Bucket is not null),
            ApiJson.Options
        );
    }
}
