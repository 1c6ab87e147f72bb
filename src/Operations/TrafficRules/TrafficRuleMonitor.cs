using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.TrafficRules;

namespace Pipeline.Operations.TrafficRules;

/// <summary>
/// Polls the active traffic rules for this process's consumers. While PostgreSQL is unavailable, the last known rules
/// stay active until they expire.
/// </summary>
sealed class TrafficRuleMonitor(
    TrafficRuleReader reader,
    SchemaReady schema,
    WorkPoller poller,
    TimeProvider clock,
    ILogger<TrafficRuleMonitor> log
) : PeriodicWorker(clock, log), IUpkeep
{
    readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    volatile IReadOnlyList<(EventRule Rule, long ExpiresAt)> _events = [];
    volatile IReadOnlyList<(PauseRule Rule, long ExpiresAt)> _pauses = [];

    public IReadOnlyList<EventRule> Events => Unexpired(_events);

    protected override TimeSpan Interval => TimeSpan.FromSeconds(1);

    protected override string FailureMessage =>
        "Traffic rules could not be read from PostgreSQL. The last known rules stay active until they expire.";

    /// <summary>Completes after the first successful read. Consumers must not start before it.</summary>
    public Task WaitUntilLoadedAsync(CancellationToken cancellationToken) => _loaded.Task.WaitAsync(cancellationToken);

    public bool IsPaused(string consumer, string topic, int partition) =>
        _pauses.Count > 0 && Unexpired(_pauses).Any(p => p.Matches(consumer, topic, partition));

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        _events.Count + _pauses.Count > 0
            ? Task.CompletedTask
            : poller.WaitAsync(TrafficRuleReader.AnyActive, cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var now = Clock.GetTimestamp();
        var (events, pauses) = await reader.ReadAsync(cancellationToken);
        _events = [.. events.Select(r => (r.Rule, After(r.Remaining)))];
        _pauses = [.. pauses.Select(r => (r.Rule, After(r.Remaining)))];
        _loaded.TrySetResult();

        long After(TimeSpan remaining) => now + (long)(remaining.TotalSeconds * Clock.TimestampFrequency);
    }

    IReadOnlyList<T> Unexpired<T>(IReadOnlyList<(T Rule, long ExpiresAt)> rules) =>
        rules.Count == 0 ? [] : [.. rules.Where(r => r.ExpiresAt > Clock.GetTimestamp()).Select(r => r.Rule)];
}
