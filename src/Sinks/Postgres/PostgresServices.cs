using Npgsql;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Sinks.Postgres;

static class PostgresServices
{
    /// <summary>
    /// A pool for everything that is quick, and what brings the schema up to date. <see cref="PostgresOptions"/> are
    /// the host's affair.
    /// </summary>
    /// <param name="application">As PostgreSQL's own views show it.</param>
    /// <param name="needsSessions">
    /// Whether this host keeps locks, settings and temporary tables in its sessions.
    /// </param>
    public static void AddPostgres(this IServiceCollection services, string application, bool needsSessions)
    {
        services.AddSingleton(p =>
            SessionSettings.CreateDataSource(p.GetRequiredService<PostgresOptions>().Build(application))
        );
        services
            .AddSingleton<DeadLetterCipher>()
            .AddSingleton<SchemaReady>()
            .AddSingleton(new SchemaNeeds(needsSessions))
            .AddSingleton<SchemaUpdate>()
            .AddHostedService<SchemaInitializer>();
    }

    /// <summary>
    /// Sessions of one kind of work, as <c>[FromKeyedServices(purpose)]</c> <see cref="WorkSessions"/>, or as their
    /// source.
    /// </summary>
    /// <param name="commandTimeout">Seconds; null for the configured ones, 0 for no limit.</param>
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
