using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Hosting;
using Pipeline.Hosting.Resilience;

namespace Pipeline.Helpers;

/// <summary>Creates circuit breakers for tests.</summary>
public static class TestBreaker
{
    static readonly Counter<long> Openings = new Meter("Pipeline.Support").CreateCounter<long>("openings");

    /// <param name="counts">If null, every failure counts against the dependency.</param>
    internal static Breaker New(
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

/// <summary>Calls a test's callback at each failpoint of one type.</summary>
sealed class CallbackFailpoints<TPoint>(Action<TPoint>? onReached) : Failpoints
    where TPoint : struct, Enum
{
    public override Action<T>? Of<T>() => onReached as Action<T>;
}
