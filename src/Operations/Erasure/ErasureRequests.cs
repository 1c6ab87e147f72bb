using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.Queries;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure;

/// <summary>The requested erasures and their progress in each store.</summary>
sealed class ErasureRequests(NpgsqlDataSource database, Pseudonyms? pseudonyms = null)
{
    public const string Postgres = "postgres",
        InfluxDb = "influxdb";

    /// <summary>An SQL condition: some erasure hasn't finished in PostgreSQL.</summary>
    public const string AnyPendingInPostgres =
        $"EXISTS (SELECT FROM control.erasure_steps WHERE store = '{Postgres}' AND verified_at IS NULL)";

    /// <summary>The user's id is removed when the last step is done.</summary>
    const string Finish = $"""
        UPDATE control.erasures e SET finished_at = clock_timestamp(), user_id = NULL, also = NULL,
            is_user_known = is_user_known IS TRUE OR {KnownUserCheck.AtFinish}
        WHERE finished_at IS NULL AND NOT EXISTS (SELECT FROM control.erasure_steps s WHERE s.erasure_id = e.erasure_id
            AND verified_at IS NULL AND given_up_at IS NULL)
        """;

    /// <summary>
    /// Commits the tombstone, after which no earlier event of the user is stored again. The processors then delete the
    /// data. Each id that is merged with the user gets an erasure too, which is part of the same receipt.
    /// </summary>
    /// <param name="pseudonym">
    /// Another id under which the user is stored, or null. It gets its own erasure, so that a restored database finds
    /// it by its own hash. One receipt covers both.
    /// </param>
    /// <param name="people">The tenant's merges, from <see cref="IPeopleDirectory"/>.</param>
    /// <exception cref="RowsExpiredException">
    /// Retention may have dropped rows in the range. Nothing was changed.
    /// </exception>
    public async Task<Guid> CreateAsync(
        string tenant,
        string userId,
        DateTime? from,
        DateTime? to,
        CancellationToken cancellationToken,
        string? pseudonym = null,
        PersonMap? people = null
    )
    {
        var requests = new List<ErasureRequest>();
        var merged = MergedIds(people ?? PersonMap.Empty, userId, pseudonym);
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        var parts = new List<Guid>();
        foreach (var other in merged)
            parts.Add(await AddAsync(other, pseudonyms?.ForLookup(tenant, other)));
        var id = await AddAsync(userId, pseudonym);

        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        foreach (var request in requests)
            await NewErasure.InsertAsync(session, request, cancellationToken);
        await session
            .Command("UPDATE control.erasures SET part_of = $1 WHERE erasure_id = ANY ($2)", id, parts.ToArray())
            .RunAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return id;

        async Task<Guid> AddAsync(string user, string? alternate)
        {
            var request = new ErasureRequest(Guid.CreateVersion7(), tenant, IdText.Normal(user), default, from, to);
            var spellings = await NewErasure.OtherSpellingsAsync(session, tenant, user, cancellationToken);
            requests.Add(request with { OtherSpellings = spellings });
            if (alternate is not null && alternate != user)
                requests.Add(request with { Id = ErasureReceipt.PseudonymErasureId(request.Id), UserId = alternate });
            return request.Id;
        }
    }

    /// <summary>The other ids of the same person, which an erasure of the user also covers.</summary>
    public static string[] MergedIds(PersonMap people, string userId, string? pseudonym)
    {
        string[] own = [userId, IdText.Normal(userId), pseudonym ?? userId];
        return [.. own.SelectMany(people.IdsOf).Except(own).Order(StringComparer.Ordinal)];
    }

    /// <param name="tenant">Finds only this tenant's erasures; null for any.</param>
    /// <returns>Null for an unknown id.</returns>
    public async Task<ErasureReceipt?> ReadAsync(Guid id, CancellationToken cancellationToken, string? tenant = null)
    {
        const string Select = """
            SELECT erasure_id, user_id FROM control.erasures WHERE $1 IN (erasure_id, part_of)
            ORDER BY part_of NULLS FIRST, user_id
            """;
        var erasures = await database.Command(Select, id).ToListAsync<(Guid Id, string? UserId)>(cancellationToken);
        var receipt = await ReadWithPseudonymAsync(id, tenant, cancellationToken);
        if (receipt is null || erasures.Count < 2)
            return receipt;
        foreach (var part in erasures.Skip(1))
            receipt = receipt.Merge((await ReadWithPseudonymAsync(part.Id, tenant, cancellationToken))!);
        return receipt with { UserIds = erasures.ConvertAll(e => receipt.FinishedAt is null ? e.UserId : null) };
    }

