using Pipeline.Analysis.Labels.Scores;
using Pipeline.Features.Labels.Scoring;

namespace Pipeline.Features.Labels.Agreement;

/// <param name="LinkedProjectIds">Other projects that have the same tasks. An empty list removes all links.</param>
/// <param name="ImportedGoldConfirmed">Whether imported gold counts as gold, in the linked projects too.</param>
/// <param name="Scales">By question: nominal, ordinal, interval or auto. Other questions keep theirs.</param>
sealed record LabelSettings(
    string[]? LinkedProjectIds = null,
    bool? ImportedGoldConfirmed = null,
    Dictionary<string, string>? Scales = null
);

/// <summary>What a lead decides about a project's labels.</summary>
static class LabelSettingsEndpoints
{
    const int ProjectsMax = 200,
        BodyBytesMax = 64 * 1024;

    const string Auto = "auto";

    const string Example =
        """{"linked_project_ids": ["label-studio:8"], "imported_gold_confirmed": true, "scales": {"q": "ordinal"}}""";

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

    const string UnknownQuestionSql = """
        SELECT question FROM unnest($3::text[]) AS question WHERE (
            SELECT true FROM pipeline.labels, json_array_elements(answers) AS answer
            WHERE tenant = $1 AND project_id = ANY ($2) AND answer ->> 'question' = question LIMIT 1) IS NULL
        LIMIT 1
        """;

    /// <summary>Returns the scales of all the projects. Those of the project <c>$3</c> come last.</summary>
    const string DeleteSql = """
        WITH deleted AS (DELETE FROM control.label_settings WHERE tenant = $1 AND project_ids && $2 RETURNING *)
        SELECT key, value FROM deleted, jsonb_each_text(scales) ORDER BY $3 = ANY (project_ids), project_id
        """;

    const string InsertSql = """
        INSERT INTO control.label_settings SELECT $1, ($2)[1], $2, $3, $4::jsonb
        WHERE $3 OR cardinality($2) > 1 OR $4::jsonb <> '{}'
        """;

    /// <param name="audited">A group that records changes in the audit log.</param>
    public static void MapLabelSettings(this IEndpointRouteBuilder audited) =>
        audited
            .MapGroup("")
            .Needs(Scope.Team)
            .MapLazyPatch("projects/{project_id}/label-settings", PatchAsync)
            .WithName("ChangeLabelSettings")
            .WithSummary("Link projects, confirm imported gold or choose scales; an omitted field keeps its value")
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
        var changedScales = change.Scales ?? [];
        if (
            changedScales.Count > QuestionBuilder.QuestionsMax
            || changedScales.Any(s => !IdRules.IsValid(s.Key) || (s.Value != Auto && !Scales.All.Contains(s.Value)))
        )
            return Problem.InvalidParameter(
                "scales",
                $"must map up to {QuestionBuilder.QuestionsMax} questions to nominal, ordinal, interval or auto."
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
        string[] chosen = [.. changedScales.Where(s => s.Value != Auto).Select(s => s.Key)];
        if (
            await session
                .Command(UnknownQuestionSql, tenant, all, chosen)
                .FirstOrDefaultAsync<string>(cancellationToken) is
            { } question
        )
            return new Problem(
                404,
                "unknown_question",
                $"No label answers the question '{question}'. Use the name that the project's agreement shows."
            );
        var isConfirmed = change.ImportedGoldConfirmed ?? group.ImportedGoldConfirmed;
        var stored = await session
            .Command(DeleteSql, tenant, all, projectId)
            .ToListAsync<(string Question, string Scale)>(cancellationToken);
        var scales = Merge(stored.Concat(changedScales.Select(s => (s.Key, s.Value))));
        await session
            .Command(InsertSql, tenant, all, isConfirmed, JsonSerializer.Serialize(scales))
            .RunAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return TypedResults.Json(new LabelSettings([.. all.Except([projectId])], isConfirmed, scales), ApiJson.Options);
    }

    /// <summary>The last scale of each question counts.</summary>
    static Dictionary<string, string> Merge(IEnumerable<(string Question, string Scale)> scales) =>
        scales.Reverse().DistinctBy(s => s.Question).Where(s => s.Scale != Auto).ToDictionary();
}
