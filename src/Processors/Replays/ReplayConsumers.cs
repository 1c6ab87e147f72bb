using Pipeline.Hosting.Workers;
using Pipeline.Operations.Replays;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Events;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.Replays;

/// <summary>
/// Runs a consumer for each running replay, and polls for changes every second. A fatal error in such a consumer
/// becomes the replay's error and doesn't stop the process. The consumer is restarted later.
/// </summary>
sealed class ReplayConsumers(
    IServiceProvider services,
    ReplayStore replays,
    SchemaReady schema,
    FatalErrorHandler fatalErrors,
    WorkPoller poller,
    TimeProvider clock,
    ILogger<ReplayConsumers> log
) : PeriodicWorker(clock, log), IUpkeep
{
    static readonly TimeSpan DelayAfterFailure = TimeSpan.FromMinutes(1),
        DelayAfterPromotion = TimeSpan.FromSeconds(2);

    readonly Dictionary<string, RunningReplay> _running = [];
    readonly Dictionary<string, long> _failedAt = [];

    sealed class RunningReplay(ConsumerHost host, ReplayProcessor processor)
    {
        public ConsumerHost Host => host;
        public ReplayProcessor Processor => processor;
        public Exception? Failure { get; set; }
    }

    protected override TimeSpan Interval => TimeSpan.FromSeconds(1);

    // Running consumers are unaffected, because they handle PostgreSQL and Kafka outages themselves.
    protected override string FailureMessage =>
        "Checking for replays failed. New replays won't start until it succeeds.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override Task FinishAsync() => Task.WhenAll(_running.Values.Select(r => StopAsync(r)));

    protected override Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        _running.Count > 0 ? Task.CompletedTask : poller.WaitAsync(WorkPoller.AnyRunningReplay, cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var activeReplays = (await replays.RunningAsync(cancellationToken)).ToDictionary(r => r.Revision);
        foreach (var (revision, running) in _running.ToList())
        {
            if (running.Failure is { } failure)
            {
                Logger.ReplayFailed(running.Processor.Replay.Name, failure);
                await replays.SetErrorAsync(revision, failure.Message, cancellationToken);
                _failedAt[revision] = Clock.GetTimestamp();
            }
            if (running.Failure is null && activeReplays.ContainsKey(revision))
                continue;
            _running.Remove(revision);
            await StopAsync(running);
        }
        foreach (var replay in activeReplays.Values.Where(r => !_running.ContainsKey(r.Revision) && !IsStartDelayed(r)))
        {
            // Clear the error before starting, because a partition may report a new error immediately.
            await replays.SetErrorAsync(replay.Revision, null, cancellationToken);
            _running.Add(replay.Revision, await StartAsync(replay, cancellationToken));
        }
        foreach (var running in _running.Values)
            await running.Processor.UpdateRateShareAsync(running.Host.Workers.Count());
    }

    /// <summary>
    /// Returns whether the replay must wait after a recent failure or promotion. The delay after a promotion lets the
    /// live consumers switch to the new revision first.
    /// </summary>
    bool IsStartDelayed(Replay replay) =>
        _failedAt.TryGetValue(replay.Revision, out var failedAt) && Clock.GetElapsedTime(failedAt) < DelayAfterFailure
        || replay.ReplacedAt is { } replacedAt && (Clock.GetUtcNow() - replacedAt).Duration() < DelayAfterPromotion;

    async Task<RunningReplay> StartAsync(Replay replay, CancellationToken cancellationToken)
    {
        RunningReplay? running = null;
        Action<Exception> onFatalError = e =>
        {
            if (e is OutOfMemoryException)
                fatalErrors.CreateHandler("replay")(e);
            running!.Failure ??= e;
        };
        var store = EventServices.CreateStoreFactory(services, replay.Revision);
        var processor = ActivatorUtilities.CreateInstance<ReplayProcessor>(services, replay, store, onFatalError);
        running = new RunningReplay(ActivatorUtilities.CreateInstance<ConsumerHost>(services, processor), processor);
        await running.Host.StartAsync(cancellationToken);
        Logger.Replaying(replay.Name, replay.Revision);
        return running;
    }

    static async Task StopAsync(RunningReplay running)
    {
        running.Processor.StopThrottling();
        await running.Host.StopAsync(CancellationToken.None);
        running.Host.Dispose();
    }
}
