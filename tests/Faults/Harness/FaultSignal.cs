using System.Diagnostics;

namespace Pipeline.Faults.Harness;

/// <summary>A health field or metric of one host in which a fault must be visible.</summary>
/// <param name="Host"><c>ingest</c> or <c>processors</c>.</param>
/// <param name="Text">The signal's description in the report.</param>
/// <param name="IsVisible">Compares a snapshot from before the fault with a later one.</param>
sealed record FaultSignal(string Host, string Text, Func<HostSnapshot, HostSnapshot, bool> IsVisible)
{
    public const string Processors = "processors",
        Ingest = "ingest",
        EventsPostgres = "events-postgres",
        EventsInflux = "events-influx";

    /// <summary>A shorter timeout, for a sign that expects no response.</summary>
    public TimeSpan? ProbeTimeout { get; init; }

    public static FaultSignal Increases(string host, string metric, string label = "") =>
        new(host, label.Length == 0 ? metric : $"{metric}{{{label}}}", (before, now) =>
            now.Responds && now.Metric(metric, label) > before.Metric(metric, label)
        );

    public static FaultSignal Health(string host, string path, string value) =>
        new(host, $"/health {path} = {value}", (_, now) => now.Field(path) == value);

    public static FaultSignal Partition(string state, string consumer = EventsPostgres) =>
        new(Processors, $"/health roads.{consumer}[].state = {state}", (_, now) =>
            now.States(consumer).Contains(state)
        );

    /// <summary>A gauge is at or below this value.</summary>
    public static FaultSignal AtMost(string host, string metric, string label, double to) =>
        new(host, $"{metric}{{{label}}} = {to}", (_, now) => now.Has(metric, label) && now.Metric(metric, label) <= to);

    /// <summary>Records are queued because the store doesn't accept them.</summary>
    public static FaultSignal Queued(int records) =>
        new(Processors, "/health roads.events-postgres[].queued", (_, now) =>
            now.Sum(EventsPostgres, "queued") >= records
        );

    /// <summary>The oldest queued record has waited unusually long.</summary>
    public static FaultSignal OldBacklog =>
        new(Processors, "pipeline_process_oldest_seconds > 1", (_, now) =>
            now.Metric("pipeline_process_oldest_seconds", $"road=\"{EventsPostgres}\"") > 1
        );

    /// <summary>A partition has failed, even if it has recovered since.</summary>
    public static FaultSignal Failures(string consumer = EventsPostgres) =>
        new(Processors, $"/health roads.{consumer}[].failures.count", (before, now) =>
            now.Responds && now.Failures(consumer) > before.Failures(consumer)
        );

    /// <summary>
    /// The consumer is joining its group, or has been reassigned since the baseline. This shows the start of a
    /// rebalance, however long it takes. A dead member delays the rebalance until its session expires.
    /// </summary>
    public static FaultSignal[] Rebalancing(string consumer = EventsPostgres) =>
        [
            new(
                Processors,
                $"pipeline_process_group_joining{{road=\"{consumer}\"}}, _rebalances_total",
                (before, now) =>
                    now.Metric("pipeline_process_group_joining", $"road=\"{consumer}\"") > 0
                    || (
                        now.Responds
                        && now.Metric("pipeline_process_rebalances_total", $"road=\"{consumer}\"")
                            > before.Metric("pipeline_process_rebalances_total", $"road=\"{consumer}\"")
                    )
            ),
            new(Processors, $"/health groups.{consumer}.join_state, .rebalances", (before, now) =>
                now.Responds
                && now.Field($"groups.{consumer}.join_state") is { } state
                && (
                    state != "\"steady\""
                    || now.Field($"groups.{consumer}.rebalances") != before.Field($"groups.{consumer}.rebalances")
                )
            ),
        ];

    /// <summary>A RabbitMQ receiver or the outbox failed and was restarted.</summary>
    public static FaultSignal[] WorkRestarted =>
        [
            Increases(Processors, "pipeline_failures_work_restarts_total"),
            new(Processors, "/health failures.*.restarts", (before, now) =>
                now.Responds && now.WorkRestarts > before.WorkRestarts
            ),
        ];

