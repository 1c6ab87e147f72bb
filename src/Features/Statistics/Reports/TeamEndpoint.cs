using System.Text.Json.Serialization;
using Pipeline.Features.People.Names;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Statistics.Reports;

/// <summary>
/// The metrics of one member. Only time in this project counts, so the members add up to the project.
/// </summary>
sealed record TeamMember(string UserId, [property: JsonIgnore] MetricValues Values) : MetricValues(Values)
{
    public string? UserName { get; init; }
}

/// <param name="Users">Every member in byte order of their ids, including those without events in the window.</param>
/// <param name="NextCursor">Send it as <c>cursor</c> to get the next page. Null on the last page.</param>
/// <param name="Definitions">The path of the metrics' definitions.</param>
sealed record Team(
    string ProjectId,
    bool Known,
    ReportWindow Window,
    IReadOnlyList<TeamMember> Users,
    string? NextCursor,
    string Definitions = MetricDefinitions.Path
)
{
    public string? ProjectName { get; init; }

    /// <summary>Null if the task metrics are complete.</summary>
    public DateTime? TasksCompleteFrom { get; init; }
    public DateTime? TasksCompleteTo { get; init; }
}

static class TeamEndpoint
{
    const int PageDefault = 50;

    public static void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("stats/projects/{project_id}/users", GetAsync)
            .WithName("GetTeam")
            .ConfinedBy("project_id")
            .WithSummary("List the metrics of each member of a project")
            .AsReport<Team>();

    static async Task<Results<JsonHttpResult<Team>, Problem>> GetAsync(
        [FromRoute(Name = "project_id")] string projectId,
        [AsParameters] FilteredQuery parameters,
        [Range(1, 500), Description("Members per page: 1 to 500. Default: 50.")] int? limit,
        [Description("The next_cursor of the previous page.")] Cursor<MemberKey>? cursor,
        MemberReader members,
        MemberMetricsReader memberMetrics,
        MetricsReader metrics,
        NameStore names,
        CancellationToken cancellationToken
    )
    {
        projectId = parameters.Http.GetRawSegment(fromEnd: 1) ?? projectId;
        if (parameters.Read(null, projectId, out var query) is { } problem)
            return problem;
        query = await members.ResolveSpellingAsync(query, cancellationToken);
        var after = cursor is null ? null : new Member(query.ProjectId!, cursor.After.Id);
        var count = limit ?? PageDefault;
        var found = await members.ReadAsync(query, after, count + 1, cancellationToken);
        var (page, nextCursor) = Pager.Page(found, count, m => new MemberKey(m.UserId));
        var users = new List<TeamMember>();
        foreach (var chunk in page.Chunk(PageDefault))
        foreach (var row in await memberMetrics.ReadAsync(query, chunk, cancellationToken))
            users.Add(new TeamMember(row.UserId, row.Values) { UserName = row.UserName });
        // A page after the last member is empty, but its project is known.
        var known =
            page.Count > 0
            || (after is not null && (await members.ReadAsync(query, null, 1, cancellationToken)).Count > 0);
        var tasks = await metrics.ReadTaskCompletenessAsync(cancellationToken);
        var response = new Team(projectId, known, ReportWindow.Of(query), users, nextCursor)
        {
            ProjectName = await names.ReadAsync(query.Tenant, NamedKind.Project, query.ProjectId!, cancellationToken),
            TasksCompleteFrom = tasks.From,
            TasksCompleteTo = tasks.To,
        };
        return TypedResults.Json(response, ApiJson.Options);
    }
}
