using Npgsql;
using Pipeline.Support;

namespace Pipeline.DevTool.Tests;

/// <summary>
/// The names and passwords contain both kinds of quote and a backslash, so that missing escaping fails.
/// </summary>
public sealed class PreparePostgresTests : IAsyncDisposable
{
    readonly string _name = $"Own\"er's \\ {Guid.NewGuid():N}";

    readonly string _server = new NpgsqlConnectionStringBuilder(
        TestServers.PostgresSettings("postgres").ConnectionString
    )
    {
        Pooling = false,
    }.ConnectionString;

    PostgresOwner Owner(string password, string rights = "NOSUPERUSER NOCREATEDB") =>
        new(_name, _name, password, rights);

    [Fact]
    public async Task The_role_owns_the_database_and_logs_in_with_its_password()
    {
        await PreparePostgres.Make(_server, Owner("it's \"a\" \\ $1 %L"), CancellationToken.None);
        Assert.Equal((_name, false, false), await ReadRoleAsync("it's \"a\" \\ $1 %L"));
    }

    [Fact]
    public async Task A_second_run_changes_the_privileges_and_password_and_keeps_the_database()
    {
        await PreparePostgres.Make(_server, Owner("first", "SUPERUSER"), CancellationToken.None);
        Assert.Equal((_name, true, false), await ReadRoleAsync("first"));
        await PreparePostgres.Make(_server, Owner("second"), CancellationToken.None);
        Assert.Equal((_name, false, false), await ReadRoleAsync("second"));
        Assert.Equal(
            PostgresErrorCodes.InvalidPassword,
            (await Assert.ThrowsAsync<PostgresException>(() => ReadRoleAsync("first"))).SqlState
        );
    }

    [Theory]
    [InlineData("--rights must be", "--port", "1", "--rights", "SUPERUSER; DROP DATABASE pipeline")]
    [InlineData("--port is required")]
    [InlineData("--superuser-password-file FILE or POSTGRES_SUPERUSER_PASSWORD is required", "--port", "1")]
    public async Task A_missing_or_invalid_option_is_reported(string expected, params string[] options) =>
        Assert.Contains(
            expected,
            (
                await Assert.ThrowsAsync<UsageException>(() =>
                    PreparePostgres.Run(Arguments.Parse(options), CancellationToken.None)
                )
            ).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public async Task Ping_succeeds_for_a_server_that_requires_a_password()
    {
        var server = new NpgsqlConnectionStringBuilder(_server);
        Assert.Null(await PingPostgres.Problem(server.Host!, server.Port, CancellationToken.None));
    }

    [Fact]
    public async Task Ping_fails_for_a_closed_port() =>
        Assert.NotNull(await PingPostgres.Problem("127.0.0.1", Ports.Free(), CancellationToken.None));

    /// <summary>Logs in as the role, and reads the database's owner and the role's privileges.</summary>
    async Task<(string Owner, bool IsSuperuser, bool CanCreateDatabases)> ReadRoleAsync(string password)
    {
        var settings = new NpgsqlConnectionStringBuilder(_server)
        {
            Username = _name,
            Password = password,
            Database = _name,
        };
        await using var connection = new NpgsqlConnection(settings.ConnectionString);
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(
            """
            SELECT pg_get_userbyid(datdba)::text, rolsuper, rolcreatedb
            FROM pg_database, pg_roles WHERE datname = current_database() AND rolname = current_user
            """,
            connection
        );
        await using var reader = await command.ExecuteReaderAsync();
        await reader.ReadAsync();
        return (reader.GetString(0), reader.GetBoolean(1), reader.GetBoolean(2));
    }

    public async ValueTask DisposeAsync()
    {
        await using var connection = new NpgsqlConnection(_server);
        await connection.OpenAsync();
        var quoted = '"' + _name.Replace("\"", "\"\"", StringComparison.Ordinal) + '"';
        foreach (var objectType in new[] { "DATABASE", "ROLE" })
        {
            await using var command = new NpgsqlCommand($"DROP {objectType} IF EXISTS {quoted}", connection);
            await command.ExecuteNonQueryAsync();
        }
    }
}
