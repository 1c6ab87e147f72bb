using Pipeline.Hosting;
using Pipeline.Hosting.Workers;
using Pipeline.Operations.Replays;
using Pipeline.Processors.Consuming;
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
    ProcessEnd end,
    TimeProvider clock,
    ILogger<ReplayConsumers> log
) : PeriodicWorker(clock, log), IUpkeep
{
    static readonly TimeSpan AfterFailure = TimeSpan.FromMinutes(1),
        AfterPromotion = TimeSpan.FromSeconds(2);

    readonly Dictionary<string, Running> _running = [];
    readonly Dictionary<string, long> _failedAt = [];

    sealed class Running(ConsumerHost host, ReplayProcessor processor)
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

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var wanted = (await replays.RunningAsync(cancellationToken)).ToDictionary(r => r.Revision);
        foreach (var (revision, running) in _running.ToList())
        {
            if (running.Failure is { } failure)
            {
                Logger.ReplayFailed(running.Processor.Replay.Name, failure);
                await replays.SetErrorAsync(revision, failure.Message, cancellationToken);
                _failedAt[revision] = Clock.GetTimestamp();
            }
            if (running.Failure is null && wanted.ContainsKey(revision))
                continue;
            _running.Remove(revision);
            await StopAsync(running);
        }
        foreach (var replay in wanted.Values.Where(r => !_running.ContainsKey(r.Revision) && !IsResting(r)))
        {
            // Clear the error before starting, because a partition may report a new error immediately.
            await replays.SetErrorAsync(replay.Revision, null, cancellationToken);
            _running.Add(replay.Revision, await StartAsync(replay, cancellationToken));
        }
        foreach (var running in _running.Values)
            await running.Processor.ShareAsync(running.Host.Workers.Count());
    }

    /// <summary>
    /// Returns whether the replay failed or was replaced too recently to start. After a promotion, the live consumers
    /// switch to the new revision first.
    /// </summary>
    bool IsResting(Replay replay) =>
        _failedAt.TryGetValue(replay.Revision, out var at) && Clock.GetElapsedTime(at) < AfterFailure
        || replay.ReplacedAt is { } replaced && (Clock.GetUtcNow() - replaced).Duration() < AfterPromotion;

    async Task<Running> StartAsync(Replay replay, CancellationToken cancellationToken)
    {
        Running? running = null;
        Action<Exception> failed = e =>
        {
            if (e is OutOfMemoryException)
                end.OnFailure("replay")(e);
            running!.Failure ??= e;
        };
        var store = EventServices.StoreOf(services, replay.Revision);
        var processor = ActivatorUtilities.CreateInstance<ReplayProcessor>(services, replay, store, failed);
        running = new Running(ActivatorUtilities.CreateInstance<ConsumerHost>(services, processor), processor);
        await running.Host.StartAsync(cancellationToken);
        Logger.Replaying(replay.Name, replay.Revision);
        return running;
    }

    static async Task StopAsync(Running running)
    {
        running.Processor.End();
        await running.Host.StopAsync(CancellationToken.None);
        running.Host.Dispose();
    }
}
