namespace Pipeline.Features.People.Team;

/// <summary>Merges and separates ids. A tenant's changes run one at a time, so that they can't form a cycle.</summary>
sealed class MergeStore(NpgsqlDataSource database)
{
    public const int IdsPerPersonMax = 50;

    const string LockSql = "SELECT pg_advisory_xact_lock(hashtextextended('pipeline.merges.' || $1, 0))";

    const string AddRowsSql = """
        INSERT INTO control.people (tenant, user_id, person_id) VALUES ($1, $2, $2), ($1, $3, $3) ON CONFLICT DO NOTHING
        """;

    const string MergeSql = """
        UPDATE control.people SET person_id = $4, merged_into = CASE user_id WHEN $2 THEN $3 ELSE merged_into END
        WHERE tenant = $1 AND person_id = $2
        """;

    const string UndoSql = """
        WITH RECURSIVE restored AS (
            SELECT user_id FROM control.people WHERE tenant = $1 AND user_id = $2
            UNION SELECT p.user_id FROM control.people p JOIN restored r ON p.tenant = $1 AND p.merged_into = r.user_id
        )
        UPDATE control.people SET person_id = $2, merged_into = CASE WHEN user_id <> $2 THEN merged_into END
        WHERE tenant = $1 AND user_id IN (TABLE restored)
        """;

    /// <returns>Null if the id is now merged into that person, also if it already was.</returns>
    public async Task<Problem?> MergeAsync(
        string tenant,
        string userId,
        string intoId,
        CancellationToken cancellationToken
    )
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        await session.Command(LockSql, tenant).RunAsync(cancellationToken);
        var people = await MergeReader.ReadAsync(session, tenant, cancellationToken);
        var (current, kept) = (people.PersonOf(userId), people.PersonOf(intoId));
        if (kept == userId)
            return new Problem(
                409,
                "same_person",
                "These ids are already one person. To keep the other id, undo its merge first."
            );
        if (current == kept)
            return null;
        if (current != userId)
            return new Problem(
                409,
                "already_merged",
                $"This id is already merged into '{current}'. Undo that merge, or merge that id instead."
            );
        if (people.IdsOf(userId).Length + people.IdsOf(kept).Length > IdsPerPersonMax)
            return new Problem(409, "too_many_ids", $"A person can have at most {IdsPerPersonMax} ids.");
        await session.Command(AddRowsSql, tenant, userId, intoId).RunAsync(cancellationToken);
        await session.Command(MergeSql, tenant, userId, intoId, kept).RunAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return null;
    }

    /// <summary>Makes the id a person again, with the ids that were merged into it.</summary>
    public async Task UndoAsync(string tenant, string userId, CancellationToken cancellationToken)
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        await session.Command(LockSql, tenant).RunAsync(cancellationToken);
        await session.Command(UndoSql, tenant, userId).RunAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
    }
}
