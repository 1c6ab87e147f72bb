using Npgsql;
using Pipeline.Cli.Demo.Shared;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Cli.Demo;

/// <summary>
/// The demo's temporary database. If the user can't create databases, the demo uses the configured database, which must
/// be empty. Disposing removes only this run's data, because data left by a killed demo may include real work.
/// </summary>
sealed class DemoDatabase : IAsyncDisposable
{
    /// <summary>
    /// The name prefix of a new database. In an existing database, a schema with this name locks out other demos.
    /// </summary>
    const string Marker = "pipeline_demo";

    const string SelectIsEmpty = """
        SELECT NOT EXISTS (SELECT FROM pg_namespace WHERE nspname !~ '^(pg_.*|public|information_schema)$')
           AND NOT EXISTS (SELECT FROM pg_class WHERE relnamespace = to_regnamespace('public'))
        """;

    /// <summary>Selects the SQL that drops the demo's schemas, or null if the marker schema doesn't exist.</summary>
    const string SelectDropSchemas = $"""
        SELECT 'DROP SCHEMA ' || string_agg(nspname, ', ' ORDER BY nspname) || ' CASCADE' FROM pg_namespace
        WHERE nspname ~ '^({Marker}|control|pipeline|rev_[0-9]+)$' AND to_regnamespace('{Marker}') IS NOT NULL
        """;

    readonly string _originalConnectionString;
    readonly bool _isNew;

    DemoDatabase(NpgsqlConnectionStringBuilder settings, string name, bool isNew)
    {
        (_originalConnectionString, _isNew, Name) = (settings.ConnectionString, isNew, name);
        ConnectionString = new NpgsqlConnectionStringBuilder(_originalConnectionString)
        {
            Database = name,
            Pooling = true,
        }.ConnectionString;
    }

    public string Name { get; }

    public string ConnectionString { get; }

    /// <summary>
    /// Creates or claims the database. Cancellation is ignored once the connection is open, so that a new database is
    /// always returned to the caller for disposal.
    /// </summary>
    public static async Task<DemoDatabase> CreateAsync(PostgresOptions options, CancellationToken cancellationToken)
    {
        var settings = options.Build("pipeline-demo");
        settings.Pooling = false;
        settings.Database ??= Environment.GetEnvironmentVariable("PGDATABASE") ?? "postgres";
        await using var connection = new NpgsqlConnection(settings.ConnectionString);
        await connection.OpenAsync(cancellationToken);
        try
        {
            var name = $"{Marker}_{Random.Shared.Next():x8}";
            await QueryAsync(connection, $"CREATE DATABASE {name} TEMPLATE template0 ENCODING 'UTF8'");
            return new DemoDatabase(settings, name, isNew: true);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            await ClaimAsync(connection);
            return new DemoDatabase(settings, connection.Database, isNew: false);
        }
    }

    static async Task ClaimAsync(NpgsqlConnection connection)
    {
        if (await QueryAsync(connection, SelectDropSchemas) is string drop)
            throw new FailureException(
                $"Another demo is using the database {connection.Database}, or was killed. Stop it, or name another "
                    + $"database. To remove what a killed demo left, run: {drop}"
            );
        var reason =
            await QueryAsync(connection, SelectIsEmpty) is false ? "is not empty"
            : await QueryAsync(connection, "SELECT has_database_privilege(current_database(), 'CREATE')") is false
                ? "belongs to another user"
            : null;
        if (reason is not null)
            throw new FailureException(
                $"The user {connection.UserName} may not create databases, and the database {connection.Database} "
                    + $"{reason}. Name an empty database that this user owns, or a user with the privilege CREATEDB."
            );
        await QueryAsync(connection, $"CREATE SCHEMA {Marker}");
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await using var connection = new NpgsqlConnection(_originalConnectionString);
            await connection.OpenAsync();
            if (_isNew)
            {
                // WITH (FORCE) would fail for an ordinary user while an autovacuum worker runs in the database.
                await QueryAsync(
                    connection,
                    $"SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE datname = '{Name}' AND usename = session_user"
                );
                await QueryAsync(connection, $"DROP DATABASE IF EXISTS {Name}");
            }
            else if (await QueryAsync(connection, SelectDropSchemas) is string drop)
                await QueryAsync(connection, drop);
        }
        catch (NpgsqlException e)
        {
            var fix = _isNew ? $"Run: DROP DATABASE {Name}" : "The next demo prints the statement that removes it.";
            throw new FailureException(
                $"The demo's data in {Name} could not be removed: {e.Message.TrimEnd('.')}. {fix}"
            );
        }
    }

    static async Task<object?> QueryAsync(NpgsqlConnection connection, string sql)
    {
        // Creating and dropping a database can wait for a checkpoint.
        await using var command = new NpgsqlCommand(sql, connection) { CommandTimeout = 300 };
        return await command.ExecuteScalarAsync();
    }
}
