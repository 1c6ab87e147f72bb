using Pipeline.Features.People.Names;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Statistics.Reports;

/// <param name="Members">The number of users who ever had an event in the project.</param>
/// <param name="MembersWithValue">The number of members whose value is not null.</param>
sealed record Leaderboard(
    string ProjectId,
    bool Known,
    ReportWindow Window,
    string Metric,
    string Unit,
    string Definition,
    string? Formula,
    string Order,
    int Members,
    int MembersWithValue,
    IReadOnlyList<Ranked> Users,
    string Definitions = MetricDefinitions.Path
)
{
    public string? ProjectName { get; init; }

    /// <summary>Null if the task metrics are complete.</summary>
    public DateTime? TasksCompleteFrom { get; init; }
    public DateTime? TasksCompleteTo { get; init; }
}

static class LeaderboardEndpoint
{
    public static void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("stats/projects/{project_id}/leaderboard", GetAsync)
            .WithName("GetLeaderboard")
            .ConfinedBy("project_id")
            .WithSummary("Rank the members of a project by one metric")
            .AsReport<Leaderboard>();

    static async Task<Results<JsonHttpResult<Leaderboard>, Problem>> GetAsync(
        [FromRoute(Name = "project_id")] string projectId,
        [AsParameters] FilteredQuery parameters,
        [Description("The metric to rank by. Default: annotations_completed.")] string? metric,
        [AllowedValues("desc", "asc"), Description("desc (default) or asc. Members without a value always come last.")]
            string? order,
        [Range(1, 500), Description("The number of members to return: 1 to 500. Default: 10.")] int? limit,
        MemberMetricsReader memberMetrics,
        MetricsReader metrics,
        NameStore names,
        CancellationToken cancellationToken
    )
    {
        projectId = parameters.Http.GetRawSegment(fromEnd: 1) ?? projectId;
        if (parameters.Read(null, projectId, out var query) is { } problem)
            return problem;
        if (MetricCatalog.Find(metric ??= "annotations_completed") is not { } definition)
            return new Problem(
                400,
                "unknown_metric",
                $"There is no such metric. Did you mean {string.Join(", ", MetricCatalog.Nearest(metric))}? "
                    + $"{MetricDefinitions.Path} lists all metrics."
            )
            {
                Parameter = "metric",
            };
        if (definition.NeedsTime && !query.IncludesTime)
            return Problem.InvalidParameter(
                "metric",
                $"{metric} needs time, which is not recorded by tool or annotation type. Remove these filters."
            );
        var ranking = new Ranking(limit ?? 10, descending: order != "asc");
        await foreach (var page in memberMetrics.PagesAsync(query, cancellationToken))
        foreach (var row in page)
            ranking.Add(row.UserId, definition.Of(row));
        var best = ranking.Best;
        var userNames = await names.ReadAsync(
            query.Tenant,
            NamedKind.User,
            best.Select(r => r.UserId),
            cancellationToken
        );
        var tasks = await metrics.ReadTaskCompletenessAsync(cancellationToken);
        var response = new Leaderboard(
            projectId,
            ranking.Members > 0,
            ReportWindow.Of(query),
            definition.Name,
            definition.Unit,
            definition.Text,
            definition.Formula,
            order ?? "desc",
            ranking.Members,
            ranking.MembersWithValue,
            [.. best.Select(r => r with { UserName = userNames.GetValueOrDefault(r.UserId) })]
        )
        {
            ProjectName = await names.ReadAsync(query.Tenant, NamedKind.Project, query.ProjectId!, cancellationToken),
            TasksCompleteFrom = tasks.From,
            TasksCompleteTo = tasks.To,
        };
        return TypedResults.Json(response, ApiJson.Options);
    }
}
