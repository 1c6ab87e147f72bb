using System.Security.Cryptography;
using System.Text.Encodings.Web;

namespace Pipeline.Operations.Backups;

/// <summary>
/// A file beside the backups that lists every erasure, so a restore can repeat those that came after its backup. Like
/// <c>control.erasures</c>, it holds a user's id until every store is erased, and then only a hash whose key is in the
/// backups.
/// </summary>
static class ErasureList
{
    public const string FileName = "erasures.json";

    const string Database = "database",
        Erasures = "erasures",
        Id = "erasure_id";

    /// <summary>
    /// User hashes are useless with another database's key, so the list identifies the key by its hash.
    /// </summary>
    internal const string SelectDatabase = "SELECT left(encode(sha256(key), 'hex'), 32) FROM control.tombstone_state";

    const string Select = $"""
        SELECT jsonb_build_object(
            'database', ({SelectDatabase}),
            'written_at', clock_timestamp(),
            'erasures', coalesce((SELECT jsonb_agg(to_jsonb(e) ORDER BY requested_at) FROM control.erasures e), '[]')
        )::text
        """;

    /// <summary>The value of the list's <c>database</c> field for a tombstone key.</summary>
    internal static string DatabaseOf(byte[] key) => Convert.ToHexStringLower(SHA256.HashData(key))[..32];

    internal static string IdOf(JsonObject erasure) => (string)erasure[Id]!;

    static readonly JsonSerializerOptions Indented = new()
    {
        WriteIndented = true,
        // The file is never embedded in HTML.
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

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
        var list = await ReadAsync(database, cancellationToken);
        var file = Path.Combine(folder, FileName);
        var erasures = list[Erasures]!.AsArray();
        if (File.Exists(file))
        {
            var known = erasures.Select(e => (string)e![Id]!).ToHashSet();
            foreach (var erasure in await ReadAsync(file, (string)list[Database]!, cancellationToken))
                if (!known.Contains((string)erasure[Id]!))
                    erasures.Add(erasure.DeepClone());
        }
        var tempFile = $"{file}.{Guid.NewGuid():N}";
        try
        {
            await BackupFile.CreateAsync(tempFile, list.ToJsonString(Indented), cancellationToken);
            File.Move(tempFile, file, overwrite: true);
        }
        finally
        {
            File.Delete(tempFile);
        }
        return erasures.Count;
    }

    static async Task<JsonNode> ReadAsync(NpgsqlDataSource database, CancellationToken cancellationToken)
    {
        try
        {
            return JsonNode.Parse(await database.Command(Select).SingleAsync<string>(cancellationToken))!;
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            throw BackupException.NoSchema();
        }
    }

    /// <param name="database">The required value of the <c>database</c> field, or null to accept any.</param>
    /// <exception cref="BackupException">The file is not a list of this database's erasures.</exception>
    internal static async Task<IReadOnlyList<JsonObject>> ReadAsync(
        string file,
        string? database,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var list = JsonNode.Parse(await File.ReadAllTextAsync(file, cancellationToken))!;
            if (database is not null && (string?)list[Database] != database)
                throw new BackupException(
                    $"{file} is the erasure list of another database. Use a separate folder for each database."
                );
            var erasures = list[Erasures]!.AsArray().Select(e => e!.AsObject()).ToList();
            return erasures.TrueForAll(e => Guid.TryParse((string?)e[Id], out _))
                ? erasures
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
