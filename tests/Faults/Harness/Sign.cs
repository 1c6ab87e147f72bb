using System.Diagnostics;

namespace Pipeline.Faults.Harness;

/// <summary>One place where a fault must be visible: exactly this field or metric of this host.</summary>
/// <param name="Host"><c>ingest</c> or <c>processors</c>.</param>
/// <param name="Text">As the documentation names it.</param>
/// <param name="Shows">Compares the look before the fault with one after it.</param>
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

    /// <summary>A gauge that is no higher than this.</summary>
    public static Sign Falls(string host, string metric, string label, double to) =>
        new(host, $"{metric}{{{label}}} = {to}", (_, now) => now.Has(metric, label) && now.Metric(metric, label) <= to);

    /// <summary>Records wait because their store does not take them.</summary>
    public static Sign Queued(int records) =>
        new(Processors, "/health roads.events-postgres[].queued", (_, now) =>
            now.Sum(EventsPostgres, "queued") >= records
        );

    /// <summary>The oldest of them waits unusually long.</summary>
    public static Sign Old =>
        new(Processors, "pipeline_process_oldest_seconds > 1", (_, now) =>
            now.Metric("pipeline_process_oldest_seconds", $"road=\"{EventsPostgres}\"") > 1
        );

    /// <summary>A partition failed, even if it goes on by now.</summary>
    public static Sign Failures(string consumer = EventsPostgres) =>
        new(Processors, $"/health roads.{consumer}[].failures.count", (before, now) =>
            now.Answers && now.Failures(consumer) > before.Failures(consumer)
        );

    /// <summary>
    /// The consumer waits for its group, or has been given other partitions since: where a rebalance begins, however
    /// long it takes. A dead member holds it until its session ends.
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

    /// <summary>A receiver from RabbitMQ, or the outbox, failed and is begun anew.</summary>
    public static Sign[] WorkRestarted =>
        [
            Grows(Processors, "pipeline_failures_work_restarts_total"),
            new(Processors, "/health failures.*.restarts", (before, now) =>
                now.Answers && now.WorkRestarts > before.WorkRestarts
            ),
        ];

    /// <summary>What Ingest's producer reported: a lost broker, a fatal error.</summary>
    public static Sign KafkaClientError =>
        new(Ingest, "/health kafka_client.last_error", (before, now) =>
            now.Field("kafka_client.last_error_at") is { } at && at != before.Field("kafka_client.last_error_at")
        );

    public static Sign DeadLetters(string consumer) => Counted(consumer, "dead_letters");

    /// <summary>One of the counts that a partition keeps of what is out of the ordinary.</summary>
    public static Sign Counted(string consumer, string name) =>
        new(Processors, $"/health roads.{consumer}[].counts.{name}", (before, now) =>
            now.Answers && now.Count(consumer, name) > before.Count(consumer, name)
        );

    /// <summary>The process is gone: nobody answers at its address, which a scrape shows as <c>up = 0</c>.</summary>
    public static Sign Silent(string host) =>
        new(host, "/health and /metrics do not answer (up = 0)", (_, now) => !now.Answers)
        {
            ProbeTimeout = TimeSpan.FromSeconds(2),
        };

    /// <summary>A dependency does not answer this host.</summary>
    public static Sign[] Down(string host, string dependency) =>
        [
            Health(host, $"dependencies.{dependency}.healthy", "false"),
            Falls(host, "pipeline_dependency_up", $"dependency=\"{dependency}\"", 0),
        ];

    /// <summary>Batches fail for it, and the partitions wait.</summary>
    public static Sign[] Fails(string dependency, string consumer = EventsPostgres) =>
        [
            Grows(Processors, "pipeline_process_failures_total", $"kind=\"{dependency}\""),
            Partition("waiting", consumer),
        ];
}

/// <summary>Watches for the signs of one fault and notes when each was first seen.</summary>
sealed class SignWatch(FaultRun run, IReadOnlyList<Sign> signs) : IDisposable
{
    /// <summary>Usual are 5 s at most; the report has the time.</summary>
    static readonly TimeSpan GiveUpAfter = TimeSpan.FromSeconds(30);

    readonly PeriodicTimer _timer = new(TimeSpan.FromMilliseconds(250));
    readonly Dictionary<string, HostView> _before = [];
    readonly Dictionary<Sign, TimeSpan> _seen = [];
    Task _watching = Task.CompletedTask;

    public async Task BeginAsync()
    {
        // Without a baseline, every counter above zero would seem to have grown.
        foreach (var host in signs.Select(s => s.Host).Distinct())
            _before[host] = await Until.DoneAsync(
                $"{host} responds before the fault",
                () => HostView.LookAsync(run.HostOf(host)),
                view => view.Answers
            );
        _watching = Task.Run(WatchAsync);
    }

    /// <summary>Waits until every sign was seen, or far too long.</summary>
    public Task EndedAsync() => _watching;

    /// <summary>When each sign was first seen after the fault struck; null for never.</summary>
    public IEnumerable<(Sign Sign, TimeSpan? After)> Seen =>
        signs.Select(s => (s, _seen.TryGetValue(s, out var after) ? after : (TimeSpan?)null));

    public void Dispose() => _timer.Dispose();

    async Task WatchAsync()
    {
        while (_seen.Count < signs.Count && await _timer.WaitForNextTickAsync())
        {
            if (run.StruckAt == 0)
                continue;
            if (Stopwatch.GetElapsedTime(run.StruckAt) > GiveUpAfter)
                return;
            foreach (var pending in signs.Where(s => !_seen.ContainsKey(s)).ToLookup(s => s.Host))
            {
                var now = await HostView.LookAsync(run.HostOf(pending.Key), pending.Min(s => s.ProbeTimeout));
                foreach (var sign in pending.Where(s => s.Shows(_before[s.Host], now)))
                    _seen[sign] = Stopwatch.GetElapsedTime(run.StruckAt);
            }
        }
    }
}