    async Task<ErasureReceipt?> ReadWithPseudonymAsync(Guid id, string? tenant, CancellationToken cancellationToken) =>
        await ReadOneAsync(id, tenant, cancellationToken) is not { } receipt ? null
        : await ReadOneAsync(ErasureReceipt.PseudonymErasureId(id), tenant, cancellationToken) is { } other
            ? receipt.Merge(other)
        : receipt;

    async Task<ErasureReceipt?> ReadOneAsync(Guid id, string? tenant, CancellationToken cancellationToken)
    {
        string[] queries =
        [
            $"SELECT requested_at, occurred_from, occurred_to, finished_at, tenant, {KnownUserCheck.ForReceipt} AS is_user_known FROM control.erasures WHERE erasure_id = $1",
            "SELECT store, deleted::text, tries, last_error, verified_at, given_up_at, kept::text FROM control.erasure_steps WHERE erasure_id = $1 ORDER BY store",
            ErasureExpiries.SelectSql,
        ];
        await using var batch = Batch(queries.Select(sql => SqlCommands.BatchCommand(sql, id)));
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        if (
            await reader.ToListAsync<ErasureRow>(cancellationToken) is not [var row]
            || (tenant is not null && row.Tenant != tenant)
        )
            return null;
        var steps = (await reader.ToListAsync<StepRow>(cancellationToken)).ConvertAll(s => s.ToStep());
        var expiries = await reader.ToListAsync<ErasureExpiry>(cancellationToken);
        return new ErasureReceipt(
            id,
            row.RequestedAt,
            row.OccurredFrom,
            row.OccurredTo,
            row.FinishedAt,
            steps,
            expiries
        )
        {
            // A store that was given up may have the id.
            IsUserKnown =
                row.IsUserKnown == false && steps.Exists(s => s.GivenUpAt is not null) ? null : row.IsUserKnown,
        };
    }

