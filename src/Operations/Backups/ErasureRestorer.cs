using Pipeline.Operations.Erasure.Postgres;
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

    /// <returns>The number of erasures that were added.</returns>
    public async Task<int> RestoreAsync(IEnumerable<JsonObject> erasures, CancellationToken cancellationToken)
    {
        HashSet<Guid> known =
        [
            .. await session.Command("SELECT erasure_id FROM control.erasures").ToListAsync<Guid>(cancellationToken),
        ];
        var missing = erasures.Where(e => known.Add(Guid.Parse((string)e["erasure_id"]!))).ToList();
        foreach (var ofTenant in missing.GroupBy(e => (string)e["tenant"]!))
        {
            var users = await FindUsersAsync(ofTenant, cancellationToken);
            foreach (var erasure in ofTenant)
                await session.Command(Insert, WithUser(erasure, users).ToJsonString()).RunAsync(cancellationToken);
        }
        return missing.Count;
    }

    static string HashOf(JsonObject erasure) => ((string)erasure["user_hash"]!)[2..];

    /// <summary>
    /// Returns a pending erasure with all spellings of the user's id, or a finished one if no user has the hash.
    /// </summary>
    static JsonObject WithUser(JsonObject erasure, ILookup<string, string> users)
    {
        var row = (JsonObject)erasure.DeepClone();
        var spellings = users[HashOf(erasure)].ToHashSet();
        if ((string?)erasure["user_id"] is { } listed)
            spellings.Add(listed);
        var user = spellings.Select(IdText.Normal).FirstOrDefault();
        spellings.Remove(user ?? "");
        row["user_id"] = user;
        row["also"] = new JsonArray([.. spellings.Select(s => (JsonNode)s)]);
        row["finished_at"] = user is null ? (erasure["finished_at"] ?? erasure["requested_at"])!.DeepClone() : null;
        return row;
    }

    /// <summary>The stored users that a tenant's erasures cover, by their hexadecimal hashes.</summary>
    async Task<ILookup<string, string>> FindUsersAsync(
        IGrouping<string, JsonObject> erasures,
        CancellationToken cancellationToken
    )
    {
        var key = await session
            .Command("SELECT key FROM control.tombstone_state")
            .SingleAsync<byte[]>(cancellationToken);
        string Hash(string user) => Convert.ToHexStringLower(Tombstones.Hash(key, erasures.Key, user));
        var hashes = erasures.Select(HashOf).ToHashSet();
        try
        {
            return await new StoredUsers(session, catalog, revision, cipher)
                .StreamAsync(erasures.Key, erasures.Any(e => (bool?)e["only_id_fields"] != true), cancellationToken)
                .Where(user => hashes.Contains(Hash(user)))
                .Distinct()
                .ToLookupAsync(Hash, cancellationToken: cancellationToken);
        }
        catch (DecryptionException e)
        {
            // An erased user's data could remain in a dead letter that can't be decrypted.
            throw new BackupException(e.Message);
        }
    }
}
