using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.People.Team;

/// <summary>Reads the <see cref="Roster"/> in one round trip. It isn't cached, so a change applies at once.</summary>
sealed class RosterFilter([FromKeyedServices(QueryPool.Key)] NpgsqlDataSource database, Pseudonyms pseudonyms)
    : IEndpointFilter
{
    /// <summary>
    /// A caller that is bound to a project must not learn about ids outside it, except its own. If the kept id is
    /// outside, the first id inside names the person.
    /// </summary>
    const string MergesInProjectSql = """
        SELECT user_id, person_id FROM (
            SELECT user_id,
                first_value(user_id) OVER (PARTITION BY person_id ORDER BY user_id <> person_id, user_id) AS person_id
            FROM control.people p
            WHERE tenant = $1
                AND person_id IN (SELECT person_id FROM control.people WHERE tenant = $1 AND person_id <> user_id)
                AND (user_id = ANY ($3) OR user_id IN (
                    SELECT user_id FROM pipeline.members WHERE tenant = $1 AND project_id = $2))) AS visible
        WHERE person_id <> user_id
        """;

    const string ArchivedUsersSql = $"SELECT own.user_id FROM {PeopleStore.IdsWithKept} AND kept.archived",
        ArchivedProjectsSql = "SELECT project_id FROM control.archived_projects WHERE tenant = $1";

    public async ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        context.HttpContext.Features.Set(await ReadAsync(context.HttpContext));
        return await next(context);
    }

    async Task<Roster> ReadAsync(HttpContext http)
    {
        var (tenant, caller, cancellationToken) = (http.Tenant(), http.Caller(), http.RequestAborted);
        var needsArchive = http.GetEndpoint()!.Metadata.GetMetadata<NeedsArchive>() is not null;
        var ownIds = caller.UserId is null ? [] : pseudonyms.StoredIds(tenant, caller.UserId);
        await using var batch = database.CreateBatch();
        batch.BatchCommands.Add(
            caller.ProjectId is null
                ? SqlCommands.BatchCommand(MergeReader.Sql, tenant)
                : SqlCommands.BatchCommand(MergesInProjectSql, tenant, caller.ProjectId, ownIds)
        );
        if (needsArchive)
        {
            batch.BatchCommands.Add(SqlCommands.BatchCommand(ArchivedUsersSql, tenant));
            batch.BatchCommands.Add(SqlCommands.BatchCommand(ArchivedProjectsSql, tenant));
        }
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        var people = new PersonMap((await reader.ToListAsync<(string, string)>(cancellationToken)).ToDictionary());
        if (!needsArchive)
            return new Roster(people, Archive.Empty);
        var users = await reader.ToListAsync<string>(cancellationToken);
        return new Roster(people, new Archive([.. users], [.. await reader.ToListAsync<string>(cancellationToken)]));
    }
}
