using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.EventQueries;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Sinks.Postgres;

static class PostgresServices
{
    /// <summary>Enough for the periodic workers that run at the same moment. They are opened only on demand.</summary>
    const int KeptConnections = 6;

    /// <summary>
    /// Registers the connection pool for short queries, and the services that migrate the schema. The host must
    /// register <see cref="PostgresOptions"/>.
    /// </summary>
    /// <param name="application">The application name that <c>pg_stat_activity</c> shows.</param>
    /// <param name="needsSessionState">Whether the host uses session locks, settings or temporary tables.</param>
    public static void AddPostgres(this IServiceCollection services, string application, bool needsSessionState)
    {
        services.AddSingleton(p =>
        {
            var settings = p.GetRequiredService<PostgresOptions>().Build(application);
            // Npgsql also prunes connections that are used every few seconds, and would then open them again.
            if (!settings.ShouldSerialize("Minimum Pool Size"))
                settings.MinPoolSize = Math.Min(KeptConnections, settings.MaxPoolSize);
            return SessionSettings.CreateDataSource(settings);
        });
        services
            .AddSingleton<DeadLetterCipher>()
            .AddSingleton<SchemaReady>()
            .AddSingleton<BlockCache>()
            .AddSingleton<QueryFailureClassifier>()
            .AddSingleton(new SchemaRequirements(needsSessionState))
            .AddSingleton<SchemaUpdate>()
            .AddHostedService<SchemaInitializer>();
        services.AddSessions(Migrations.Sessions, commandTimeout: 0);
        services.AddSingleton<WorkPoller>().AddHostedService(p => p.GetRequiredService<WorkPoller>());
    }

    /// <summary>
    /// Registers <see cref="WorkSessions"/> and their unpooled data source, with <paramref name="purpose"/> as the
    /// service key.
    /// </summary>
    /// <param name="commandTimeout">In seconds. Null uses the configured timeout, and 0 means no timeout.</param>
    public static void AddSessions(this IServiceCollection services, string purpose, int? commandTimeout = null)
    {
        services.AddKeyedSingleton(purpose, (p, _) =>
        {
            var settings = p.GetRequiredService<PostgresOptions>().Build($"pipeline-{purpose}");
            settings.Pooling = false;
            settings.CommandTimeout = commandTimeout ?? settings.CommandTimeout;
            return SessionSettings.CreateDataSource(settings);
        });
        services.AddKeyedSingleton(purpose, (p, _) =>
            new WorkSessions(p.GetRequiredKeyedService<NpgsqlDataSource>(purpose), p.GetRequiredService<SchemaReady>())
        );
    }
}
