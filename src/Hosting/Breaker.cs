using System.Diagnostics.Metrics;
using Pipeline.Contracts.Tls;
using Polly;
using Polly.CircuitBreaker;

namespace Pipeline.Hosting;

/// <summary>It was not tried, and that is no fault of what was to be tried.</summary>
public class NotTriedException(string message, TimeSpan retryAfter, Exception? inner = null) : Exception(message, inner)
{
    public TimeSpan RetryAfter { get; } = retryAfter;
}

/// <summary>The breaker of a dependency is open: it is not asked, and nothing was sent to it.</summary>
public sealed class DependencyUnavailableException(string dependency, TimeSpan retryAfter, Exception? inner = null)
    : NotTriedException(
        $"The circuit breaker for {dependency} is open after repeated failures. The next attempt is in {retryAfter.TotalSeconds:F1} s",
        retryAfter,
        inner
    )
{
    public string Dependency { get; } = dependency;
}

/// <summary>
/// Whether a failure speaks of the state of its dependency. What a server refuses as wrong says that it works.
/// </summary>
public delegate bool CountsForBreaker(Exception failure);

/// <summary>
/// The circuit breaker of one dependency. Closed, every call goes through. When too many fail, it opens: whoever needs
/// the dependency waits, so that a server that comes back is not met by all partitions at once. After a while one call
/// is let through and decides.
/// </summary>
public sealed class Breaker
{
    readonly ResiliencePipeline? _calls;
    readonly CircuitBreakerStateProvider _state = new();

    public Breaker(
        string dependency,
        BreakerOptions options,
        CountsForBreaker counts,
        TimeProvider clock,
        BreakerReport report
    )
    {
        Dependency = dependency;
        _calls = new ResiliencePipelineBuilder { TimeProvider = clock }
            .AddCircuitBreaker(
                new CircuitBreakerStrategyOptions
                {
                    FailureRatio = options.FailureRatio,
                    MinimumThroughput = options.CallsMin,
                    SamplingDuration = options.Window,
                    BreakDuration = options.OpenTime,
                    StateProvider = _state,
                    ShouldHandle = arguments => ValueTask.FromResult(arguments.Outcome.Exception is { } e && counts(e)),
                    OnOpened = arguments =>
                    {
                        Opened++;
                        OpenedAt = clock.GetUtcNow();
                        LastError = arguments.Outcome.Exception is { } e ? Reason.Of(e) : "";
                        report.Openings.Add(1, new KeyValuePair<string, object?>("dependency", dependency));
                        report.Log.BreakerOpened(dependency, arguments.BreakDuration.TotalSeconds, LastError);
                        return default;
                    },
                    OnClosed = _ =>
                    {
                        report.Log.BreakerClosed(dependency);
                        return default;
                    },
                }
            )
            .Build();
    }

    Breaker(string dependency) => Dependency = dependency;

    /// <summary>
    /// One that lets every call through and counts nothing, for runs in which every step has its own order.
    /// </summary>
    public static Breaker NeverOpen(string dependency) => new(dependency);

    public string Dependency { get; }

    public CircuitState State => _state.CircuitState;

    /// <summary>How often it opened since the start.</summary>
    public long Opened { get; private set; }

    public DateTimeOffset? OpenedAt { get; private set; }

    /// <summary>The failure that last opened the breaker.</summary>
    internal string? LastError { get; private set; }

    /// <exception cref="DependencyUnavailableException">The breaker is open; the call was not made.</exception>
    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken stop)
    {
        if (_calls is null)
            return await call(stop);
        try
        {
            return await ServerWaits.TimeAsync(Dependency, () =>
                _calls.ExecuteAsync(static async (call, stop) => await call(stop), call, stop).AsTask()
            );
        }
        catch (BrokenCircuitException e)
        {
            throw new DependencyUnavailableException(
                Dependency,
                e.RetryAfter is { } left && left > TimeSpan.Zero ? left : TimeSpan.Zero,
                e.InnerException
            );
        }
    }

    /// <summary>
    /// For a query that precedes each write. A closed breaker counts only its failures, because its successes would
    /// hide that every write fails. It can still close an open one, which a consumer without writes depends on.
    /// </summary>
    internal async Task<T> RunPreliminaryAsync<T>(
        Func<CancellationToken, Task<T>> call,
        CancellationToken cancellationToken
    )
    {
        if (State != CircuitState.Closed)
            return await RunAsync(call, cancellationToken);
        try
        {
            return await ServerWaits.TimeAsync(Dependency, () => call(cancellationToken));
        }
        catch (Exception e)
        {
            return await RunAsync(_ => Task.FromException<T>(e), cancellationToken);
        }
    }

    /// <inheritdoc cref="RunAsync{T}"/>
    public Task RunAsync(Func<CancellationToken, Task> call, CancellationToken stop) =>
        RunAsync(
            async inner =>
            {
                await call(inner);
                return true;
            },
            stop
        );
}

/// <summary>Where breakers say that they opened or closed.</summary>
public sealed record BreakerReport(Counter<long> Openings, ILogger Log);
