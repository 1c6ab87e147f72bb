using Npgsql;
using Pipeline.Support;

namespace Pipeline.DevTool.Tests;

/// <summary>Names and passwords with every quotation mark, so that nothing is quoted by chance.</summary>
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
        Assert.Equal((_name, false, false), await SeenAsync("it's \"a\" \\ $1 %L"));
    }

    [Fact]
    public async Task Repeated_it_changes_rights_and_password_and_keeps_the_database()
    {
        await PreparePostgres.Make(_server, Owner("first", "SUPERUSER"), CancellationToken.None);
        Assert.Equal((_name, true, false), await SeenAsync("first"));
        await PreparePostgres.Make(_server, Owner("second"), CancellationToken.None);
        Assert.Equal((_name, false, false), await SeenAsync("second"));
        Assert.Equal(
            PostgresErrorCodes.InvalidPassword,
            (await Assert.ThrowsAsync<PostgresException>(() => SeenAsync("first"))).SqlState
        );
    }

    [Theory]
    [InlineData("--rights must be", "--port", "1", "--rights", "SUPERUSER; DROP DATABASE pipeline")]
    [InlineData("--port is required")]
    [InlineData("--superuser-password-file FILE or POSTGRES_SUPERUSER_PASSWORD is required", "--port", "1")]
    public async Task It_says_what_it_lacks(string said, params string[] options) =>
        Assert.Contains(
            said,
            (
                await Assert.ThrowsAsync<UsageException>(() =>
                    PreparePostgres.Run(Arguments.Parse(options), CancellationToken.None)
                )
            ).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public async Task A_server_that_asks_for_a_password_accepts_connections()
    {
        var server = new NpgsqlConnectionStringBuilder(_server);
        Assert.Null(await PingPostgres.Problem(server.Host!, server.Port, CancellationToken.None));
    }

    [Fact]
    public async Task A_port_where_nobody_listens_accepts_none() =>
        Assert.NotNull(await PingPostgres.Problem("127.0.0.1", Ports.Free(), CancellationToken.None));

    /// <summary>Who owns the database, and what the role may do, as the role itself sees it.</summary>
    async Task<(string Owner, bool IsSuperuser, bool MakesDatabases)> SeenAsync(string password)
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
        foreach (var thing in new[] { "DATABASE", "ROLE" })
        {
            await using var command = new NpgsqlCommand($"DROP {thing} IF EXISTS {quoted}", connection);
            await command.ExecuteNonQueryAsync();
        }
    }
}
