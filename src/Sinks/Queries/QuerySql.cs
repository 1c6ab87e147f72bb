using NpgsqlTypes;

namespace Pipeline.Sinks.Queries;

/// <summary>
/// Builds one statement for a <see cref="MetricsQuery"/>. Each method returns a piece of SQL and binds the values that
/// it needs, so values never become part of the text.
/// </summary>
sealed class QuerySql(MetricsQuery query)
{
    readonly List<NpgsqlParameter> _parameters = [];

    public MetricsQuery Query => query;

    public string Bind(string text) => Bind(text, NpgsqlDbType.Text);

    public string Bind(string[] texts) => Bind(texts, NpgsqlDbType.Array | NpgsqlDbType.Text);

    public string Bind(DateTime time) => Bind(time, NpgsqlDbType.TimestampTz);

    /// <summary>Returns the index of the bucket that contains the column's timestamp.</summary>
    public string BucketOf(string column) =>
        $"width_bucket({column}, {Bind(query.Edges.ToArray(), NpgsqlDbType.Array | NpgsqlDbType.TimestampTz)}) - 1";

    /// <summary>Returns a condition that matches the query's tenant and time range.</summary>
    public string InWindow(string column) =>
        $"tenant = {Bind(query.Tenant)} AND {column} >= {Bind(query.Edges[0])} AND {column} < {Bind(query.Edges[^1])}";

    /// <summary>Returns an AND clause. Like the other And methods, it returns "" if the value is null.</summary>
    public string And(string column, string? value) => value is null ? "" : $" AND {column} = {Bind(value)}";

    public string AndProject(string column = "project_id") => AndId(column, query.ProjectId, query.RawProjectId);

    public string AndUser(string column = "user_id") =>
        query.HasSeveralIds ? AndAny(column, query.UserIds) : AndId(column, query.UserId, query.RawUserId);

    public string AndUsers(string column) => query.IdsOfUsers is { } ids ? AndAny(column, ids) : "";

    /// <summary>Maps a user id column to the person's primary id.</summary>
    public string Person(string column) => query.People.PersonSql(column, Bind);

    /// <summary>Returns the query's filter for the table <c>members</c>, aliased as <c>m</c>.</summary>
    public string MemberFilter() =>
        $"m.tenant = {Bind(query.Tenant)}{AndProject("m.project_id")}{AndUsers("m.user_id")}";

    /// <summary>Returns a FROM clause body for the <c>activity</c> rows in the query's time range.</summary>
    public string Activity(string conditions = "") => Activity(query.Edges[0], query.Edges[^1], conditions);

    /// <summary>
    /// Returns a FROM clause body for the <c>activity</c> rows in [from, to). The index starts with the tenant and
    /// user. A project is read member by member, so that the table needs no second index. OFFSET 0 keeps the planner
    /// from turning that into a full scan.
    /// </summary>
    public string Activity(DateTime from, DateTime to, string conditions = "")
    {
        var window = $"bucket >= {Bind(from)} AND bucket < {Bind(to)}{conditions}";
        if (query.UserId is not null)
            return $"pipeline.activity WHERE tenant = {Bind(query.Tenant)}{AndUser()}{AndProject()} AND {window}";
        return $"""
            (SELECT r.* FROM pipeline.members m CROSS JOIN LATERAL (SELECT * FROM pipeline.activity a
                WHERE a.tenant = m.tenant AND a.user_id = m.user_id AND a.project_id = m.project_id AND {window}
                OFFSET 0) AS r
            WHERE {MemberFilter()}) AS rows
            """;
    }

    public NpgsqlBatchCommand BatchCommand(string text)
    {
        var command = new NpgsqlBatchCommand(text);
        command.Parameters.AddRange(_parameters.ToArray());
        return command;
    }

    public NpgsqlCommand Command(NpgsqlDataSource database, string text) => AddParameters(database.CreateCommand(text));

    public NpgsqlCommand Command(NpgsqlConnection session, string text) => AddParameters(session.Command(text));

    NpgsqlCommand AddParameters(NpgsqlCommand command)
    {
        command.Parameters.AddRange(_parameters.ToArray());
        return command;
    }

    string AndId(string column, string? id, string? rawId) =>
        id is null || rawId is null ? And(column, id) : $" AND {column} IN ({Bind(id)}, {Bind(rawId)})";

    string AndAny(string column, string[] ids) => $" AND {column} = ANY({Bind(ids)})";

    string Bind(object value, NpgsqlDbType type)
    {
        _parameters.Add(new NpgsqlParameter { Value = value, NpgsqlDbType = type });
        return $"${_parameters.Count}";
    }
}
