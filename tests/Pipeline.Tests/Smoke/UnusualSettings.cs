using Npgsql;
using Pipeline.Sinks.Postgres;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Smoke;

/// <summary>Settings that Pipeline must work with, and a database owner that is not a superuser.</summary>
sealed class UnusualSettings : IAsyncDisposable
{
    public static readonly (string, string)[] Topic =
    [
        ("message.timestamp.type", "CreateTime"),
        ("max.message.bytes", "16384"),
        ("segment.bytes", "1048576"),
        ("compression.type", "zstd"),
        ("retention.ms", "7200000"),
        ("retention.bytes", "50000000"),
    ];

    static readonly string[] OfDatabase =
    [
        "DateStyle = 'SQL, DMY'",
        "TimeZone = 'Asia/Jakarta'",
        "IntervalStyle = sql_standard",
        "search_path = ''",
        "extra_float_digits = -10",
        "bytea_output = escape",
        "standard_conforming_strings = off",
        "backslash_quote = off",
        "array_nulls = off",
        "transform_null_equals = on",
        "quote_all_identifiers = on",
        "row_security = off",
        "synchronous_commit = off",
        "client_encoding = LATIN1",
        "default_tablespace = pg_default",
        "plan_cache_mode = force_generic_plan",
        "timezone_abbreviations = 'Australia'",
        "work_mem = '64kB'",
        "temp_buffers = '800kB'",
    ];

    /// <summary>These would also disturb the tests' own connections.</summary>
    static readonly string[] OfOwner =
    [
        "default_transaction_isolation = serializable",
        "default_transaction_deferrable = on",
        "exit_on_error = on",
        "statement_timeout = '3s'",
        "lock_timeout = '100ms'",
        "idle_session_timeout = '3s'",
        "idle_in_transaction_session_timeout = '1ms'",
    ];

    readonly string _owner = $"owner_{Guid.NewGuid():N}";
    readonly NpgsqlDataSource _server = TestDatabase.CreateDataSource(TestServers.PostgresSettings("postgres"));

    /// <returns>The options for CREATE DATABASE.</returns>
    public async Task<string> CreateOwnerAsync()
    {
        await RunAsync($"CREATE ROLE {_owner} LOGIN CREATEROLE PASSWORD 'secret-of-owner'");
        foreach (var setting in OfOwner)
            await RunAsync($"ALTER ROLE {_owner} SET {setting}");
        var hasIcu = await _server
            .Command(
                "SELECT current_setting('server_version_num')::int >= 150000 AND 'i' IN (SELECT collprovider FROM pg_collation)"
            )
            .SingleAsync<bool>(CancellationToken.None);
        return $"OWNER {_owner} TEMPLATE template0 {(hasIcu ? "LOCALE_PROVIDER icu ICU_LOCALE 'tr-TR'" : "")}";
    }

    /// <returns>The setting that makes a host connect as the owner.</returns>
    public async Task<(string, string)> ApplyAsync(TestDatabase database)
    {
        var uri = new UriBuilder(database.Uri) { UserName = _owner, Password = "secret-of-owner" };
        foreach (var setting in OfDatabase)
            await RunAsync($"ALTER DATABASE {uri.Path[1..]} SET {setting}");
        return ("Pipeline__Postgres__ConnectionString", uri.ToString());
    }

    Task RunAsync(string sql) => _server.Command(sql).RunAsync(CancellationToken.None);

    public async ValueTask DisposeAsync()
    {
        await RunAsync($"DROP ROLE IF EXISTS {_owner}");
        await _server.DisposeAsync();
    }
}
