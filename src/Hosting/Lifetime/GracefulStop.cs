using Pipeline.Hosting.Workers;

namespace Pipeline.Hosting.Lifetime;

/// <summary>The time limits for the phases of a graceful shutdown.</summary>
/// <param name="Delay">
/// How long the host keeps working while its readiness check fails, so that load balancers notice before any request is
/// rejected.
/// </param>
/// <param name="Budget">How long work in progress may take to finish after the delay. New work is rejected.</param>
sealed record StopTimes(TimeSpan Delay, TimeSpan Budget)
{
    /// <summary>The time allowed for leaving the consumer group and closing sessions after the work ends.</summary>
    public static readonly TimeSpan Closing = TimeSpan.FromSeconds(5);

    /// <summary>The time limit for disposing services, a phase in which only a client library can hang.</summary>
    static readonly TimeSpan DisposeTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The shutdown timeout of the .NET host.</summary>
    public TimeSpan Host => Delay + Budget + Closing;

    /// <summary>The total time limit. After it, the process exits even if a service hangs.</summary>
    public TimeSpan Most => Host + DisposeTimeout;
}

/// <summary>
/// Shuts a host down in three phases. First, the readiness check fails. After the delay, new work is rejected while
/// work in progress finishes. When the time budget runs out, the remaining work is abandoned. No data is lost, because
/// that work was neither committed nor acknowledged.
/// </summary>
sealed class GracefulStop(
    StopTimes times,
    IHostApplicationLifetime lifetime,
    TimeProvider clock,
    IServiceProvider services
) : IHostedLifecycleService, IDisposable
{
    readonly CancellationTokenSource _rejectNewWork = new(),
        _abandonWork = new();
    ITimer? _budgetTimer;

    /// <summary>
    /// Canceled after the delay, when the host stops accepting work. All consumers use this token to stop concurrently.
    /// If they stopped in sequence, each could take the full time budget.
    /// </summary>
    public CancellationToken Refusing => _rejectNewWork.Token;

    /// <summary>Canceled when the time budget runs out and work in progress must be abandoned.</summary>
    public CancellationToken Abandoning => _abandonWork.Token;

    public StopTokens Tokens => new(Refusing, Abandoning);

    /// <summary>Whether a crashed background service caused the shutdown.</summary>
    internal bool HasServiceCrashed { get; private set; }

    /// <summary>Waits for the host to stop. It then rethrows a service's exception, which it has already logged.</summary>
    internal async Task IgnoreServiceCrashAsync(Task stop)
    {
        try
        {
            await stop;
        }
        catch (Exception) when (HasServiceCrashed) { }
    }

    /// <summary>Runs before the host stops the web server or any other service.</summary>
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        // Trigger ApplicationStopping so that the readiness check fails. A direct call to StopAsync hasn't triggered it
        // yet.
        lifetime.StopApplication();
        await Task.Delay(times.Delay, clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _budgetTimer = clock.CreateTimer(_ => _abandonWork.Cancel(), null, times.Budget, Timeout.InfiniteTimeSpan);
        await _rejectNewWork.CancelAsync();
        // Don't await these calls: the host later calls StopAsync again and awaits it. Task.Run prevents a blocking
        // service from delaying the others.
        foreach (var worker in services.GetServices<IHostedService>().OfType<IUpkeep>())
            _ = Task.Run(() => worker.StopAsync(cancellationToken), CancellationToken.None);
    }

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        // The callback runs before the shutdown cancels any service. A service that is already canceled has therefore
        // crashed, unless startup itself was canceled.
        lifetime.ApplicationStopping.Register(() =>
            HasServiceCrashed =
                !cancellationToken.IsCancellationRequested
                && services
                    .GetServices<IHostedService>()
                    .Any(s => s is BackgroundService { ExecuteTask: { IsFaulted: true } or { IsCanceled: true } })
        );
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
        _budgetTimer?.Dispose();
        _rejectNewWork.Dispose();
        _abandonWork.Dispose();
    }
}

/// <param name="Refusing">Canceled when no new work may start.</param>
/// <param name="Abandoning">Canceled when work in progress must be abandoned.</param>
sealed record StopTokens(CancellationToken Refusing, CancellationToken Abandoning);