    /// <summary>Registers a store that holds users' events, so that pending and future erasures wait for it.</summary>
    /// <param name="isEraser">
    /// Whether the caller erases from the store itself, and renews the registration regularly.
    /// </param>
    public async Task RegisterAsync(string store, bool isEraser, CancellationToken cancellationToken)
    {
        var onStore = isEraser
            ? "(store) DO UPDATE SET seen_at = clock_timestamp(), is_given_up = false"
            : "DO NOTHING";
        var onStep = isEraser
            ? "(erasure_id, store) DO UPDATE SET given_up_at = NULL WHERE s.given_up_at IS NOT NULL"
            : "DO NOTHING";
        var addSteps = $"""
            INSERT INTO control.erasure_steps AS s (erasure_id, store) SELECT erasure_id, $1 FROM control.erasures
            WHERE finished_at IS NULL
            ON CONFLICT {onStep}
            """;
        await using var batch = Batch(
            SqlCommands.BatchCommand(
                $"INSERT INTO control.erasing_stores (store) VALUES ($1) ON CONFLICT {onStore}",
                store
            ),
            SqlCommands.BatchCommand(addSteps, store)
        );
        await batch.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>
    /// Gives up a store's pending steps if no processor has registered it for this long. The receipts show the reason.
    /// </summary>
    /// <returns>The number of steps.</returns>
    public async Task<int> GiveUpAsync(
        string store,
        TimeSpan unseenFor,
        string reason,
        CancellationToken cancellationToken
    )
    {
        // The row lock keeps a returning processor from registering the store in between.
        const string Unseen =
            "UPDATE control.erasing_stores SET is_given_up = true WHERE store = $1 AND seen_at < clock_timestamp() - $2";
        const string GiveUp = """
            UPDATE control.erasure_steps SET given_up_at = clock_timestamp(), last_error = $2 WHERE store = $1
                AND verified_at IS NULL AND given_up_at IS NULL
            """;
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        if (await session.Command(Unseen, store, unseenFor).RunAsync(cancellationToken) == 0)
            return 0;
        var steps = await session.Command(GiveUp, store, reason).RunAsync(cancellationToken);
        await session.Command(Finish).RunAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return steps;
    }

    /// <summary>The erasures that this store hasn't finished, oldest first.</summary>
    public Task<List<ErasureRequest>> PendingAsync(string store, CancellationToken cancellationToken)
    {
        const string Select = """
            SELECT e.erasure_id AS id, e.tenant, e.user_id, e.requested_at AS received_until, e.occurred_from AS "from",
                e.occurred_to AS "to", coalesce(e.also, '{}') AS other_spellings,
                e.only_id_fields IS NOT TRUE AS covers_other_texts
            FROM control.erasures e JOIN control.erasure_steps s USING (erasure_id)
            WHERE e.finished_at IS NULL AND s.store = $1 AND s.verified_at IS NULL AND s.given_up_at IS NULL
            ORDER BY e.requested_at
            """;
        return database.Command(Select, store).ToListAsync<ErasureRequest>(cancellationToken);
    }

    /// <summary>Records what a store deleted in one attempt, or why it failed.</summary>
    /// <param name="deleted">Without the counts that the receipt already has.</param>
    public async Task RecordAttemptAsync(
        Guid id,
        string store,
        IReadOnlyDictionary<string, long> deleted,
        string? error,
        bool verified,
        CancellationToken cancellationToken
    )
    {
        var upsert = $"""
            INSERT INTO control.erasure_steps AS s (erasure_id, store, deleted, tries, last_error, verified_at)
            VALUES ($1, $2, $3::jsonb, 1, $4, CASE WHEN $5 THEN clock_timestamp() END)
            ON CONFLICT (erasure_id, store) DO UPDATE SET tries = s.tries + 1, last_error = excluded.last_error,
                verified_at = excluded.verified_at,
                deleted = {ErasureCounts.Plus("excluded.deleted")}
            """;
        await using var batch = Batch(
            SqlCommands.BatchCommand(upsert, id, store, JsonSerializer.Serialize(deleted), OrNull(error), verified),
            SqlCommands.BatchCommand($"{Finish} AND erasure_id = $1", id)
        );
        await batch.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>Adds expiry times to the receipt. The first time that is known for each copy is kept.</summary>
    public async Task RecordExpiriesAsync(
        Guid id,
        IReadOnlyList<ErasureExpiry> expiries,
        CancellationToken cancellationToken
    )
    {
        const string Upsert = """
            INSERT INTO control.erasure_expiries AS e (erasure_id, store, name, expires_by, note)
            VALUES ($1, $2, $3, $4, $5)
            ON CONFLICT (erasure_id, store, name) DO UPDATE SET expires_by = excluded.expires_by, note = excluded.note
            WHERE e.expires_by IS NULL
            """;
        await using var batch = Batch(
            expiries.Select(e => SqlCommands.BatchCommand(Upsert, id, e.Store, e.Name, OrNull(e.ExpiresBy), e.Note))
        );
        await batch.ExecuteNonQueryAsync(cancellationToken);
    }

    static object OrNull(object? value) => value ?? DBNull.Value;

    NpgsqlBatch Batch(params IEnumerable<NpgsqlBatchCommand> commands)
    {
        var batch = database.CreateBatch();
        foreach (var command in commands)
            batch.BatchCommands.Add(command);
        return batch;
    }

    sealed record ErasureRow(
        DateTime RequestedAt,
        DateTime? OccurredFrom,
        DateTime? OccurredTo,
        DateTime? FinishedAt,
        string Tenant,
        bool? IsUserKnown
    );

    sealed record StepRow(
        string Store,
        string Deleted,
        int Tries,
        string? LastError,
        DateTime? VerifiedAt,
        DateTime? GivenUpAt,
        string Kept
    )
    {
        public ErasureStep ToStep() =>
            new(Store, Counts(Deleted), Tries, LastError, VerifiedAt, GivenUpAt) { Kept = Counts(Kept) };

        static Dictionary<string, long> Counts(string json) =>
            JsonSerializer.Deserialize<Dictionary<string, long>>(json)!;
    }
}
