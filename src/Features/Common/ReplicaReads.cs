using Pipeline.Hosting.Health;

namespace Pipeline.Features.Common;

/// <summary>
/// Runs statistics endpoints on a <see cref="ReadReplica"/>. Each reader has a second instance that uses the replica's
/// pool, and a filter passes that instance to the handler instead of the primary's.
/// </summary>
static class ReplicaReads
{
    /// <summary>Adds nothing unless a replica is configured.</summary>
    public static void AddReplicaReads(this IServiceCollection services, IConfiguration configuration)
    {
        if (string.IsNullOrWhiteSpace(configuration[PostgresOptions.ReplicaSetting]))
            return;
        services.AddKeyedSingleton(ReadReplica.Key, (p, _) =>
            SessionSettings.CreateDataSource(
                p.GetRequiredService<PostgresOptions>().BuildReplica("pipeline-statistics"),
                isStandby: true
            )
        );
        services.AddSingleton<ReadReplica>();
        services.AddDependency(ReadReplica.Key, p => p.GetRequiredService<ReadReplica>().ProbeAsync);
    }

    /// <summary>
    /// Adds a service that can run on the query pool or on the replica. It must only read, and use no locks or temporary
    /// tables. Other services always use the primary.
    /// </summary>
    public static IServiceCollection AddReader<T>(this IServiceCollection services)
        where T : class =>
        services
            .AddSingleton(p => Create<T>(p, QueryPool.Key))
            .AddKeyedSingleton(ReadReplica.Key, (p, _) => Create<T>(p, ReadReplica.Key));

    static T Create<T>(IServiceProvider services, string pool)
    {
        var parameters = typeof(T).GetConstructors().Single().GetParameters();
        var onPool = parameters.Select(p => services.GetKeyedService(p.ParameterType, pool));
        return ActivatorUtilities.CreateInstance<T>(services, [.. onPool.OfType<object>()]);
    }

    /// <summary>
    /// Add this after <see cref="StoreFilter"/>, to an endpoint that changes nothing: if the replica fails, the handler
    /// runs again on the primary.
    /// </summary>
    public static TBuilder ReadsFromReplica<TBuilder>(this TBuilder endpoint)
        where TBuilder : IEndpointConventionBuilder =>
        endpoint.AddEndpointFilterFactory(
            (factory, next) =>
            {
                var services = factory.ApplicationServices;
                if (services.GetService<ReadReplica>() is not { } replica)
                    return next;
                var readers = factory
                    .MethodInfo.GetParameters()
                    .Where(p => p.ParameterType != typeof(NpgsqlDataSource))
                    .Where(p => services.GetKeyedService(p.ParameterType, ReadReplica.Key) is not null)
                    .ToDictionary(
                        p => p.Position,
                        p => services.GetRequiredKeyedService(p.ParameterType, ReadReplica.Key)
                    );
                return context => InvokeAsync(context, next, replica, readers);
            }
        );

    /// <summary>For a handler that must see what the primary has committed since the request began.</summary>
    /// <exception cref="TimeoutException">The replica is behind. The filter then runs the handler on the primary.</exception>
    public static async Task CatchUpAgainAsync(HttpContext http)
    {
        if (http.Features.Get<ReadReplica>() is { } replica && !await replica.CatchUpAsync(http.RequestAborted))
            throw new TimeoutException("The replica fell behind the primary or failed during a request.");
    }

    /// <param name="readers">The replica's readers by their position among the handler's parameters.</param>
    static async ValueTask<object?> InvokeAsync(
        EndpointFilterInvocationContext context,
        EndpointFilterDelegate next,
        ReadReplica replica,
        Dictionary<int, object> readers
    )
    {
        if (!await replica.CatchUpAsync(context.HttpContext.RequestAborted))
            return await next(context);
        var ofPrimary = readers.ToDictionary(r => r.Key, r => context.Arguments[r.Key]);
        foreach (var (position, reader) in readers)
            context.Arguments[position] = reader;
        context.HttpContext.Features.Set(replica);
        try
        {
            return await next(context);
        }
        // A value that PostgreSQL rejects would fail on the primary too, and says nothing about the replica.
        catch (Exception e) when (!PostgresFaults.IsRejection(e) && StoreErrors.TryLog(e))
        {
            replica.Suspend(e);
        }
        context.HttpContext.Features.Set<ReadReplica>(null);
        foreach (var (position, reader) in ofPrimary)
            context.Arguments[position] = reader;
        return await next(context);
    }
}
