using System.Diagnostics;

namespace Pipeline.Faults.Harness;

/// <summary>A health field or metric of one host in which a fault must be visible.</summary>
/// <param name="Host"><c>ingest</c> or <c>processors</c>.</param>
/// <param name="Text">The signal's description in the report.</param>
/// <param name="Shows">Compares a snapshot from before the fault with a later one.</param>
sealed record Sign(string Host, string Text, Func<HostView, HostView, bool> Shows)
{
    public const string Processors = "processors",
        Ingest = "ingest",
        EventsPostgres = "events-postgres",
        EventsInflux = "events-influx";

    /// <summary>A shorter timeout, for a sign that expects no response.</summary>
    public TimeSpan? ProbeTimeout { get; init; }

    public static Sign Grows(string host, string metric, string label = "") =>
        new(host, label.Length == 0 ? metric : $"{metric}{{{label}}}", (before, now) =>
            now.Answers && now.Metric(metric, label) > before.Metric(metric, label)
        );

    public static Sign Health(string host, string path, string value) =>
        new(host, $"/health {path} = {value}", (_, now) => now.Field(path) == value);

    public static Sign Partition(string state, string consumer = EventsPostgres) =>
        new(Processors, $"/health roads.{consumer}[].state = {state}", (_, now) =>
            now.States(consumer).Contains(state)
        );

    /// <summary>A gauge is at or below this value.</summary>
    public static Sign Falls(string host, string metric, string label, double to) =>
        new(host, $"{metric}{{{label}}} = {to}", (_, now) => now.Has(metric, label) && now.Metric(metric, label) <= to);

    /// <summary>Records are queued because the store doesn't accept them.</summary>
    public static Sign Queued(int records) =>
        new(Processors, "/health roads.events-postgres[].queued", (_, now) =>
            now.Sum(EventsPostgres, "queued") >= records
        );

    /// <summary>The oldest queued record has waited unusually long.</summary>
    public static Sign Old =>
        new(Processors, "pipeline_process_oldest_seconds > 1", (_, now) =>
            now.Metric("pipeline_process_oldest_seconds", $"road=\"{EventsPostgres}\"") > 1
        );

    /// <summary>A partition has failed, even if it has recovered since.</summary>
    public static Sign Failures(string consumer = EventsPostgres) =>
        new(Processors, $"/health roads.{consumer}[].failures.count", (before, now) =>
            now.Answers && now.Failures(consumer) > before.Failures(consumer)
        );

    /// <summary>
    /// The consumer is joining its group, or has been reassigned since the baseline. This shows the start of a
    /// rebalance, however long it takes. A dead member delays the rebalance until its session expires.
    /// </summary>
    public static Sign[] Rebalancing(string consumer = EventsPostgres) =>
        [
            new(
                Processors,
                $"pipeline_process_group_joining{{road=\"{consumer}\"}}, _rebalances_total",
                (before, now) =>
                    now.Metric("pipeline_process_group_joining", $"road=\"{consumer}\"") > 0
                    || (
                        now.Answers
                        && now.Metric("pipeline_process_rebalances_total", $"road=\"{consumer}\"")
                            > before.Metric("pipeline_process_rebalances_total", $"road=\"{consumer}\"")
                    )
            ),
            new(Processors, $"/health groups.{consumer}.join_state, .rebalances", (before, now) =>
                now.Answers
                && now.Field($"groups.{consumer}.join_state") is { } state
                && (
                    state != "\"steady\""
                    || now.Field($"groups.{consumer}.rebalances") != before.Field($"groups.{consumer}.rebalances")
                )
            ),
        ];

    /// <summary>A RabbitMQ receiver or the outbox failed and was restarted.</summary>
    public static Sign[] WorkRestarted =>
        [
            Grows(Processors, "pipeline_failures_work_restarts_total"),
            new(Processors, "/health failures.*.restarts", (before, now) =>
                now.Answers && now.WorkRestarts > before.WorkRestarts
            ),
        ];

