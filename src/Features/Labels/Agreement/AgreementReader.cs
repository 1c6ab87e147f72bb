using Pipeline.Features.People.Names;

namespace Pipeline.Features.Labels.Agreement;

/// <summary>Reads stored results, and adds what can change without a new label: names and times.</summary>
sealed class AgreementReader(NpgsqlDataSource database, NameStore names)
{
    const string Columns = """
        project_ids, imported_gold_confirmed, g.fingerprint IS NOT NULL AS has_labels,
        g.fingerprint IS NOT DISTINCT FROM r.fingerprint AS is_current, computed_at
        """;

    const string WithResult = """
        LEFT JOIN LATERAL (SELECT fingerprint, computed_at, result, consensus FROM control.label_results
            WHERE (tenant, project_ids) = (g.tenant, g.project_ids)) AS r ON g.fingerprint IS NOT NULL
        """;

    const string OneSql = $"SELECT {Columns}, result FROM ({LabelGroup.OneSql}) AS g {WithResult}";

    const string AllSql = $$"""
        SELECT {{Columns}}, result || jsonb_build_object('questions', ARRAY(
            SELECT q || '{"classes": [], "confusions": [], "review": []}'
                || jsonb_build_object('people', jsonb_path_query_array(q, '$.people[*] ? (@.needs_help != null)'))
            FROM jsonb_array_elements(result -> 'questions') AS q)) AS result
        FROM ({{LabelGroup.AllSql}} WHERE tenant = $1) AS g {{WithResult}}
        WHERE $2::text IS NULL OR $2 = ANY (project_ids) ORDER BY project_ids
        """;

    const string ConsensusSql = $"""
        SELECT project_ids, g.fingerprint IS NOT NULL, result ->> 'error', consensus
        FROM ({LabelGroup.OneSql}) AS g {WithResult}
        """;

    const string TimesSql =
        "SELECT user_id, time_per_task_s FROM pipeline.panel_label_times WHERE tenant = $1 AND project_id = $2";

    public async Task<ProjectAgreement> ReadAsync(
        string tenant,
        string projectId,
        PersonMap people,
        CancellationToken cancellationToken
    )
    {
        var row = await database.Command(OneSql, tenant, projectId).SingleAsync<Row>(cancellationToken);
        var times = await database
            .Command(TimesSql, tenant, row.ProjectIds[0])
            .ToListAsync<(string, double?)>(cancellationToken);
        return (await CompleteAsync(tenant, [row], people, times.ToDictionary(), cancellationToken))[0];
    }

    /// <summary>The summaries for an <see cref="AgreementOverview"/>.</summary>
    /// <param name="projectId">Null for all projects that have labels.</param>
    public async Task<List<ProjectAgreement>> ListAsync(
        string tenant,
        string? projectId,
        PersonMap people,
        CancellationToken cancellationToken
    )
    {
        var rows = await database.Command(AllSql, tenant, projectId).ToListAsync<Row>(cancellationToken);
        return rows.Count == 0 ? [] : await CompleteAsync(tenant, rows, people, [], cancellationToken);
    }

    public Task<(string[] ProjectIds, bool HasLabels, string? Error, byte[]? File)> ReadConsensusAsync(
        string tenant,
        string projectId,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(ConsensusSql, tenant, projectId)
            .SingleAsync<(string[], bool, string?, byte[]?)>(cancellationToken);

    async Task<List<ProjectAgreement>> CompleteAsync(
        string tenant,
        List<Row> rows,
        PersonMap people,
        Dictionary<string, double?> times,
        CancellationToken cancellationToken
    )
    {
        var results = rows.ConvertAll(row =>
            JsonSerializer.Deserialize<ProjectAgreement>(row.Result ?? "{}", ApiJson.Options)!
        );
        var userIds = results
            .SelectMany(r => r.Questions)
            .SelectMany(q => q.People)
            .Select(p => people.PersonOf(p.UserId));
        var users = await names.ReadAsync(tenant, NamedKind.User, userIds.Distinct(), cancellationToken);
        var projects = await names.ReadAsync(
            tenant,
            NamedKind.Project,
            rows.SelectMany(r => r.ProjectIds),
            cancellationToken
        );
        PersonQuality Complete(PersonQuality person) =>
            person with
            {
                UserId = people.PersonOf(person.UserId),
                UserName = users.GetValueOrDefault(people.PersonOf(person.UserId)),
                TimePerTaskS = times.GetValueOrDefault(person.UserId),
            };
        return
        [
            .. rows.Zip(results, (row, result) =>
                result with
                {
                    Projects = [.. row.ProjectIds.Select(id => new LabeledProject(id, projects.GetValueOrDefault(id)))],
                    HasLabels = row.HasLabels,
                    IsCurrent = row.IsCurrent,
                    ComputedAt = row.ComputedAt,
                    ImportedGoldConfirmed = row.ImportedGoldConfirmed,
                    Questions = result.Questions.ConvertAll(q => q with { People = q.People.ConvertAll(Complete) }),
                }
            ),
        ];
    }

    sealed record Row(
        string[] ProjectIds,
        bool ImportedGoldConfirmed,
        bool HasLabels,
        bool IsCurrent,
        DateTime? ComputedAt,
        string? Result
    );
}
