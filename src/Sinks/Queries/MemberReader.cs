namespace Pipeline.Sinks.Queries;

/// <summary>A user with at least one event in a project.</summary>
sealed record Member(string ProjectId, string UserId);

/// <summary>
/// Lists project members, ordered bytewise by project and user. It uses keyset pagination, so new members don't shift
/// later pages.
/// </summary>
sealed class MemberReader(NpgsqlDataSource database)
{
    /// <summary>Returns the query with its normalized ids if they match a member, or else its raw ids.</summary>
    public async Task<MetricsQuery> ResolveSpellingAsync(MetricsQuery query, CancellationToken cancellationToken)
    {
        if ((query.RawUserId ?? query.RawProjectId) is null)
            return query;
        var isKnown = (await ReadAsync(query, null, 1, cancellationToken)).Count > 0;
        return query with
        {
            UserId = isKnown ? query.UserId : query.RawUserId ?? query.UserId,
            RawUserId = null,
            ProjectId = isKnown ? query.ProjectId : query.RawProjectId ?? query.ProjectId,
            RawProjectId = null,
        };
    }

    /// <summary>Lists each person once per project. Ignores the query's time range and raw ids.</summary>
    public async Task<IReadOnlyList<Member>> ReadAsync(
        MetricsQuery query,
        Member? after,
        int limit,
        CancellationToken cancellationToken
    )
    {
        var command = database.CreateCommand();
        var where = new WhereClause(command.Parameters);
        where.Compare("tenant =", query.Tenant);
        where.Compare("project_id =", query.ProjectId);
        if (query.HasSeveralIds)
            where.And($"user_id = ANY({where.Bind((query with { RawUserId = null }).UserIds)})");
        else
            where.Compare("user_id =", query.UserId);
        if (query.UserId is null)
            where.And(PeopleSql.IsPerson("user_id"));
        if (query.IdsOfUsers is { } ids)
            where.And($"user_id = ANY({where.Bind(ids)})");
        var person = query.HasSeveralIds ? where.Bind(query.UserId!) : query.People.PersonSql("user_id", where.Bind);
        if (after is not null)
            where.And($"(project_id, {person}) > ({where.Bind(after.ProjectId)}, {where.Bind(after.UserId)})");
        // Choose the table by its index: activity is indexed by user first, and members by project first.
        var table = query is { UserId: not null, ProjectId: null } ? "activity" : "members";
        command.CommandText = $"""
            SELECT DISTINCT project_id, {person} AS user_id FROM pipeline.{table}{where}
            ORDER BY 1, 2 LIMIT {where.Bind(limit)}
            """;
        return await command.ToListAsync<Member>(cancellationToken);
    }
}
