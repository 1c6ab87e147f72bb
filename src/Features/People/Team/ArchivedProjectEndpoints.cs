namespace Pipeline.Features.People.Team;

sealed record ArchivedProject(string ProjectId, string? ProjectName);

/// <param name="NextCursor">Pass it as <c>cursor</c> to get the next page; null on the last page.</param>
sealed record ArchivedProjects(IReadOnlyList<ArchivedProject> Projects, string? NextCursor);

/// <summary>Projects that lists of current work leave out.</summary>
static class ArchivedProjectEndpoints
{
    const int PageSize = 5000;

    const string ListSql = """
        SELECT project_id, n.name AS project_name FROM control.archived_projects p
        LEFT JOIN control.names n ON n.tenant = p.tenant AND n.kind = 'project' AND n.id = p.project_id
        WHERE p.tenant = $1 AND project_id > $2 ORDER BY 1 LIMIT $3
        """;

    /// <summary>Selects both spellings of the id, as <see cref="Sinks.Queries.MetricsQuery.For"/> does.</summary>
    const string OfProject = "WHERE tenant = $1 AND project_id IN ($2, $3)";

    const string ArchiveSql = $"""
        WITH known AS (
            SELECT tenant, project_id FROM pipeline.members {OfProject}
            UNION SELECT tenant, project_id FROM control.plans {OfProject}
        ), added AS (INSERT INTO control.archived_projects (tenant, project_id) TABLE known ON CONFLICT DO NOTHING)
        SELECT EXISTS (TABLE known)
        """;

    public static void Map(IEndpointRouteBuilder team)
    {
        team.MapLazyGet("archived-projects", ListAsync)
            .WithName("GetArchivedProjects")
            .WithSummary("List the archived projects")
            .Produces<ArchivedProjects>()
            .ProducesProblems(400, 503);
        team.MapLazyPut("archived-projects/{project_id}", ArchiveAsync)
            .WithName("ArchiveProject")
            .WithSummary("Hide a project from lists of current work; its hours and pay still count")
            .Produces(204)
            .ProducesProblems(400, 404, 503);
        team.MapLazyDelete("archived-projects/{project_id}", RestoreAsync)
            .WithName("RestoreProject")
            .WithSummary("Restore an archived project")
            .Produces(204)
            .ProducesProblems(400, 503);
    }

    static async Task<JsonHttpResult<ArchivedProjects>> ListAsync(
        [Description("The next_cursor of the previous page.")] Cursor<MemberKey>? cursor,
        HttpContext http,
        NpgsqlDataSource database
    )
    {
        var found = await database
            .Command(ListSql, http.Tenant(), cursor?.After.Id ?? "", PageSize + 1)
            .ToListAsync<ArchivedProject>(http.RequestAborted);
        var (page, next) = Pager.Page(found, PageSize, project => new MemberKey(project.ProjectId));
        return TypedResults.Json(new ArchivedProjects(page, next), ApiJson.Options);
    }

    static async Task<Results<NoContent, Problem>> ArchiveAsync(
        [FromRoute(Name = "project_id")] string projectId,
        HttpContext http,
        NpgsqlDataSource database
    )
    {
        projectId = http.GetRawSegment() ?? projectId;
        if (IdRules.Check(projectId) is { } invalidId)
            return invalidId;
        var isKnown = await database
            .Command(ArchiveSql, http.Tenant(), projectId, IdText.Normal(projectId))
            .SingleAsync<bool>(http.RequestAborted);
        return isKnown
            ? TypedResults.NoContent()
            : new Problem(404, "unknown_project", $"The project '{projectId}' has no work and no plan. Check its id.");
    }

    static async Task<Results<NoContent, Problem>> RestoreAsync(
        [FromRoute(Name = "project_id")] string projectId,
        HttpContext http,
        NpgsqlDataSource database
    )
    {
        projectId = http.GetRawSegment() ?? projectId;
        if (IdRules.Check(projectId) is { } invalidId)
            return invalidId;
        const string sql = $"DELETE FROM control.archived_projects {OfProject}";
        await database.Command(sql, http.Tenant(), projectId, IdText.Normal(projectId)).RunAsync(http.RequestAborted);
        return TypedResults.NoContent();
    }
}