    /// <summary>Ingest's producer reported an error, such as a lost broker or a fatal error.</summary>
    public static Sign KafkaClientError =>
        new(Ingest, "/health kafka_client.last_error", (before, now) =>
            now.Field("kafka_client.last_error_at") is { } at && at != before.Field("kafka_client.last_error_at")
        );

    public static Sign DeadLetters(string consumer) => Counted(consumer, "dead_letters");

    /// <summary>One of a partition's counters for unusual outcomes has increased.</summary>
    public static Sign Counted(string consumer, string name) =>
        new(Processors, $"/health roads.{consumer}[].counts.{name}", (before, now) =>
            now.Answers && now.Count(consumer, name) > before.Count(consumer, name)
        );

    /// <summary>The process doesn't respond at its address, which Prometheus shows as <c>up = 0</c>.</summary>
    public static Sign Silent(string host) =>
        new(host, "/health and /metrics don't respond (up = 0)", (_, now) => !now.Answers)
        {
            ProbeTimeout = TimeSpan.FromSeconds(2),
        };

    /// <summary>The host can't reach a dependency.</summary>
    public static Sign[] Down(string host, string dependency) =>
        [
            Health(host, $"dependencies.{dependency}.healthy", "false"),
            Falls(host, "pipeline_dependency_up", $"dependency=\"{dependency}\"", 0),
        ];

    /// <summary>Batches fail because of the dependency, and the partitions wait.</summary>
    public static Sign[] Fails(string dependency, string consumer = EventsPostgres) =>
        [
            Grows(Processors, "pipeline_process_failures_total", $"kind=\"{dependency}\""),
            Partition("waiting", consumer),
        ];
}

/// <summary>Polls for the signals of one fault, and records when each was first seen.</summary>
sealed class SignWatch(FaultRun run, IReadOnlyList<Sign> signals) : IDisposable
{
    /// <summary>Signals usually appear within 5 s. The report shows the actual time.</summary>
    static readonly TimeSpan GiveUpAfter = TimeSpan.FromSeconds(30);

    readonly PeriodicTimer _timer = new(TimeSpan.FromMilliseconds(250));
    readonly Dictionary<string, HostView> _before = [];
    readonly Dictionary<Sign, TimeSpan> _seen = [];
    Task _watching = Task.CompletedTask;

    public async Task BeginAsync()
    {
        // Without a baseline, every counter above zero would seem to have grown.
        foreach (var host in signals.Select(s => s.Host).Distinct())
            _before[host] = await Until.DoneAsync(
                $"{host} responds before the fault",
                () => HostView.LookAsync(run.HostOf(host)),
                view => view.Answers
            );
        _watching = Task.Run(WatchAsync);
    }

    /// <summary>Waits until every signal has been seen, or until the timeout.</summary>
    public Task EndedAsync() => _watching;

    /// <summary>
    /// The time from the start of the fault until each signal was first seen, or null if it never was.
    /// </summary>
    public IEnumerable<(Sign Sign, TimeSpan? After)> Seen =>
        signals.Select(s => (s, _seen.TryGetValue(s, out var after) ? after : (TimeSpan?)null));

    public void Dispose() => _timer.Dispose();

    async Task WatchAsync()
    {
        while (_seen.Count < signals.Count && await _timer.WaitForNextTickAsync())
        {
            if (run.StruckAt == 0)
                continue;
            if (Stopwatch.GetElapsedTime(run.StruckAt) > GiveUpAfter)
                return;
            foreach (var pending in signals.Where(s => !_seen.ContainsKey(s)).ToLookup(s => s.Host))
            {
                var now = await HostView.LookAsync(run.HostOf(pending.Key), pending.Min(s => s.ProbeTimeout));
                foreach (var signal in pending.Where(s => s.Shows(_before[s.Host], now)))
                    _seen[signal] = Stopwatch.GetElapsedTime(run.StruckAt);
            }
        }
    }
}
