namespace Pipeline.Features.Labels.Agreement;

/// <param name="LinkedProjectIds">Other projects that have the same tasks. An empty list removes all links.</param>
/// <param name="ImportedGoldConfirmed">Whether imported gold counts as gold, in the linked projects too.</param>
sealed record LabelSettings(string[]? LinkedProjectIds = null, bool? ImportedGoldConfirmed = null);

/// <summary>What a lead decides about a project's labels.</summary>
static class LabelSettingsEndpoints
{
    const int ProjectsMax = 200,
        BodyBytesMax = 64 * 1024;

    const string Example = """{"linked_project_ids": ["label-studio:8"], "imported_gold_confirmed": true}""";

    const string LockSql = "SELECT pg_advisory_xact_lock(hashtextextended('pipeline.label-settings' || $1, 0))";

    const string UnknownSql = """
        SELECT id FROM unnest($2) AS id
        WHERE NOT EXISTS (SELECT FROM pipeline.label_members WHERE tenant = $1 AND project_id = id)
            AND NOT EXISTS (SELECT FROM pipeline.members WHERE tenant = $1 AND project_id = id)
        """;

    const string LinkedSql = """
        SELECT id FROM control.label_settings, unnest(project_ids) AS id
        WHERE tenant = $1 AND id = ANY ($2) AND cardinality(project_ids) > 1
        """;

    const string DeleteSql = "DELETE FROM control.label_settings WHERE tenant = $1 AND project_ids && $2";

    const string InsertSql =
        "INSERT INTO control.label_settings SELECT $1, ($2)[1], $2, $3 WHERE $3 OR cardinality($2) > 1";

    /// <param name="audited">A group that records changes in the audit log.</param>
    public static void MapLabelSettings(this IEndpointRouteBuilder audited) =>
        audited
            .MapGroup("")
            .Needs(Scope.Team)
            .MapPatch("projects/{project_id}/label-settings", PatchAsync)
            .WithName("ChangeLabelSettings")
            .WithSummary("Link projects or confirm imported gold; an omitted field keeps its value")
            .Accepts<LabelSettings>("application/json")
            .Produces<LabelSettings>()
            .ProducesProblems(400, 404, 409, 413, 415, 503);

    static async Task<Results<JsonHttpResult<LabelSettings>, Problem>> PatchAsync(
        [FromRoute(Name = "project_id")] string projectId,
        HttpContext http,
        NpgsqlDataSource database
    )
    {
        var (change, malformed) = await JsonBody.ReadAsync<LabelSettings>(http, Example, BodyBytesMax);
        if ((malformed ?? IdRules.ReadProjectId(http, ref projectId)) is { } problem)
            return problem;
        if (
            change.LinkedProjectIds is { } given
            && (given.Length > ProjectsMax || given.Any(id => id is null || !IdRules.IsValid(id)))
        )
            return Problem.InvalidParameter(
                "linked_project_ids",
                $"must be a list of up to {ProjectsMax} project ids."
            );
        AuditBody.RecordJson(http, change);

        var (tenant, cancellationToken) = (http.Tenant(), http.RequestAborted);
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        await session.Command(LockSql, tenant).RunAsync(cancellationToken);
        var group = await LabelGroup.ReadAsync(session, tenant, projectId, cancellationToken);
        var linked = change.LinkedProjectIds?.Select(id => IdText.Normal(id)) ?? group.ProjectIds;
        string[] all = [.. linked.Append(projectId).Distinct().Order(StringComparer.Ordinal)];
        string[] added = [.. all.Except(group.ProjectIds)];
        Task<string?> FindAsync(string sql) =>
            session.Command(sql, tenant, added).FirstOrDefaultAsync<string>(cancellationToken);
        if (await FindAsync(UnknownSql) is { } unknown)
            return new Problem(
                404,
                "unknown_project",
                $"The project '{unknown}' has no work and no labels. Check its id."
            );
        if (await FindAsync(LinkedSql) is { } taken)
            return new Problem(
                409,
                "already_linked",
                $"The project '{taken}' is linked with other projects. Add this project to its links instead."
            );
        var isConfirmed = change.ImportedGoldConfirmed ?? group.ImportedGoldConfirmed;
        await session.Command(DeleteSql, tenant, all).RunAsync(cancellationToken);
        await session.Command(InsertSql, tenant, all, isConfirmed).RunAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return TypedResults.Json(new LabelSettings([.. all.Except([projectId])], isConfirmed), ApiJson.Options);
    }
}
