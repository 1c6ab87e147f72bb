namespace Pipeline.Sinks.Postgres.Events.Aggregates;

/// <summary>
/// Records in table <c>members</c> which users were seen in which projects. Each session caches the members that it has
/// inserted, so most batches need no statement.
/// </summary>
sealed class MemberStatement
{
    /// <summary>The cache is cleared when it would exceed this size.</summary>
    const int MaxCachedMembers = 100_000;

    const string Sql = """
        INSERT INTO members (tenant, project_id, user_id) SELECT * FROM unnest($1::text[], $2::text[], $3::text[]) AS m (tenant, project_id, user_id) ORDER BY 1, 2, 3
        ON CONFLICT DO NOTHING
        """;

    readonly record struct Member(string Tenant, string ProjectId, string UserId)
    {
        /// <summary>Hashes only the user id, which is well distributed.</summary>
        public override int GetHashCode() => UserId.GetHashCode(StringComparison.Ordinal);
    }

    /// <summary>Holds only committed members, so that the members of a failed transaction are inserted again.</summary>
    readonly HashSet<Member> _cached = [];
    readonly HashSet<Member> _uncommitted = [];

    public void OnTransactionStarted() => _uncommitted.Clear();

    /// <returns>The insert command, or null if all members are cached.</returns>
    public NpgsqlBatchCommand? Insert(List<EventRow> rows)
    {
        foreach (var row in rows)
            if (new Member(row.Tenant, row.ProjectId, row.UserId) is var member && !_cached.Contains(member))
                _uncommitted.Add(member);
        return _uncommitted.Count == 0
            ? null
            : SqlCommands.BatchCommand(
                Sql,
                _uncommitted.Select(m => m.Tenant).ToArray(),
                _uncommitted.Select(m => m.ProjectId).ToArray(),
                _uncommitted.Select(m => m.UserId).ToArray()
            );
    }

    public void ClearCache() => _cached.Clear();

    public void OnCommitted()
    {
        if (_cached.Count + _uncommitted.Count > MaxCachedMembers)
            _cached.Clear();
        _cached.UnionWith(_uncommitted);
        _uncommitted.Clear();
    }
}
