using System.Data;
using System.Security.Cryptography;
using System.Text.Encodings.Web;

namespace Pipeline.Operations.Backups;

/// <summary>
/// A file beside the backups that lists every erasure, every key's end and every undo, so a restore can repeat those
/// that came after its backup. Like <c>control.erasures</c>, it holds a user's id until every store is erased, and then
/// only a hash whose key is in the backups.
/// </summary>
/// <param name="Database">User hashes are useless with another database's key, so this is a hash of that key.</param>
/// <param name="Erasures">The rows of <c>control.erasures</c>.</param>
sealed record ErasureList(string Database, List<JsonObject> Erasures)
{
    public const string FileName = "erasures.json";

    internal const string SelectDatabase = "SELECT left(encode(sha256(key), 'hex'), 32) FROM control.tombstone_state";

    static readonly JsonSerializerOptions Format = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        WriteIndented = true,
        // The file is never embedded in HTML.
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public DateTimeOffset WrittenAt { get; init; }

    public List<ListedKey> RevokedKeys { get; init; } = [];

    public List<ListedUndo> Undos { get; init; } = [];

    public List<UndoneIds> UndoneEvents { get; init; } = [];

    /// <summary>The value of <see cref="Database"/> for a tombstone key.</summary>
    internal static string DatabaseOf(byte[] key) => Convert.ToHexStringLower(SHA256.HashData(key))[..32];

    static Guid IdOf(JsonObject erasure) => Guid.Parse((string)erasure["erasure_id"]!);

    /// <summary>
    /// Rewrites the list. Entries that are only in the existing file are kept, because the database may have been
    /// restored without them.
    /// </summary>
    /// <returns>The number of erasures in the list.</returns>
    /// <exception cref="BackupException">The folder contains the list of another database.</exception>
    public static async Task<int> WriteAsync(
        NpgsqlDataSource database,
        string folder,
        CancellationToken cancellationToken
    )
    {
        ErasureList list;
        await using (var session = await database.OpenConnectionAsync(cancellationToken))
        await using (await session.BeginTransactionAsync(IsolationLevel.RepeatableRead, cancellationToken))
            list = await ReadAsync(session, cancellationToken);
        var file = Path.Combine(folder, FileName);
        if (File.Exists(file))
            list = list.Merge(await ReadAsync(file, list.Database, cancellationToken));
        var tempFile = $"{file}.{Guid.NewGuid():N}";
        try
        {
            await BackupFile.CreateAsync(
                tempFile,
                JsonSerializer.SerializeToUtf8Bytes(list, Format),
                cancellationToken
            );
            File.Move(tempFile, file, overwrite: true);
        }
        finally
        {
            File.Delete(tempFile);
        }
        return list.Erasures.Count;
    }

    /// <summary>
    /// Adds the entries of an older list. Of two versions of an entry, the more advanced one stays. An undo that removed
    /// nothing isn't added, because undoing a correction deletes such a row.
    /// </summary>
    ErasureList Merge(ErasureList older) =>
        this with
        {
            Erasures = [.. Erasures.UnionBy(older.Erasures, IdOf)],
            RevokedKeys = [.. RevokedKeys.Concat(older.RevokedKeys).OrderBy(k => k.ExpiresAt).DistinctBy(k => k.Id)],
            Undos =
            [
                .. Undos
                    .Concat(older.Undos.Where(u => u.ReceivedUntil is not null))
                    .OrderByDescending(u => (u.ReceivedUntil, u.IsDone))
                    .DistinctBy(u => u.UndoId),
            ],
            UndoneEvents =
            [
                .. UndoneEvents
                    .Concat(older.UndoneEvents)
                    .OrderByDescending(e => e.EventIds.Length)
                    .DistinctBy(e => (e.Tenant, e.ReceivedFrom, e.ReceivedUntil, e.IsRestored)),
            ],
        };

    /// <summary>Whether this list has all entries of the other. An undo changes whenever it adds events.</summary>
    internal bool Contains(ErasureList other)
    {
        var (keys, undos) = (RevokedKeys.ToLookup(k => k.Id), Undos.ToLookup(u => u.UndoId));
        return !other.Erasures.Select(IdOf).Except(Erasures.Select(IdOf)).Any()
            && other.RevokedKeys.All(key => keys[key.Id].Any(k => k.ExpiresAt <= key.ExpiresAt))
            && other.Undos.All(undo =>
                undos[undo.UndoId]
                    .Any(u => (u.IsDone || !undo.IsDone) && Nullable.Compare(u.ReceivedUntil, undo.ReceivedUntil) >= 0)
            );
    }

    /// <summary>Reads the current list from a database of any release.</summary>
    internal static async Task<ErasureList> ReadAsync(NpgsqlConnection session, CancellationToken cancellationToken)
    {
        async Task<List<T>> SelectAsync<T>(string table, string sql) =>
            await session.Command("SELECT to_regclass($1) IS NULL", table).SingleAsync<bool>(cancellationToken)
                ? []
                : await session.Command(sql).ToListAsync<T>(cancellationToken);
        if (await SelectAsync<string>("control.tombstone_state", SelectDatabase) is not [var database])
            throw BackupException.NoSchema();
        const string SelectErasures = "SELECT to_jsonb(e)::text FROM control.erasures e ORDER BY requested_at";
        var erasures = await session.Command(SelectErasures).ToListAsync<string>(cancellationToken);
        return new(database, erasures.ConvertAll(json => JsonNode.Parse(json)!.AsObject()))
        {
            WrittenAt = TimeProvider.System.GetUtcNow(),
            RevokedKeys = await SelectAsync<ListedKey>("control.keys", ListedKey.Select),
            Undos = await SelectAsync<ListedUndo>("control.undos", ListedUndo.Select),
            UndoneEvents = await SelectAsync<UndoneIds>("control.undone_events", UndoneIds.Select),
        };
    }

    /// <param name="database">The required value of <see cref="Database"/>, or null to accept any.</param>
    /// <exception cref="BackupException">The file is not a list of this database's erasures.</exception>
    internal static async Task<ErasureList> ReadAsync(
        string file,
        string? database,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await using var stream = File.OpenRead(file);
            var list = (await JsonSerializer.DeserializeAsync<ErasureList>(stream, Format, cancellationToken))!;
            if (database is not null && list.Database != database)
                throw new BackupException(
                    $"{file} is the erasure list of another database. Use a separate folder for each database."
                );
            return
                list.Erasures.TrueForAll(e => Guid.TryParse((string?)e["erasure_id"], out _))
                && list.UndoneEvents.TrueForAll(e => e.EventIds.Length % UndoneIds.IdBytes == 0)
                && !list.RevokedKeys.Concat<object?>(list.Undos).Contains(null)
                ? list
                : throw new JsonException();
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or NullReferenceException)
        {
            throw new BackupException(
                $"{file} is not a valid erasure list. "
                    + "Use another copy, or move it away and recreate it with pipeline backup --erasures."
            );
        }
    }
}
