namespace Pipeline.Hosting.Health;

static class HealthServices
{
    /// <summary>Adds the background service that probes all registered dependencies.</summary>
    public static void AddDependencyWatch(this IServiceCollection services) =>
        services.AddSingleton<DependencyWatch>().AddHostedService(p => p.GetRequiredService<DependencyWatch>());

    /// <param name="ask">Creates the health probe, which throws if the dependency is unreachable or unusable.</param>
    public static void AddDependency(
        this IServiceCollection services,
        string name,
        Func<IServiceProvider, Func<CancellationToken, Task>> ask
    ) =>
        services.AddSingleton(p => new Dependency(name, p.GetRequiredService<TimeProvider>(), cancellationToken =>
            ask(p)(cancellationToken)
        ));
}