    /// <summary>Ingest's producer reported an error, such as a lost broker or a fatal error.</summary>
    public static FaultSignal KafkaClientError =>
        new(Ingest, "/health kafka_client.last_error", (before, now) =>
            now.Field("kafka_client.last_error_at") is { } at && at != before.Field("kafka_client.last_error_at")
        );

    public static FaultSignal DeadLetters(string consumer) => Counted(consumer, "dead_letters");

    /// <summary>One of a partition's counters for unusual outcomes has increased.</summary>
    public static FaultSignal Counted(string consumer, string name) =>
        new(Processors, $"/health roads.{consumer}[].counts.{name}", (before, now) =>
            now.Responds && now.Count(consumer, name) > before.Count(consumer, name)
        );

    /// <summary>The process doesn't respond at its address, which Prometheus shows as <c>up = 0</c>.</summary>
    public static FaultSignal Unresponsive(string host) =>
        new(host, "/health and /metrics don't respond (up = 0)", (_, now) => !now.Responds)
        {
            ProbeTimeout = TimeSpan.FromSeconds(2),
        };

    /// <summary>The host can't reach a dependency.</summary>
    public static FaultSignal[] Down(string host, string dependency) =>
        [
            Health(host, $"dependencies.{dependency}.healthy", "false"),
            AtMost(host, "pipeline_dependency_up", $"dependency=\"{dependency}\"", 0),
        ];

    /// <summary>Batches fail because of the dependency, and the partitions wait.</summary>
    public static FaultSignal[] Fails(string dependency, string consumer = EventsPostgres) =>
        [
            Increases(Processors, "pipeline_process_failures_total", $"kind=\"{dependency}\""),
            Partition("waiting", consumer),
        ];
}

/// <summary>Polls for the signals of one fault, and records when each was first seen.</summary>
sealed class SignalMonitor(FaultRun run, IReadOnlyList<FaultSignal> signals) : IDisposable
{
    /// <summary>Signals usually appear within 5 s. The report shows the actual time.</summary>
    static readonly TimeSpan GiveUpAfter = TimeSpan.FromSeconds(30);

    readonly PeriodicTimer _timer = new(TimeSpan.FromMilliseconds(250));
    readonly Dictionary<string, HostSnapshot> _before = [];
    readonly Dictionary<FaultSignal, TimeSpan> _seen = [];
    Task _watching = Task.CompletedTask;

    public async Task StartAsync()
    {
        // Without a baseline, every counter above zero would seem to have grown.
        foreach (var host in signals.Select(s => s.Host).Distinct())
            _before[host] = await Until.DoneAsync(
                $"{host} responds before the fault",
                () => HostSnapshot.ProbeAsync(run.HostOf(host)),
                view => view.Responds
            );
        _watching = Task.Run(WatchAsync);
    }

    /// <summary>Waits until every signal has been seen, or until the timeout.</summary>
    public Task WaitForAllAsync() => _watching;

    /// <summary>
    /// The time from the start of the fault until each signal was first seen, or null if it never was.
    /// </summary>
    public IEnumerable<(FaultSignal Sign, TimeSpan? After)> Seen =>
        signals.Select(s => (s, _seen.TryGetValue(s, out var after) ? after : (TimeSpan?)null));

    public void Dispose() => _timer.Dispose();

    async Task WatchAsync()
    {
        while (_seen.Count < signals.Count && await _timer.WaitForNextTickAsync())
        {
            if (run.FaultStartedAt == 0)
                continue;
            if (Stopwatch.GetElapsedTime(run.FaultStartedAt) > GiveUpAfter)
                return;
            foreach (var pending in signals.Where(s => !_seen.ContainsKey(s)).ToLookup(s => s.Host))
            {
                var now = await HostSnapshot.ProbeAsync(run.HostOf(pending.Key), pending.Min(s => s.ProbeTimeout));
                foreach (var signal in pending.Where(s => s.IsVisible(_before[s.Host], now)))
                    _seen[signal] = Stopwatch.GetElapsedTime(run.FaultStartedAt);
            }
        }
    }
}
