using Pipeline.Reporting.Queries;
using Pipeline.Sinks.Names;

namespace Pipeline.Reporting.People;

/// <param name="Others">The number of a user's projects, or of a project's users.</param>
/// <param name="TimeUnknown">Whether the last activity is from a table row with only a date.</param>
sealed record DirectoryEntry(string Id, string? Name, long Others, DateTime? LastActivity, bool TimeUnknown);

/// <summary>Lists the users and projects that have events, with their names, in byte order of their ids.</summary>
sealed class DirectoryReader(NpgsqlDataSource database)
{
    /// <param name="search">Part of the id or the name, case-insensitive; null for all.</param>
    /// <param name="within">
    /// The project whose users are listed, or every id of the user whose projects are; null for all.
    /// </param>
    /// <param name="after">The last id of the previous page; null for the first page.</param>
    /// <param name="searchedId">An exact id that also counts as a match for the search.</param>
    /// <param name="onlyId">The only id to return; null for all.</param>
    public async Task<IReadOnlyList<DirectoryEntry>> ReadAsync(
        string tenant,
        NamedKind kind,
        string? search,
        string[]? within,
        string? after,
        int limit,
        CancellationToken cancellationToken,
        string? searchedId = null,
        string? onlyId = null
    )
    {
        var storedKind = NameStore.Format(kind);
        var (id, other, onlyPeople) =
            kind == NamedKind.User
                ? ("user_id", "project_id", $" AND {PeopleSql.Only("m.user_id")}")
                : ("project_id", "user_id", "");
        // The index on activity finds the last bucket of each pair of user and project.
        var sql = $"""
            SELECT e.id, e.name, e.others, latest.last_activity, latest.time_unknown
            FROM (
                SELECT m.{id} AS id, n.name, (
                    SELECT count(*) FROM pipeline.members o
                    WHERE o.tenant = $1 AND o.{id} = m.{id} AND {PeopleSql.Only("o.user_id")}) AS others
                FROM pipeline.members m
                LEFT JOIN control.names n ON n.tenant = m.tenant AND n.kind = '{storedKind}' AND n.id = m.{id}
                WHERE m.tenant = $1
                    AND ($2::text IS NULL OR strpos(lower(m.{id} COLLATE "default"), lower($2)) > 0
                        OR strpos(lower(n.name), lower($2)) > 0 OR m.{id} = $6)
                    AND ($3::text[] IS NULL OR m.{other} = ANY ($3))
                    AND ($4::text IS NULL OR m.{id} > $4)
                    AND ($7::text IS NULL OR m.{id} = $7){onlyPeople}
                GROUP BY 1, 2 ORDER BY 1 LIMIT $5) AS e
            CROSS JOIN LATERAL (
                SELECT max(l.last_at) AS last_activity,
                    (max(l.last_at) FILTER (WHERE l.time_kind = {TimeKind.DateOnly:D}) = max(l.last_at)) IS TRUE
                        AS time_unknown
                FROM pipeline.members o CROSS JOIN LATERAL (
                    SELECT last_at, time_kind FROM pipeline.activity a
                    WHERE a.tenant = o.tenant AND a.user_id = o.user_id AND a.project_id = o.project_id AND a.bucket = (
                        SELECT max(b.bucket) FROM pipeline.activity b
                        WHERE b.tenant = o.tenant AND b.user_id = o.user_id AND b.project_id = o.project_id)) AS l
                WHERE o.tenant = $1 AND o.{id} = e.id AND ($3::text[] IS NULL OR o.{other} = ANY ($3))) AS latest
            ORDER BY 1
            """;
        return await database
            .Command(sql, tenant, search, within, after, limit, searchedId, onlyId)
            .ToListAsync<DirectoryEntry>(cancellationToken);
    }

    /// <summary>Reads only the ids, for callers that page through all users.</summary>
    public async Task<IReadOnlyList<string>> ReadUserIdsAsync(
        string tenant,
        string? projectId,
        string? after,
        int limit,
        CancellationToken cancellationToken
    )
    {
        var command = database.CreateCommand();
        var where = new Conditions(command.Parameters);
        where.Compare("tenant =", tenant);
        where.Compare("project_id =", projectId);
        where.Compare("user_id >", after);
        where.And(PeopleSql.Only("user_id"));
        command.CommandText =
            $"SELECT DISTINCT user_id FROM pipeline.members{where} ORDER BY 1 LIMIT {where.Bind(limit)}";
        return await command.ToListAsync<string>(cancellationToken);
    }
}
