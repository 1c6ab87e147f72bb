namespace Pipeline.Sinks.Postgres;

/// <summary>A separate connection pool, so that slow queries don't block health checks and analysis jobs.</summary>
static class QueryPool
{
    public const string Key = "statistics";

    public static void AddQueryPool(this IServiceCollection services) =>
        services
            .AddSingleton<TenantQueryLimit>()
            .AddKeyedSingleton(Key, (p, _) =>
                SessionSettings.CreateDataSource(p.GetRequiredService<PostgresOptions>().Build("pipeline-statistics"))
            );

    /// <summary>Returns a subgroup whose routes are subject to the <see cref="TenantQueryLimit"/>.</summary>
    public static RouteGroupBuilder MapTenantQueries(this IEndpointRouteBuilder routes) =>
        routes.MapGroup("").AddEndpointFilter(routes.ServiceProvider.GetRequiredService<TenantQueryLimit>());

    /// <summary>Adds a singleton whose constructor receives this pool as its <see cref="NpgsqlDataSource"/>.</summary>
    public static IServiceCollection AddOnQueryPool<T>(this IServiceCollection services)
        where T : class =>
        services.AddSingleton(p =>
            ActivatorUtilities.CreateInstance<T>(p, p.GetRequiredKeyedService<NpgsqlDataSource>(Key))
        );
}
