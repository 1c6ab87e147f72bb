using Npgsql;
using Pipeline.Hosting.Health;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.Servers;

/// <summary>
/// Reads PostgreSQL's version, database size and settings. PostgreSQL doesn't report free disk space.
/// </summary>
sealed class PostgresState(NpgsqlDataSource database) : IServerStates
{
    public string Server => Dependencies.Postgres;

    public async Task<IReadOnlyList<ServerState>> ReadAsync(CancellationToken stop)
    {
        await using var connection = await database.OpenConnectionAsync(stop);
        await using var size = new NpgsqlCommand("SELECT pg_database_size(current_database())", connection);
        return
        [
            new ServerState(
                Server,
                $"{connection.Host}:{connection.Port}",
                connection.PostgreSqlVersion.ToString(),
                $"{ServerCheck.VersionMin}",
                DataBytes: (long)(await size.ExecuteScalarAsync(stop))!,
                Settings:
                [
                    .. await PostgresSettingChecks.RunAsync(connection, stop),
                    .. await StoredEventChecks.RunAsync(connection, stop),
                ]
            ),
        ];
    }
}
