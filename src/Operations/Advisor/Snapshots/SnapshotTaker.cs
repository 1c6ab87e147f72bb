using System.Diagnostics.Metrics;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka;
using Pipeline.Hosting.Lifetime;

namespace Pipeline.Operations.Advisor.Snapshots;

/// <summary>What a snapshot needs from its host, apart from metrics.</summary>
/// <param name="Roles">Comma-separated, or <c>ingest</c>.</param>
sealed record SnapshotHost(string Version, string Roles, Func<IEnumerable<Reserve>> ReadReserves)
{
    /// <summary>Null for Ingest.</summary>
    public Tuning.ITunableSettings? Settings { get; init; }
}

/// <summary>Turns the host's metrics into snapshots. Each covers the time since the previous one.</summary>
sealed class SnapshotTaker(
    SnapshotHost host,
    TenantCounter tenants,
    AdvisorOptions options,
    IMeterFactory meters,
    TimeProvider clock,
    DependencyWatch? watch = null
) : IDisposable
{
    const string Up = "pipeline_dependency_up",
        RoundTrip = "pipeline_dependency_round_trip_seconds",
        Workers = "pipeline_process_workers",
        Batches = "pipeline_process_batch_records",
        Failures = "pipeline_process_failures",
        Busy = "pipeline_process_busy_seconds",
        Wait = "pipeline_process_wait_seconds",
        Partitions = "pipeline_process_partitions",
        Lag = "pipeline_process_lag_records",
        Stored = "pipeline_process_stored_seconds",
        Received = "pipeline_ingest_events",
        Responses = "pipeline_ingest_batch_seconds",
        RejectedBatches = "pipeline_ingest_refused_batches",
        Unstored = "pipeline_ingest_unstored_events",
        OldestUnstored = "pipeline_ingest_oldest_unstored_seconds",
        Analyses = "pipeline_analysis_executions",
        PythonWorkers = "pipeline_analysis_workers",
        PythonBusy = "pipeline_analysis_worker_busy_seconds",
        PythonWait = "pipeline_analysis_worker_wait_seconds";

    static readonly Dictionary<string, string[]> Labels = new()
    {
        [Up] = ["dependency"],
        [RoundTrip] = ["dependency"],
        [Workers] = ["road"],
        [Batches] = ["road"],
        [Failures] = ["road"],
        [Busy] = ["road", "partition"],
        [Wait] = ["road", "dependency"],
        [Partitions] = ["road", "state"],
        [Lag] = ["road", "partition"],
        [Stored] = [],
        [Received] = ["verdict"],
        [Responses] = [],
        [RejectedBatches] = ["code"],
        [Unstored] = [],
        [OldestUnstored] = [],
        [Analyses] = ["outcome"],
        [PythonWorkers] = [],
        [PythonBusy] = [],
        [PythonWait] = [],
    };

    readonly MetricSampler _sampler = new(meters, options.Snapshots ? Labels : []);
    readonly ResourceMeter _resources = new();
    readonly long _startedAt = clock.GetTimestamp();
    ILookup<string, Sample> _samples = Array.Empty<Sample>().ToLookup(_ => "");
    Snapshot? _before;

    public Snapshot Take()
    {
        var uptime = Math.Round(clock.GetElapsedTime(_startedAt).TotalSeconds, 3);
        _samples = _sampler.Take();
        return _before = new Snapshot(
            ProcessContext.Current.Name,
            host.Version,
            host.Roles,
            Math.Max(0.001, Math.Round(uptime - (_before?.UptimeS ?? 0), 3)),
            uptime,
            _resources.Take(),
            // The read replica is left out, because queries fall back to the primary.
            Of(Up)
                .Where(s => Dependencies.All.Contains(s.Label))
                .ToDictionary(s => s.Label, s => Of(RoundTrip, s.Label).Min(r => (double?)Round(r.Value * 1000))),
            [.. Of(Workers).Select(s => DescribeConsumer(s.Label, (int)s.Value))],
            [.. host.ReadReserves()],
            host.Settings is { } s
                ? new BatchSettings(s.BatchEventsMax, s.BatchLinger.TotalMilliseconds, s.ConcurrentBatchesMax)
                : null,
            Of(Stored).Select(h => new StoredEvents(h.Count, Round(h.Value), h.Over10, h.Over60)).FirstOrDefault(),
            host.Settings is null ? DescribeIngest() : null,
            Of(PythonWorkers).Any() ? DescribeEngine() : null,
            tenants.Take(),
            // Only the consumers of replays have batches but no gauge of workers.
            Of(Batches).Any(s => !Of(Workers, s.Label).Any()),
            watch
                ?.Dependencies.Select(d => d.State is { Healthy: false } state ? state.LastError : null)
                .FirstOrDefault(MissingTopic.MatchesMessage)
        );
    }

    ConsumerLoad DescribeConsumer(string name, int workers)
    {
        var top = Of(Lag, name).OrderByDescending(s => s.Value).FirstOrDefault();
        return new ConsumerLoad(
            name,
            (long)Sum(Batches, name),
            Of(Batches, name).Sum(s => s.Count),
            (long)Sum(Failures, name),
            workers,
            Sum(Busy, name),
            Round(Of(Busy, name).Max(s => (double?)s.Value) ?? 0),
            Of(Wait, name).Where(s => s.Value > 0).ToDictionary(s => s.SecondLabel, s => Round(s.Value)),
            Of(Partitions, name).Where(s => s.Value > 0).ToDictionary(s => s.SecondLabel, s => (int)s.Value),
            (long)Sum(Lag, name),
            _before?.Consumers.FirstOrDefault(c => c.Consumer == name)?.Lag ?? 0,
            top.Value > 0 ? top.SecondLabel : null,
            (long)top.Value,
            Of(Lag, name).Count(s => s.Value > 0 && s.Value >= top.Value / 10)
        );
    }

    IngestLoad DescribeIngest() =>
        new(
            (long)Sum(Received),
            (long)Sum(Received, "retry"),
            Of(Responses).Sum(s => s.Count),
            Sum(Responses),
            (long)Sum(RejectedBatches, "overloaded"),
            (long)Sum(RejectedBatches, "backlog_full"),
            (long)Sum(Unstored),
            Sum(OldestUnstored)
        );

    EngineLoad DescribeEngine() =>
        new(
            (long)Sum(Analyses),
            (long)Sum(Analyses, "overloaded"),
            (int)Sum(PythonWorkers),
            Sum(PythonBusy),
            Sum(PythonWait)
        );

    IEnumerable<Sample> Of(string metric, string? label = null) =>
        _samples[metric].Where(s => label is null || s.Label == label);

    double Sum(string metric, string? label = null) => Round(Of(metric, label).Sum(s => s.Value));

    static double Round(double value) => Math.Round(value, 3);

    public void Dispose() => _sampler.Dispose();
}
