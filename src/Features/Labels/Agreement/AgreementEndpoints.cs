using Pipeline.Features.Common.Downloads;
using Pipeline.Features.People.Team;

namespace Pipeline.Features.Labels.Agreement;

/// <summary>Label quality. No route is confined by a user, so annotators can't call any of them.</summary>
static class AgreementEndpoints
{
    static Problem LinkedOutsideKey =>
        new(
            403,
            "outside_of_key",
            "Your key is bound to this project, but its labels are compared with those of linked projects."
        );

    public static void MapAgreement(this IEndpointRouteBuilder api)
    {
        api.MapLazyGet("stats/agreement", ListAsync)
            .WithName("GetAgreementOverview")
            .WithMetadata(new NeedsArchive())
            .ConfinedBy("project_id")
            .WithSummary("List the projects that have labels, with the agreement on each question")
            .ReadsFromReplica()
            .Produces<AgreementOverview>()
            .ProducesProblems(400, 503);
        api.MapLazyGet("stats/projects/{project_id}/agreement", GetAsync)
            .WithName("GetAgreement")
            .ConfinedBy("project_id")
            .WithSummary("Get a project's agreement, each person's scores, and the tasks to review first")
            .ReadsFromReplica()
            .Produces<ProjectAgreement>()
            .ProducesProblems(400, 503);
        api.MapLazyGet("stats/projects/{project_id}/consensus", GetConsensusAsync)
            .WithName("GetConsensus")
            .ConfinedBy("project_id")
            .WithSummary("Download the consensus label of each question and task, the least certain first")
            .ReadsFromReplica()
            .Produces<ConsensusRow[]>(200, "application/json", "text/csv")
            .ProducesProblems(400, 409, 503);
    }

    /// <summary>The summaries that the caller may see. Archived projects are listed only on request.</summary>
    public static async Task<List<ProjectAgreement>> ListVisibleAsync(
        this AgreementReader reader,
        HttpContext http,
        string? projectId
    )
    {
        projectId = projectId is null ? null : IdText.Normal(projectId);
        var all = await reader.ListAsync(http.Tenant(), projectId, http.People(), http.RequestAborted);
        return all.FindAll(group =>
            MaySee(http, group.Projects.Count)
            && (projectId is not null || group.Projects.Exists(p => !http.Archive().ProjectIds.Contains(p.ProjectId)))
        );
    }

    static bool MaySee(HttpContext http, int projects) => projects == 1 || http.Caller().ProjectId is null;

    static async Task<Results<JsonHttpResult<AgreementOverview>, Problem>> ListAsync(
        [FromQuery(Name = "project_id"), Description("Include only this project.")] string? projectId,
        HttpContext http,
        AgreementReader reader
    ) =>
        IdRules.Check(projectId) is { } problem
            ? problem
            : TypedResults.Json(new AgreementOverview(await reader.ListVisibleAsync(http, projectId)), ApiJson.Options);

    static async Task<Results<JsonHttpResult<ProjectAgreement>, Problem>> GetAsync(
        [FromRoute(Name = "project_id")] string projectId,
        HttpContext http,
        AgreementReader reader
    )
    {
        if (IdRules.ReadProjectId(http, ref projectId) is { } problem)
            return problem;
        var result = await reader.ReadAsync(http.Tenant(), projectId, http.People(), http.RequestAborted);
        return MaySee(http, result.Projects.Count) ? TypedResults.Json(result, ApiJson.Options) : LinkedOutsideKey;
    }

    static async Task<Results<TableStream, Problem>> GetConsensusAsync(
        [FromRoute(Name = "project_id")] string projectId,
        [AsParameters] TableFormat format,
        HttpContext http,
        AgreementReader reader
    )
    {
        if (IdRules.ReadProjectId(http, ref projectId) is { } problem)
            return problem;
        var (projects, hasLabels, error, file) = await reader.ReadConsensusAsync(
            http.Tenant(),
            projectId,
            http.RequestAborted
        );
        if (!MaySee(http, projects.Length))
            return LinkedOutsideKey;
        if (error is not null || (hasLabels && file is null))
            return new Problem(
                409,
                "not_analyzed",
                error ?? "The labels haven't been analyzed yet. Try again in a minute."
            );
        return await format.StreamAsync("consensus", ConsensusFile.ReadAsync(file ?? []));
    }
}
