using System.Diagnostics.Metrics;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Settings;
using Polly.CircuitBreaker;

namespace Pipeline.Hosting.Resilience;

/// <summary>
/// Holds one circuit breaker per dependency. To inject a single breaker, use its name as the service key:
/// <c>[FromKeyedServices(Dependencies.Postgres)] Breaker</c>.
/// </summary>
sealed class Breakers
{
    public const string MeterName = "Pipeline.Breakers";

    readonly Dictionary<string, Breaker> _breakers;

    public Breakers(
        BreakerOptions options,
        CountsForBreaker counts,
        TimeProvider clock,
        IMeterFactory meters,
        ILogger<Breakers> log
    )
    {
        var meter = meters.Create(MeterName);
        var openings = meter.CreateCounter<long>(
            "pipeline_process_breaker_opened",
            description: "How often a dependency's circuit breaker opened."
        );
        _breakers = Dependencies.All.ToDictionary(
            d => d,
            d => new Breaker(d, options, counts, clock, new BreakerReport(openings, log))
        );
        meter.CreateObservableGauge(
            "pipeline_process_breaker_open",
            () =>
                All.Select(b => new Measurement<int>(
                    b.State == CircuitState.Closed ? 0 : 1,
                    new KeyValuePair<string, object?>("dependency", b.Dependency)
                )),
            description: "1 while a dependency's circuit breaker is open or half-open."
        );
    }

    public Breaker this[string dependency] => _breakers[dependency];

    public IEnumerable<Breaker> All => _breakers.Values;
}

static class BreakerServices
{
    /// <param name="counts">Returns whether a failure indicates an unhealthy dependency.</param>
    public static void AddBreakers(this IServiceCollection services, CountsForBreaker counts)
    {
        services.AddArea<BreakerOptions>(BreakerOptions.Section);
        services.AddSingleton(counts);
        services.AddSingleton<Breakers>();
        foreach (var dependency in Dependencies.All)
            services.AddKeyedSingleton(dependency, (p, _) => p.GetRequiredService<Breakers>()[dependency]);
    }
}
