using Pipeline.Features.People.Names;

namespace Pipeline.Features.Statistics.Workloads;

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
        string? onlyId = null,
        PersonMap? people = null
    )
    {
        var storedKind = NameStore.Format(kind);
        var (id, other, onlyPeople) =
            kind == NamedKind.User
                ? ("user_id", "project_id", $" AND {PeopleSql.IsPerson("m.user_id")}")
                : ("project_id", "user_id", "");
        var command = database.Command("", tenant, search, within, after, limit, searchedId, onlyId);
        Func<string, string> bind = new WhereClause(command.Parameters).Bind;
        people ??= PersonMap.Empty;
        var (listed, counted) = kind == NamedKind.User ? (people, PersonMap.Empty) : (PersonMap.Empty, people);
        var (entry, isOfEntry) = (listed.PersonSql($"m.{id}", bind), listed.IsIdOfSql($"o.{id}", "e.id", bind));
        var others = people.IsEmpty ? "*" : $"DISTINCT {counted.PersonSql($"o.{other}", bind)}";
        static string Matches(string text) => $"strpos(lower({text} COLLATE \"default\"), lower($2)) > 0";
        var ownName = $"(SELECT name FROM control.names WHERE tenant = $1 AND kind = 'user' AND id = m.{id})";
        var orMergedId = listed.IsEmpty ? "" : $" OR {Matches($"m.{id}")} OR {Matches(ownName)}";
        // The index on activity finds the last bucket of each pair of user and project.
        command.CommandText = $"""
            SELECT e.id, e.name, latest.last_activity, latest.time_unknown, (
                SELECT count({others}) FROM pipeline.members o
                WHERE o.tenant = $1 AND {isOfEntry} AND {PeopleSql.IsPerson("o.user_id")}) AS others
            FROM (
                SELECT {entry} AS id, n.name FROM pipeline.members m
                LEFT JOIN control.names n ON n.tenant = m.tenant AND n.kind = '{storedKind}' AND n.id = {entry}
                WHERE m.tenant = $1
                    AND ($2::text IS NULL OR {Matches(entry)} OR {Matches("n.name")} OR m.{id} = $6{orMergedId})
                    AND ($3::text[] IS NULL OR m.{other} = ANY ($3))
                    AND ($4::text IS NULL OR {entry} > $4)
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
                WHERE o.tenant = $1 AND {isOfEntry} AND ($3::text[] IS NULL OR o.{other} = ANY ($3))) AS latest
            ORDER BY 1
            """;
        return await command.ToListAsync<DirectoryEntry>(cancellationToken);
    }

    /// <summary>Reads only the ids, for callers that page through all users.</summary>
    public async Task<IReadOnlyList<string>> ReadUserIdsAsync(
        MetricsQuery query,
        string? after,
        int limit,
        CancellationToken cancellationToken
    )
    {
        var command = database.CreateCommand();
        var where = new WhereClause(command.Parameters);
        where.Compare("tenant =", query.Tenant);
        where.Compare("project_id =", query.ProjectId);
        if (query.IdsOfUsers is { } ids)
            where.And($"user_id = ANY({where.Bind(ids)})");
        var person = query.People.PersonSql("user_id", where.Bind);
        where.Compare($"{person} >", after);
        where.And(PeopleSql.IsPerson("user_id"));
        command.CommandText =
            $"SELECT DISTINCT {person} FROM pipeline.members{where} ORDER BY 1 LIMIT {where.Bind(limit)}";
        return await command.ToListAsync<string>(cancellationToken);
    }
}
