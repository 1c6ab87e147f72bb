using System.Diagnostics.Metrics;
using Pipeline.Contracts.Tls;
using Pipeline.Hosting.Telemetry;
using Polly;
using Polly.CircuitBreaker;

namespace Pipeline.Hosting.Resilience;

/// <summary>An operation wasn't attempted, for a reason unrelated to the operation itself. It can be retried.</summary>
class NotTriedException(string message, TimeSpan retryAfter, Exception? inner = null) : Exception(message, inner)
{
    public TimeSpan RetryAfter { get; } = retryAfter;
}

/// <summary>A call wasn't made because the dependency's circuit breaker is open.</summary>
sealed class DependencyUnavailableException(string dependency, TimeSpan retryAfter, Exception? inner = null)
    : NotTriedException(
        $"The circuit breaker for {dependency} is open after repeated failures. The next attempt is in {retryAfter.TotalSeconds:F1} s",
        retryAfter,
        inner
    )
{
    public string Dependency { get; } = dependency;
}

/// <summary>
/// Returns whether a failure indicates that the dependency is unhealthy. A server that rejects an invalid request is
/// healthy.
/// </summary>
delegate bool CountsForBreaker(Exception failure);

/// <summary>
/// The circuit breaker of one dependency. It opens when too many calls fail, and then rejects calls, so that a
/// recovering server isn't hit by all partitions at once. After a delay, one test call decides whether it closes.
/// </summary>
sealed class Breaker
{
    readonly ResiliencePipeline? _pipeline;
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
        _pipeline = new ResiliencePipelineBuilder { TimeProvider = clock }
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

    /// <summary>Creates a breaker that allows every call and counts nothing, for deterministic tests.</summary>
    public static Breaker NeverOpen(string dependency) => new(dependency);

    public string Dependency { get; }

    public CircuitState State => _state.CircuitState;

    /// <summary>How many times the breaker has opened since the process started.</summary>
    public long Opened { get; private set; }

    public DateTimeOffset? OpenedAt { get; private set; }

    /// <summary>The failure that last opened the breaker.</summary>
    internal string? LastError { get; private set; }

    /// <exception cref="DependencyUnavailableException">The breaker is open; the call was not made.</exception>
    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken stop)
    {
        if (_pipeline is null)
            return await call(stop);
        try
        {
            return await ServerWaits.TimeAsync(Dependency, () =>
                _pipeline
                    .ExecuteAsync(static async (call, cancellationToken) => await call(cancellationToken), call, stop)
                    .AsTask()
            );
        }
        catch (BrokenCircuitException e)
        {
            throw new DependencyUnavailableException(
                Dependency,
                e.RetryAfter is { } remaining && remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero,
                e.InnerException
            );
        }
    }

    /// <summary>
    /// Runs a query that precedes a write. A closed breaker counts only the query's failures, because successful
    /// queries would mask failing writes. A successful query can still close an open breaker, so that a consumer with
    /// nothing to write recovers too.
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
            async token =>
            {
                await call(token);
                return true;
            },
            stop
        );
}

/// <summary>The counter and logger to which circuit breakers report their state changes.</summary>
sealed record BreakerReport(Counter<long> Openings, ILogger Log);
