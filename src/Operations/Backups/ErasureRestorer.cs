using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres.Schema.Declarations;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Backups;

/// <summary>
/// Adds the erasures that a restored database lacks, with their original ids, for the processors to carry out. A user
/// who is listed only by hash is looked up among the users in the database. If there is no match, nothing needs
/// deleting, and the tombstone blocks the user's events when they are read from Kafka again.
/// </summary>
sealed class ErasureRestorer(NpgsqlConnection session, DataCatalog catalog, string revision, DeadLetterCipher? cipher)
{
    const string Insert = $"""
        WITH next AS ({Tombstones.IncrementVersion} RETURNING version),
        erasure AS (
            INSERT INTO control.erasures SELECT (jsonb_populate_record(NULL::control.erasures, $1::jsonb)).* RETURNING *
        ), tombstone AS (
            INSERT INTO control.tombstones
                (version, tenant, user_hash, received_until, occurred_from, occurred_to, erasure_id)
            SELECT next.version, tenant, user_hash, requested_at, occurred_from, occurred_to, erasure_id
            FROM next, erasure
        )
        INSERT INTO control.erasure_steps (erasure_id, store, verified_at)
        SELECT erasure_id, store, finished_at FROM erasure, control.erasing_stores
        WHERE finished_at IS NULL OR store = 'postgres'
        """;

    readonly Dictionary<string, ILookup<string, string>> _users = [];

    /// <returns>The number of erasures that were added.</returns>
    public async Task<int> RestoreAsync(IEnumerable<JsonObject> erasures, CancellationToken cancellationToken)
    {
        HashSet<Guid> known =
        [
            .. await session.Command("SELECT erasure_id FROM control.erasures").ToListAsync<Guid>(cancellationToken),
        ];
        var missing = erasures.Where(e => known.Add(Guid.Parse((string)e["erasure_id"]!))).ToList();
        foreach (var erasure in missing)
            await session
                .Command(Insert, (await WithUserAsync(erasure, cancellationToken)).ToJsonString())
                .RunAsync(cancellationToken);
        return missing.Count;
    }

    /// <summary>
    /// Returns a pending erasure with all spellings of the user's id, or a finished one if no user has the hash.
    /// </summary>
    async Task<JsonObject> WithUserAsync(JsonObject erasure, CancellationToken cancellationToken)
    {
        var (tenant, row) = ((string)erasure["tenant"]!, (JsonObject)erasure.DeepClone());
        if (!_users.TryGetValue(tenant, out var users))
            _users.Add(tenant, users = await UsersAsync(tenant, cancellationToken));
        var spellings = users[((string)erasure["user_hash"]!)[2..]].ToHashSet();
        if ((string?)erasure["user_id"] is { } listed)
            spellings.Add(listed);
        var user = spellings.Select(IdText.Normal).FirstOrDefault();
        spellings.Remove(user ?? "");
        row["user_id"] = user;
        row["also"] = new JsonArray([.. spellings.Select(s => (JsonNode)s)]);
        row["finished_at"] = user is null ? (erasure["finished_at"] ?? erasure["requested_at"])!.DeepClone() : null;
        return row;
    }

    async Task<HashSet<string>> DeclaredUsersAsync(string tenant, CancellationToken cancellationToken)
    {
        var users = new HashSet<string>();
        foreach (var table in catalog.Tables)
        foreach (var column in table.Users)
        {
            var ids = $"SELECT {column.IdsSql} AS id FROM {table.NameIn(revision)} WHERE {table.TenantFilter}";
            var select = session.Command($"SELECT DISTINCT id FROM ({ids}) AS ids WHERE id <> ''", tenant);
            select.CommandTimeout = 0;
            users.UnionWith(await select.ToListAsync<string>(cancellationToken));
        }
        return users;
    }

    /// <summary>All users of a tenant, by their hexadecimal hashes.</summary>
    async Task<ILookup<string, string>> UsersAsync(string tenant, CancellationToken cancellationToken)
    {
        var key = await session
            .Command("SELECT key FROM control.tombstone_state")
            .SingleAsync<byte[]>(cancellationToken);
        var users = await DeclaredUsersAsync(tenant, cancellationToken);
        // SQL can't read the ids inside events and dead letters.
        var events = session.Command(
            $"SELECT value FROM pipeline.events WHERE tenant = $1 AND {Assignees.MayBePresentSql}",
            tenant
        );
        await foreach (var value in events.StreamAsync<byte[]>(cancellationToken))
            users.UnionWith(Assignees.FindAll(value));
        var deadLetters = session.Command(
            $"SELECT {DeadLetterRow.Columns} FROM pipeline.dead_letters WHERE tenant = $1",
            tenant
        );
        await foreach (var deadLetter in DeadLetterRow.StreamAsync(deadLetters, cipher, cancellationToken))
        {
            // An erased user's data could remain in a dead letter that can't be decrypted.
            if (deadLetter.Unreadable is { } error)
                throw new BackupException(error);
            if (DeadLetterUser.From(deadLetter).UserId is { } user)
                users.Add(user);
            if (deadLetter.Value is { } value)
                users.UnionWith([
                    .. Assignees.FindAllInRecord(value),
                    .. DeadLetterUser.FindUserIds(deadLetter.Reason, value),
                ]);
        }
        return users.ToLookup(u => Convert.ToHexStringLower(Tombstones.Hash(key, tenant, u)));
    }
}
