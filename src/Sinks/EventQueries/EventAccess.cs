namespace Pipeline.Sinks.EventQueries;

/// <summary>A row of <c>internal_event_blocks</c>.</summary>
/// <param name="NameKey">The key that reads the block's name, if the query covers several names.</param>
sealed record ListedBlock(
    Guid Id,
    EventType EventType,
    string Name,
    string? NameKey,
    DateTime Week,
    int Events,
    int Weight,
    DateTime FirstAt,
    DateTime LastAt,
    bool HasCutFields
);

/// <summary>What <c>EventAccess.sql</c> lets a query see, in one snapshot.</summary>
/// <param name="Revision">The blocks' schema. After a promotion, the functions read another, even in this snapshot.</param>
/// <param name="Readable">The keys whose texts aren't hidden. Null stands for all keys of the type.</param>
/// <param name="People">The ids that are merged or have a team.</param>
sealed record EventAccess(
    string Revision,
    List<ListedBlock> Blocks,
    HashSet<(EventType Type, string? Key)> Readable,
    Dictionary<string, (string PersonId, string? Team)> People
)
{
    public static async Task<EventAccess> ReadAsync(
        NpgsqlConnection session,
        EventQuery query,
        CancellationToken cancellationToken
    )
    {
        var (tenant, edges) = (query.Scope.Tenant, query.Scope.Edges);
        await using var batch = new NpgsqlBatch(session)
        {
            BatchCommands =
            {
                SqlCommands.BatchCommand(
                    """
                    SELECT id, event_type, name, name_key, week, events, weight, first_at, last_at, has_cut_fields
                    FROM pipeline.internal_event_blocks($1, $2, $3, $4, $5::text)
                    """,
                    tenant,
                    edges[0],
                    edges[^1],
                    query.TypeNumbers,
                    (object?)query.Name ?? DBNull.Value
                ),
                new("SELECT pipeline.internal_event_revision()"),
                SqlCommands.BatchCommand("SELECT * FROM pipeline.internal_event_readable($1)", tenant),
                SqlCommands.BatchCommand("SELECT * FROM pipeline.internal_event_people($1)", tenant),
            },
        };
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        var blocks = await reader.ToListAsync<ListedBlock>(cancellationToken);
        // The order of a sum's terms must not depend on the query plan.
        blocks.Sort((a, b) => (a.FirstAt, a.Id).CompareTo((b.FirstAt, b.Id)));
        return new(
            (await reader.ToListAsync<string>(cancellationToken)).Single(),
            blocks,
            [.. await reader.ToListAsync<(EventType, string?)>(cancellationToken)],
            (await reader.ToListAsync<(string Id, string Person, string? Team)>(cancellationToken)).ToDictionary(
                row => row.Id,
                row => (row.Person, row.Team)
            )
        );
    }

    public bool IsHidden(EventType type, string key) =>
        key.StartsWith("data.", StringComparison.Ordinal)
        && !Readable.Contains((type, null))
        && !Readable.Contains((type, key));

    public string GetPerson(string userId) => People.TryGetValue(userId, out var found) ? found.PersonId : userId;
}
