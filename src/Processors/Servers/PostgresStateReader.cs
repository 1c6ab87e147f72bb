using Pipeline.Hosting.Health;
using Pipeline.Operations.Health;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.Servers;

/// <summary>Reads PostgreSQL's version, database size and settings. Free disk space isn't available.</summary>
sealed class PostgresStateReader(NpgsqlDataSource database) : IServerStateReader
{
    public string Server => Dependencies.Postgres;

    public async Task<IReadOnlyList<ServerState>> ReadAsync(CancellationToken cancellationToken)
    {
        await using var connection = await database.OpenConnectionAsync(cancellationToken);
        var size = connection.Command("SELECT pg_database_size(current_database())");
        return
        [
            new ServerState(
                Server,
                $"{connection.Host}:{connection.Port}",
                connection.PostgreSqlVersion.ToString(),
                $"{ServerCheck.MinVersion}",
                DataBytes: await size.SingleAsync<long>(cancellationToken),
                Settings:
                [
                    .. await PostgresSettingChecks.RunAsync(connection, cancellationToken),
                    .. await StoredEventChecks.RunAsync(connection, cancellationToken),
                ]
            ),
        ];
    }
}
