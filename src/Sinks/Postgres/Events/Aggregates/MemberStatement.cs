using Npgsql;

namespace Pipeline.Sinks.Postgres.Events.Aggregates;

/// <summary>
/// Records in table <c>members</c> which users were seen in which projects. Each session caches the members that it has
/// inserted, so most batches need no statement.
/// </summary>
sealed class MemberStatement
{
    /// <summary>The cache is cleared when it would exceed this size.</summary>
    const int KnownMax = 100_000;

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
    readonly HashSet<Member> _known = [];
    readonly HashSet<Member> _noted = [];

    public void Begin() => _noted.Clear();

    /// <returns>The insert command, or null if all members are cached.</returns>
    public NpgsqlBatchCommand? Insert(List<EventRow> rows)
    {
        foreach (var row in rows)
            if (new Member(row.Tenant, row.ProjectId, row.UserId) is var member && !_known.Contains(member))
                _noted.Add(member);
        return _noted.Count == 0
            ? null
            : SqlCommands.InBatch(
                Sql,
                _noted.Select(m => m.Tenant).ToArray(),
                _noted.Select(m => m.ProjectId).ToArray(),
                _noted.Select(m => m.UserId).ToArray()
            );
    }

    public void Forget() => _known.Clear();

    public void Committed()
    {
        if (_known.Count + _noted.Count > KnownMax)
            _known.Clear();
        _known.UnionWith(_noted);
        _noted.Clear();
    }
}
