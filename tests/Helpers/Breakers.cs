using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Hosting;

namespace Pipeline.Helpers;

/// <summary>Breakers and failpoints as tests need them.</summary>
public static class TestBreaker
{
    static readonly Counter<long> Openings = new Meter("Pipeline.Support").CreateCounter<long>("openings");

    /// <param name="counts">Null: every failure speaks of the dependency.</param>
    public static Breaker New(
        string dependency,
        BreakerOptions? options = null,
        CountsForBreaker? counts = null,
        TimeProvider? clock = null
    ) =>
        new(
            dependency,
            options ?? new BreakerOptions { CallsMin = 1000 },
            counts ?? (_ => true),
            clock ?? TimeProvider.System,
            new BreakerReport(Openings, NullLogger.Instance)
        );
}

/// <summary>Tells a test of the points of one kind.</summary>
public sealed class PassedPoints<TPoint>(Action<TPoint>? told) : Failpoints
    where TPoint : struct, Enum
{
    public override Action<T>? Of<T>() => told as Action<T>;
}
