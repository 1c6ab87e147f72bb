using Microsoft.Extensions.Logging;
using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Sinks.Postgres.Schema;

/// <param name="NeedsSessionState">Whether the host uses session locks, settings or temporary tables.</param>
sealed record SchemaRequirements(bool NeedsSessionState);

/// <summary>Checks the server, and applies migrations if the host is configured to.</summary>
sealed class SchemaUpdate(
    NpgsqlDataSource database,
    [FromKeyedServices(Migrations.Sessions)] NpgsqlDataSource sessions,
    PostgresOptions options,
    DataCatalog catalog,
    SchemaRequirements requirements,
    ILogger<SchemaUpdate> log
)
{
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (requirements.NeedsSessionState)
            await ServerCheck.AssertStableSessionsAsync(database, cancellationToken);
        if (!options.MigrateAtStart)
            return;
        var applied = await new Migrations(sessions, log.MigrationBlocked).ApplyAndConvertAsync(
            catalog,
            cancellationToken
        );
        if (applied.Count > 0)
            log.Migrated(string.Join(", ", applied));
    }
}
