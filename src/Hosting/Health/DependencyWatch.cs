using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Hosting.Workers;

namespace Pipeline.Hosting.Health;

/// <summary>
/// Probes each dependency in its own background loop, so that a hung dependency delays neither health requests nor
/// the other probes. The interval is one second, and three seconds after ten successes in a row.
/// </summary>
sealed class DependencyWatch : BackgroundService
{
    public const string MeterName = "Pipeline.Health";
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(1),
        StableInterval = TimeSpan.FromSeconds(3);

    readonly TimeProvider _clock;
    readonly ILogger _log;

    public DependencyWatch(
        IEnumerable<Dependency> dependencies,
        TimeProvider clock,
        IMeterFactory? meters = null,
        ILogger<DependencyWatch>? log = null
    )
    {
        (Dependencies, _clock, _log) = ([.. dependencies], clock, log ?? NullLogger<DependencyWatch>.Instance);
        var meter = meters?.Create(MeterName);
        meter?.CreateObservableGauge(
            "pipeline_dependency_up",
            () => ProbedDependencies.Select(d => new Measurement<int>(d.State!.Healthy ? 1 : 0, Label(d))),
            description: "1 while the dependency's health probe succeeds."
        );
        meter?.CreateObservableGauge(
            "pipeline_dependency_latency_seconds",
            () => ProbedDependencies.Select(d => new Measurement<double>(d.State!.LatencyMs / 1000, Label(d))),
            "s",
            "Duration of the last health probe, whether or not it succeeded."
        );
        meter?.CreateObservableGauge(
            "pipeline_dependency_round_trip_seconds",
            () =>
                Dependencies.SelectMany<Dependency, Measurement<double>>(d =>
                    d.RoundTripMs is { } ms ? [new(ms / 1000, Label(d))] : []
                ),
            "s",
            "Duration of the fastest of the last 10 health probes. Absent if they all failed."
        );
    }

    public IReadOnlyList<Dependency> Dependencies { get; }

    public bool IsHealthy(string name) => Dependencies.Any(d => d.Name == name && d.State is { Healthy: true });

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(Dependencies.Select(d => MonitorAsync(d, stoppingToken)));

    Task MonitorAsync(Dependency dependency, CancellationToken cancellationToken)
    {
        var previousError = "";
        return new PeriodicLoop(Interval, $"Probing {dependency.Name} failed.", ProbeAsync, _clock, _log)
        {
            IntervalOverride = () => dependency.IsStable ? StableInterval : null,
        }.RunAsync(cancellationToken);

        async Task ProbeAsync(CancellationToken cancellationToken)
        {
            await dependency.AskAsync(cancellationToken);
            var error = dependency.State is { Healthy: false, LastError: { } last } ? last : "";
            if (error.Length == 0 && previousError.Length > 0)
                _log.DependencyIsReady(dependency.Name);
            else if (RemoveDigits(error) != RemoveDigits(previousError))
                _log.DependencyIsNotReady(dependency.Name, error);
            previousError = error;
        }
    }

    /// <summary>Removes digits, so that errors that differ only in a count or duration are logged once.</summary>
    static string RemoveDigits(string error) => string.Concat(error.Where(c => !char.IsAsciiDigit(c)));

    IEnumerable<Dependency> ProbedDependencies => Dependencies.Where(d => d.State is not null);

    static KeyValuePair<string, object?> Label(Dependency dependency) => new("dependency", dependency.Name);
}
