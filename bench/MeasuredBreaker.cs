using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Consuming.Failures;

namespace Pipeline.Benchmarks;

/// <summary>A breaker as the hosts have it, which reports to nobody.</summary>
static class MeasuredBreaker
{
    static readonly Counter<long> Openings = new Meter("Pipeline.Benchmarks").CreateCounter<long>("openings");

    public static Breaker New(string dependency) =>
        new(
            dependency,
            new BreakerOptions(),
            FailureClassifier.IsDependencyFailure,
            TimeProvider.System,
            new BreakerReport(Openings, NullLogger.Instance)
        );
}
