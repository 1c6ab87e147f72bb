using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Operations.Replays;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure;

/// <summary>The statements that record a new erasure.</summary>
static class NewErasure
{
    /// <summary>The row lock makes versions become visible in order.</summary>
    const string NextVersion = $"{Tombstones.IncrementVersion} RETURNING version, key, clock_timestamp()";

    const string InsertErasure = """
        INSERT INTO control.erasures (erasure_id, tenant, user_id, user_hash, occurred_from, occurred_to, requested_at,
            also, only_id_fields) VALUES (@id, @tenant, @userId, @hash, @from, @to, @now, @otherSpellings, true)
        """;

    const string InsertTombstone = """
        INSERT INTO control.tombstones (version, tenant, user_hash, received_until, occurred_from, occurred_to,
            erasure_id) VALUES ($1, $2, $3, $4, $5, $6, $7)
        """;

    const string InsertSteps =
        "INSERT INTO control.erasure_steps (erasure_id, store) SELECT $1, store FROM control.erasing_stores";

    /// <summary>Inserts the request, its tombstone and one step per store, in the session's transaction.</summary>
    /// <exception cref="RowsExpiredException">Retention may have dropped rows in the request's range.</exception>
    public static async Task InsertAsync(
        NpgsqlConnection session,
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        var (version, key, now) = await session
            .Command(NextVersion)
            .SingleAsync<(long, byte[], DateTime)>(cancellationToken);
        var hash = Tombstones.Hash(key, request.Tenant, request.UserId);
        // Checked under that lock. From here on, retention drops no week until this erasure is done.
        if ((request.From ?? request.To) is not null)
            foreach (var spelling in request.PerSpelling)
                if (await DroppedRows.EarliestErasableAsync(session, spelling, cancellationToken) is { } earliest)
                    throw new RowsExpiredException(earliest);
        var (id, tenant, userId) = (request.Id, request.Tenant, request.UserId);
        var (from, to) = ((object?)request.From ?? DBNull.Value, (object?)request.To ?? DBNull.Value);
        await using var batch = new NpgsqlBatch(session)
        {
            BatchCommands =
            {
                NamedSqlCommands.BatchCommand(
                    InsertErasure,
                    new
                    {
                        id,
                        tenant,
                        userId,
                        hash,
                        from,
                        to,
                        now,
                        request.OtherSpellings,
                    }
                ),
                SqlCommands.BatchCommand(InsertTombstone, version, tenant, hash, now, from, to, id),
                SqlCommands.BatchCommand(InsertSteps, id),
            },
        };
        await batch.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>
    /// The forms of the id, other than the normalized one, that older rows may have: the caller's, and those of the
    /// projects' members.
    /// </summary>
    public static async Task<string[]> OtherSpellingsAsync(
        NpgsqlConnection session,
        string tenant,
        string userId,
        CancellationToken cancellationToken
    )
    {
        // Printable ASCII has only one spelling. Search every revision, because a replaced one can be promoted again.
        var members = string.Join(
            " UNION ",
            (await RevisionSql.AllAsync(session, cancellationToken)).Select(r =>
                $"SELECT user_id FROM {r}.members WHERE tenant = $1 AND user_id ~ '[^!-~]'"
            )
        );
        var ids = await session.Command(members, tenant).ToListAsync<string>(cancellationToken);
        var normal = IdText.Normal(userId);
        return [.. ids.Prepend(userId).Where(id => id != normal && IdText.Normal(id) == normal).Distinct()];
    }
}
