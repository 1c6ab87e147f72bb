using Npgsql;

namespace Pipeline.Support;

/// <summary>One test's database. Disposing it drops it, even if clients are still connected.</summary>
public sealed class TestDatabase : IAsyncDisposable
{
    readonly NpgsqlDataSource _source;
    readonly string _name,
        _server;

    TestDatabase(string name, string server)
    {
        (_name, _server) = (name, server);
        _source = CreateDataSource(TestServers.PostgresSettings(name, server));
        var given = new Uri(server);
        Uri = $"{given.Scheme}://{given.UserInfo}@{given.Authority}/{name}{given.Query}";
    }

    /// <summary>The connection URI for the hosts.</summary>
    public string Uri { get; }

    internal NpgsqlDataSource Source => _source;

    /// <param name="server">The URI of an existing database on a server other than the shared one.</param>
    /// <param name="options">The text that follows the name in CREATE DATABASE.</param>
    public static async Task<TestDatabase> CreateAsync(string name, string? server = null, string options = "")
    {
        server ??= TestServers.Postgres;
        await AdministerAsync(server, $"CREATE DATABASE {name} {options}");
        return new TestDatabase(name, server);
    }

    /// <summary>
    /// Knows only PostgreSQL's common built-in types. Reading the type catalog costs more than most tests' queries.
    /// </summary>
    public static NpgsqlDataSource CreateDataSource(NpgsqlConnectionStringBuilder settings) =>
        new NpgsqlDataSourceBuilder(settings.ConnectionString)
            .ConfigureTypeLoading(types => types.EnableTypeLoading(false))
            .Build();

    public ValueTask<NpgsqlConnection> OpenAsync() => _source.OpenConnectionAsync();

    public async Task<List<T>> RowsAsync<T>(string sql, Func<NpgsqlDataReader, T> read, params object[] values)
    {
        await using var command = _source.CreateCommand(sql);
        foreach (var value in values)
            command.Parameters.Add(new NpgsqlParameter { Value = value });
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<T>();
        while (await reader.ReadAsync())
            rows.Add(read(reader));
        return rows;
    }

    public async Task<T> ValueAsync<T>(string sql, params object[] values) =>
        (await RowsAsync(sql, r => r.GetFieldValue<T>(0), values)).Single();

    /// <summary>Drops a role and its privileges here. Roles belong to the server, so they outlive a database.</summary>
    public async Task DropRoleAsync(string role)
    {
        if (await ValueAsync<bool>("SELECT EXISTS (SELECT FROM pg_roles WHERE rolname = $1)", role))
            await RowsAsync($"DROP OWNED BY \"{role}\"; DROP ROLE \"{role}\"", _ => 0);
    }

    public Task<bool> HasSchemaAsync() => ValueAsync<bool>("SELECT to_regclass('pipeline.conservation') IS NOT NULL");

    /// <summary>Returns the next offset to store for each open partition.</summary>
    public async Task<Dictionary<int, long>> NextOffsetsAsync() =>
        !await HasSchemaAsync()
            ? []
            : (
                await RowsAsync("SELECT partition, next_offset FROM pipeline.offsets WHERE closed_at IS NULL", r =>
                    (r.GetInt32(0), r.GetInt64(1))
                )
            ).ToDictionary(p => p.Item1, p => p.Item2);

    /// <summary>Counts the offsets of all partitions by outcome. An outcome that never occurred is 0.</summary>
    public async Task<Outcomes> OutcomesAsync()
    {
        var n = (
            await RowsAsync("SELECT outcome, sum(n)::bigint FROM rev_1.outcomes GROUP BY 1", r =>
                (r.GetString(0), r.GetInt64(1))
            )
        ).ToDictionary(o => o.Item1, o => o.Item2);
        long Of(string outcome) => n.GetValueOrDefault(outcome);
        return new Outcomes(Of("stored"), Of("duplicate"), Of("dead_lettered"), Of("absent"), Of("expired"));
    }

    /// <summary>Terminates all sessions of the hosts, as a server or network failure would.</summary>
    /// <returns>The number of terminated sessions.</returns>
    public async Task<long> TerminateSessionsAsync()
    {
        await using var connection = await _source.OpenConnectionAsync();
        return await TerminateSessionsAsync(connection);
    }

    /// <summary>Uses an open connection to the same server, for when the server accepts no more.</summary>
    public async Task<long> TerminateSessionsAsync(NpgsqlConnection connection)
    {
        await using var command = new NpgsqlCommand(
            "SELECT count(*) FILTER (WHERE pg_terminate_backend(pid)) FROM pg_stat_activity WHERE datname = $1 AND application_name <> 'pipeline-tests'",
            connection
        );
        command.Parameters.Add(new NpgsqlParameter { Value = _name });
        return (long)(await command.ExecuteScalarAsync())!;
    }

    /// <summary>Locks a table exclusively until the result is disposed.</summary>
    public async Task<IAsyncDisposable> LockAsync(string table)
    {
        var connection = await _source.OpenConnectionAsync();
        await connection.BeginTransactionAsync();
        await using var command = new NpgsqlCommand($"LOCK TABLE {table} IN ACCESS EXCLUSIVE MODE", connection);
        await command.ExecuteNonQueryAsync();
        return connection;
    }

    public async ValueTask DisposeAsync()
    {
        await _source.DisposeAsync();
        await AdministerAsync(_server, $"DROP DATABASE IF EXISTS {_name} WITH (FORCE)");
    }

    static async Task AdministerAsync(string server, string sql)
    {
        var settings = TestServers.PostgresSettings(new Uri(server).AbsolutePath.TrimStart('/'), server);
        settings.Pooling = false;
        await using var connection = new NpgsqlConnection(settings.ConnectionString);
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection) { CommandTimeout = 60 };
        await command.ExecuteNonQueryAsync();
    }
}

/// <summary>The number of processed offsets with each outcome.</summary>
public sealed record Outcomes(
    long Stored = 0,
    long Duplicate = 0,
    long DeadLettered = 0,
    long Absent = 0,
    long Expired = 0
);
