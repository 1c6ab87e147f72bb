using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations.Backups;

/// <summary>
/// The database that a backup is restored into. It must be unused, so that a restore loses no data, unless the operator
/// asks to replace it.
/// </summary>
/// <param name="session">Holds the migration lock until it is disposed, so starting hosts wait.</param>
sealed class RestoreTarget(NpgsqlConnection session, DataCatalog catalog) : IAsyncDisposable
{
    const string Schemas =
        @"SELECT nspname::text FROM pg_namespace WHERE nspname IN ('control', 'pipeline') OR nspname ~ '^rev_\d+$'";

    /// <summary>While a restore is unfinished, the schema's comment is the name of the backup.</summary>
    const string UnfinishedBackup =
        "SELECT coalesce(obj_description(to_regnamespace('control')::oid, 'pg_namespace'), '')";

    const string Tables = """
        SELECT n.nspname::text, format('%I.%I', n.nspname, c.relname)
        FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
        WHERE (n.nspname = 'control' OR n.nspname ~ '^rev_\d+$') AND c.relkind = 'r'
        """;

    /// <summary>
    /// Processors would store events in the schemas that are dropped. Ingest stores none and may keep running.
    /// </summary>
    const string Processors =
        "SELECT 'x' FROM pg_stat_activity WHERE datname = current_database() "
        + "AND application_name = 'pipeline-processors' LIMIT 1";

    /// <summary>
    /// Held by the psql session that restores the tables, which may briefly outlive a killed command.
    /// </summary>
    public const long RestoreLock = Migrations.AdvisoryLock + 1;

    /// <summary>How long to wait for readers of the schemas that are dropped.</summary>
    const int LockTimeoutMs = 10_000;

    public static async Task<RestoreTarget> LockAsync(
        NpgsqlDataSource database,
        DataCatalog catalog,
        CancellationToken cancellationToken
    )
    {
        var target = new RestoreTarget(await database.OpenConnectionAsync(cancellationToken), catalog);
        await target.RunAsync(
            $"SET idle_session_timeout = 0; SELECT pg_advisory_lock({Migrations.AdvisoryLock}); "
                + $"SELECT pg_advisory_lock({RestoreLock}); SELECT pg_advisory_unlock({RestoreLock})",
            cancellationToken
        );
        return target;
    }

    public NpgsqlConnection Session => session;

    /// <param name="replaceable">The id of a database that may be in use. Null if none may.</param>
    /// <param name="list">What the restore repeats. Null if it has no list.</param>
    /// <returns>
    /// False if an interrupted attempt has already restored the tables. Rows added to them since are kept.
    /// </returns>
    /// <exception cref="BackupException">The database is in use.</exception>
    public async Task<bool> ClearAsync(
        string backup,
        string? replaceable,
        ErasureList? list,
        CancellationToken cancellationToken
    )
    {
        if (await QueryAsync(Processors, cancellationToken) is [_])
            throw new BackupException(
                $"Processors are connected to database {session.Database}. Stop the processors before you restore."
            );
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        await RunAsync(
            $"SET LOCAL client_min_messages = warning; SET LOCAL lock_timeout = {LockTimeoutMs}",
            cancellationToken
        );
        var schemas = await QueryAsync(Schemas, cancellationToken);
        if (schemas.Count == 0)
            return true;
        var isPipeline = await QueryAsync("SELECT to_regclass('control.migrations')::text", cancellationToken) is [_];
        var mayReplace =
            isPipeline
            && replaceable is not null
            && (await QueryAsync(ErasureList.SelectDatabase, cancellationToken)).Contains(replaceable);
        if (isPipeline && await QueryAsync("SELECT revision FROM control.live", cancellationToken) is [])
        {
            var unfinished = (await QueryAsync(UnfinishedBackup, cancellationToken)).Single();
            if (unfinished == backup)
                return false;
            if (!mayReplace)
                throw NotEmpty($"an unfinished restore of another backup, {unfinished}");
        }
        if (!isPipeline)
            throw NotEmpty($"schema {schemas[0]}");
        if (!mayReplace)
            await AssertUnusedAsync(cancellationToken);
        else if (list is not null)
            await AssertCurrentAsync(list, cancellationToken);
        await RunAsync($"DROP SCHEMA {string.Join(", ", schemas)} CASCADE", cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return true;
    }

    /// <summary>What is only in the database would be dropped with it, and the person, key or work would be back.</summary>
    async Task AssertCurrentAsync(ErasureList list, CancellationToken cancellationToken)
    {
        var tables = await QueryAsync(
            "SELECT to_regclass(unnest('{control.erasures, control.keys, control.undos}'::text[]))::text",
            cancellationToken
        );
        await RunAsync($"LOCK TABLE {string.Join(", ", tables)} IN SHARE MODE", cancellationToken);
        if (!list.Contains(await ErasureList.ReadAsync(session, cancellationToken)))
            throw new BackupException(
                $"Database {session.Database} has erasures, revoked keys or undos that are newer than the list of erasures. "
                    + "Update the list with pipeline backup FOLDER --erasures, and then restore again."
            );
    }

    async Task AssertUnusedAsync(CancellationToken cancellationToken)
    {
        var tables = new List<(string Name, string Filter)>();
        foreach (var (schema, name) in await session.Command(Tables).ToListAsync<(string, string)>(cancellationToken))
        {
            // A table without a declaration, such as a week of events, must be empty.
            var declared = catalog.Tables.FirstOrDefault(t =>
                t.IsInRevision == (schema != "control") && t.NameIn(schema) == name
            );
            if ((declared is null ? "true" : declared.InUseFilter) is { } filter)
                tables.Add((name, filter));
        }
        // Block inserts between this check and the drop.
        await RunAsync(
            $"LOCK TABLE {string.Join(", ", tables.Select(t => t.Name))} IN ACCESS EXCLUSIVE MODE",
            cancellationToken
        );
        foreach (var (name, filter) in tables)
            if (await QueryAsync($"SELECT 'x' FROM {name} WHERE {filter} LIMIT 1", cancellationToken) is [_])
                throw NotEmpty($"rows in {name}");
    }

    BackupException NotEmpty(string content) =>
        new(
            $"Database {session.Database} is not empty: it has {content}. "
                + "Create a new database and set Pipeline:Postgres:ConnectionString to it. "
                + "--replace works only for the database that the backup was taken from."
        );

    async Task<List<string>> QueryAsync(string sql, CancellationToken cancellationToken) =>
        [.. (await session.Command(sql).ToListAsync<string?>(cancellationToken)).OfType<string>()];

    public Task RunAsync(string sql, CancellationToken cancellationToken) =>
        Migrations.RunAsync(session, sql, cancellationToken);

    /// <summary>The session is not pooled, so closing it releases the lock.</summary>
    public ValueTask DisposeAsync() => session.DisposeAsync();
}
