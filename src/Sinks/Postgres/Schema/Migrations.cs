using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Sinks.Postgres.Schema;

/// <summary>
/// Migrates the database. Each numbered SQL file is applied once per schema, all in one transaction under an advisory
/// lock, so any number of hosts can start at the same time.
/// </summary>
/// <param name="onBlocked">Called with a description of the blocking session each time an attempt times out.</param>
/// <param name="lockTimeout">
/// How long the first attempt waits for a lock. Other queries queue behind the attempt meanwhile. Default 1 s.
/// </param>
sealed partial class Migrations(
    NpgsqlDataSource database,
    Action<string>? onBlocked = null,
    TimeSpan? lockTimeout = null
)
{
    internal const long AdvisoryLock = 0x50_69_70_65_6C_69_6E_65;
    public const string Sessions = "migration";
    const string FirstRevision = "rev_1";

    const string SelectRevisions = @"SELECT nspname::text FROM pg_namespace WHERE nspname ~ '^rev_\d+$' ORDER BY 1";

    /// <summary>
    /// Later attempts wait up to three times as long, to outlast slow queries. Each attempt is followed by a pause of
    /// nine times its timeout.
    /// </summary>
    const int MaxTimeoutFactor = 3,
        PauseFactor = 9;

    /// <summary>Describes the oldest transaction that holds a lock in the pipeline's schemas.</summary>
    const string SelectBlocker = """
        SELECT format('%s (session %s) since %s', coalesce(nullif(a.application_name, ''), a.usename), a.pid,
            to_char(a.xact_start AT TIME ZONE 'UTC', 'HH24:MI:SS "UTC"'))
        FROM pg_locks l JOIN pg_class c ON c.oid = l.relation JOIN pg_namespace n ON n.oid = c.relnamespace
            JOIN pg_stat_activity a ON a.pid = l.pid
        WHERE l.granted AND a.pid <> pg_backend_pid() AND (n.nspname IN ('control', 'pipeline') OR n.nspname ~ '^rev_')
            AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())
        ORDER BY a.xact_start LIMIT 1
        """;

    /// <summary>Makes the first revision live, except during a restore, which activates its own revision.</summary>
    const string InsertFirstRevision = $"""
        INSERT INTO control.live (revision) SELECT '{FirstRevision}'
        WHERE NOT EXISTS (SELECT FROM control.migrations WHERE schema ~ '^rev_') ON CONFLICT DO NOTHING
        """;

    /// <summary>During a restore, the revision that will become live. Otherwise null.</summary>
    internal string? RestoredRevision { get; init; }

    /// <summary>The <c>--migrate</c> command of both hosts.</summary>
    public static async Task<int> RunAsync(IServiceProvider services)
    {
        var applied = await new Migrations(services.GetRequiredKeyedService<NpgsqlDataSource>(Sessions), blocker =>
            Console.WriteLine($"schema: waiting for {blocker}")
        ).ApplyAndConvertAsync(services.GetRequiredService<DataCatalog>(), CancellationToken.None);
        Console.WriteLine(applied.Count == 0 ? "schema: up to date" : $"schema: applied {string.Join(", ", applied)}");
        return 0;
    }

    /// <returns>The names of the applied files, and of the conversions that they requested.</returns>
    public async Task<IReadOnlyList<string>> ApplyAndConvertAsync(
        DataCatalog catalog,
        CancellationToken cancellationToken
    ) =>
        [
            .. await ApplyAsync(cancellationToken),
            .. await PendingConversions.RunAsync(database, catalog, cancellationToken),
        ];

    /// <summary>
    /// Applies the pending migrations. While a schema change waits for a long report or backup, all other queries on
    /// the table queue behind it. Attempts therefore time out early and retry, blocking queries at most 10% of the
    /// time.
    /// </summary>
    /// <returns>The names of the applied files. Empty if the schema was up to date.</returns>
    /// <exception cref="InvalidOperationException">
    /// An applied file has changed, the database is newer than this program, or the server is too old.
    /// </exception>
    /// <exception cref="UnfinishedRestoreException">A backup is being restored.</exception>
    public async Task<IReadOnlyList<string>> ApplyAsync(CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            var timeout = (lockTimeout ?? TimeSpan.FromSeconds(1)) * Math.Min(attempt, MaxTimeoutFactor);
            try
            {
                return await ApplyAsync(timeout, cancellationToken);
            }
            catch (PostgresException e)
                when (e.SqlState is PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.DeadlockDetected)
            {
                onBlocked?.Invoke(
                    await database.Command(SelectBlocker).FirstOrDefaultAsync<string>(cancellationToken)
                        ?? e.MessageText
                );
                await Task.Delay(timeout * PauseFactor, TimeProvider.System, cancellationToken);
            }
        }
    }

    async Task<IReadOnlyList<string>> ApplyAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        await using var connection = await database.OpenConnectionAsync(cancellationToken);
        ServerCheck.AssertVersion(connection.PostgreSqlVersion);
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        await LockAsync(connection, cancellationToken);
        await RunAsync(connection, $"SET LOCAL lock_timeout = {(int)timeout.TotalMilliseconds}", cancellationToken);
        await RunAsync(
            connection,
            """
            CREATE SCHEMA IF NOT EXISTS control;
            CREATE TABLE IF NOT EXISTS control.migrations (
                schema text NOT NULL, version int NOT NULL, name text NOT NULL, sha256 text NOT NULL,
                applied_at timestamptz NOT NULL DEFAULT now(), PRIMARY KEY (schema, version))
            """,
            cancellationToken
        );
        // Read the privileges first, because a migration may drop views.
        var privileges = await ViewPrivileges.ReadAsync(connection, cancellationToken);
        var applied = new List<string>();
        await ApplyFilesAsync(connection, "control", "Control", isLive: true, applied, cancellationToken);
        await RunAsync(connection, InsertFirstRevision, cancellationToken);
        var live = RestoredRevision
            ?? await connection
                .Command("SELECT revision FROM control.live")
                .FirstOrDefaultAsync<string>(cancellationToken)
            ?? throw new UnfinishedRestoreException();
        await RunAsync(connection, $"CREATE SCHEMA IF NOT EXISTS {live}", cancellationToken);
        // Drop the views first, because queries lock a view before its table. Otherwise, a query that waits for an
        // altered table would cause a deadlock, and the migration would have to build its indexes again.
        var versions = await ReadAppliedAsync(connection, live, cancellationToken);
        if (ReadFiles("Revision").Any(file => !versions.ContainsKey(file.Version)))
            await RevisionViews.DropAsync(connection, live, cancellationToken);
        await ApplyFilesAsync(connection, live, "Revision", isLive: true, applied, cancellationToken);
        if (await RevisionViews.RecreateAsync(connection, live, isChanged: applied.Count > 0, cancellationToken))
        {
            applied.Add("pipeline/Views.sql");
            await privileges.RestoreAsync(connection, cancellationToken);
        }
        await RevisionViews.GrantAsync(connection, live, cancellationToken);
        foreach (
            var revision in (await connection.Command(SelectRevisions).ToListAsync<string>(cancellationToken)).Where(
                r => r != live
            )
        )
            await ApplyFilesAsync(connection, revision, "Revision", isLive: false, applied, cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return applied;
    }

    /// <summary>
    /// Creates a revision with the current schema, replacing an unfinished one of the same name. No view refers to it,
    /// so readers are not blocked.
    /// </summary>
    public static async Task AddRevisionAsync(
        NpgsqlConnection connection,
        string revision,
        CancellationToken cancellationToken
    )
    {
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        await LockAsync(connection, cancellationToken);
        await RunAsync(
            connection,
            $"DROP SCHEMA IF EXISTS {revision} CASCADE; "
                + $"DELETE FROM control.migrations WHERE schema = '{revision}'; CREATE SCHEMA {revision}",
            cancellationToken
        );
        await ApplyFilesAsync(connection, revision, "Revision", isLive: false, [], cancellationToken);
        await transaction.CommitAsync(cancellationToken);
    }

    /// <summary>Takes the migration lock without a timeout. Queries and batches don't take this lock.</summary>
    internal static Task LockAsync(NpgsqlConnection connection, CancellationToken cancellationToken) =>
        RunAsync(
            connection,
            $"SET LOCAL client_min_messages = warning; SELECT pg_advisory_xact_lock({AdvisoryLock})",
            cancellationToken
        );

    static async Task ApplyFilesAsync(
        NpgsqlConnection connection,
        string schema,
        string folder,
        bool isLive,
        List<string> applied,
        CancellationToken cancellationToken
    )
    {
        var checksums = await ReadAppliedAsync(connection, schema, cancellationToken);
        foreach (var (version, name, sql) in ReadFiles(folder))
        {
            if (checksums.Remove(version, out var sha256))
            {
                if (sha256 != Sha256(sql))
                    throw new InvalidOperationException(
                        $"Migration {name} was changed after it was applied to schema {schema}. "
                            + "Restore the file and add a new migration instead."
                    );
                continue;
            }
            await RunAsync(connection, $"SET LOCAL search_path = {schema}, pg_catalog", cancellationToken);
            await RunAsync(connection, isLive ? sql : DropViewStatement().Replace(sql, ""), cancellationToken);
            await RecordAsync(connection, schema, version, name, Sha256(sql), cancellationToken);
            applied.Add($"{schema}/{name}");
        }
        if (checksums.Count > 0)
            throw new InvalidOperationException(
                $"Schema {schema} has migration {checksums.Keys.Max()}, which this version does not know. "
                    + "The database is newer than the program, so upgrade the program."
            );
    }

    /// <summary>Views depend only on the live revision, so migrating another revision must not drop them.</summary>
    [GeneratedRegex(@"^DROP VIEW IF EXISTS pipeline\.[^;]*;", RegexOptions.Multiline)]
    private static partial Regex DropViewStatement();

    /// <summary>Whether a later release has migrated the database.</summary>
    public static Task<bool> IsDatabaseNewerAsync(NpgsqlConnection connection, CancellationToken cancellationToken) =>
        connection
            .Command(
                "SELECT EXISTS (SELECT FROM control.migrations WHERE version > $1)",
                ReadFiles("Control").Concat(ReadFiles("Revision")).Max(file => file.Version)
            )
            .SingleAsync<bool>(cancellationToken);

    internal static async Task<Dictionary<int, string>> ReadAppliedAsync(
        NpgsqlConnection connection,
        string schema,
        CancellationToken cancellationToken
    ) =>
        (
            await connection
                .Command("SELECT version, sha256 FROM control.migrations WHERE schema = $1", schema)
                .ToListAsync<(int, string)>(cancellationToken)
        ).ToDictionary();

    internal static Task RecordAsync(
        NpgsqlConnection connection,
        string schema,
        int version,
        string name,
        string sha256,
        CancellationToken cancellationToken
    ) =>
        connection
            .Command(
                "INSERT INTO control.migrations (schema, version, name, sha256) VALUES ($1, $2, $3, $4)",
                schema,
                version,
                name,
                sha256
            )
            .RunAsync(cancellationToken);

    static IEnumerable<(int Version, string Name, string Sql)> ReadFiles(string folder)
    {
        var prefix = $"Pipeline.Sinks.Postgres.Schema.{folder}.";
        foreach (
            var resource in typeof(Migrations)
                .Assembly.GetManifestResourceNames()
                .Where(n => n.StartsWith(prefix, StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
        )
        {
            var name = resource[prefix.Length..];
            yield return (
                int.Parse(name.AsSpan(0, 4), System.Globalization.CultureInfo.InvariantCulture),
                name,
                ReadResource(resource)
            );
        }
    }

    internal static string ReadResource(string resource)
    {
        using var reader = new StreamReader(typeof(Migrations).Assembly.GetManifestResourceStream(resource)!);
        return reader.ReadToEnd();
    }

    internal static string Sha256(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    /// <summary>Runs SQL without a command timeout.</summary>
    internal static Task RunAsync(NpgsqlConnection connection, string sql, CancellationToken cancellationToken) =>
        new NpgsqlCommand(sql, connection) { CommandTimeout = 0 }.RunAsync(cancellationToken);
}
