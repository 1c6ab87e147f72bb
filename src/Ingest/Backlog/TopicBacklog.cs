using System.Diagnostics.Metrics;

namespace Pipeline.Ingest.Backlog;

/// <summary>
/// The latest measurements of the events topic's retention and backlog (the events that are not in PostgreSQL yet).
/// Ingest uses these values for back-pressure. Only <see cref="BacklogMonitor"/> takes measurements.
/// </summary>
sealed class TopicBacklog
{
    readonly TaskCompletionSource _firstProbe = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TimeProvider _clock;
    volatile TopicCapacity? _capacity;
    long _acceptedTotal;

    public TopicBacklog(IMeterFactory meters, TimeProvider clock)
    {
        _clock = clock;
        var meter = meters.Create(IngestMetrics.MeterName);
        meter.CreateObservableGauge(
            "pipeline_ingest_backlog_bytes",
            () => Measure(c => c.BacklogBytes),
            "By",
            "Bytes not stored in PostgreSQL yet, in the partition with the largest backlog. Reported only for a topic with a size limit."
        );
        meter.CreateObservableGauge(
            "pipeline_ingest_backlog_limit_bytes",
            () => Measure(c => c.RetentionBytes),
            "By",
            "The minimum number of bytes that each partition retains."
        );
        meter.CreateObservableGauge(
            "pipeline_ingest_backlog_closed_partitions",
            () => Measure(c => c.ClosedPartitions),
            description: "Partitions for which Ingest rejects events until events-postgres catches up."
        );
        meter.CreateObservableGauge(
            "pipeline_ingest_unstored_events",
            () => Unstored is { } u ? [new(u.Events)] : Array.Empty<Measurement<long>>(),
            description: "Events in the topic that events-postgres has not stored yet. Reported even while no processor is running."
        );
        meter.CreateObservableGauge(
            "pipeline_ingest_oldest_unstored_seconds",
            // Report no value while the backlog is unknown, because an alert checks for the absent metric.
            () =>
                Unstored is { } u
                    ? [new(u.Oldest is { } oldest ? Math.Max(0, (clock.GetUtcNow() - oldest).TotalSeconds) : 0)]
                    : Array.Empty<Measurement<double>>(),
            "s",
            "Age of the oldest event in the topic that events-postgres has not stored yet; 0 if all of them arrived in the last few seconds."
        );
    }

    /// <summary>Kafka's id of the topic, as last seen. Null until a broker has responded.</summary>
    public string? TopicId { get; set; }

    public UnstoredSummary? Unstored { get; set; }

    public IReadOnlyList<OpenTransaction> OpenTransactions { get; set; } = [];

    /// <summary>Records appended per second, over about 10 seconds. Null until it is measured.</summary>
    public double? RecordsPerSecond { get; set; }

    /// <summary>The part of <see cref="RecordsPerSecond"/> that this Ingest accepted.</summary>
    public double? AcceptedPerSecond { get; set; }

    public long AcceptedTotal => Interlocked.Read(ref _acceptedTotal);

    /// <summary>The last known offsets of each partition. Null until a broker has responded.</summary>
    public SeenLogs? Offsets { get; set; }

    /// <summary>The topic's retention settings. Null until a broker has responded.</summary>
    public RetentionLimits? Retention { get; set; }

    /// <summary>Each partition's free space, which producers reserve. Null if the topic has no size limit.</summary>
    public TopicCapacity? Capacity
    {
        get => _capacity;
        set => _capacity = value;
    }

    /// <summary>
    /// The time by which events-postgres must resume so that no event expires. Null if there is no backlog or the topic
    /// has no time limit.
    /// </summary>
    public DateTimeOffset? StoreDeadline { get; set; }

    /// <summary>
    /// Warns from when the oldest unstored event has used half of the topic's retention time. Null before that.
    /// </summary>
    public string? ExpiryWarning
    {
        get
        {
            if ((Retention?.TimeMs, Offsets) is not ({ } retentionMs, { } offsets))
                return null;
            var fix = $"Get the processors to store them, or run pipeline process --manage-topic {offsets.Topic}";
            if (offsets.Partitions.Any(p => p.Stored < p.Start))
                return $"events have expired before they were stored, and later ones will. {fix}";
            return Unstored?.Oldest is { } oldest && (_clock.GetUtcNow() - oldest).TotalMilliseconds > retentionMs / 2.0
                ? $"events that aren't stored will expire from {oldest.AddMilliseconds(retentionMs):u} on. {fix}"
                : null;
        }
    }

    /// <summary>The summary that <c>/health</c> shows. Null until the retention settings have been read.</summary>
    public BacklogState? State =>
        Retention is not { } retention
            ? null
            : new(
                _capacity?.RetentionBytes,
                _capacity?.BacklogBytes,
                _capacity?.ClosedPartitions ?? 0,
                StoreDeadline,
                retention.InMemory ? "in memory, until the embedded broker exits" : "on the broker's disks",
                retention.Warning ?? ExpiryWarning,
                OpenTransactions
            );

    /// <summary>Whether the first probe has finished, successfully or not.</summary>
    public bool HasBeenProbed => _firstProbe.Task.IsCompleted;

    public void AddAccepted(int events) => Interlocked.Add(ref _acceptedTotal, events);

    public void MarkProbed() => _firstProbe.TrySetResult();

    /// <summary>Waits for the first probe after startup. Until then, <see cref="Capacity"/> is unknown.</summary>
    /// <returns>False if the wait timed out.</returns>
    public ValueTask<bool> WaitForFirstProbeAsync(TimeSpan timeout) =>
        _firstProbe.Task.IsCompleted ? new(true) : WaitAsync(timeout);

    async ValueTask<bool> WaitAsync(TimeSpan timeout)
    {
        await _firstProbe.Task.WaitAsync(timeout, _clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _firstProbe.Task.IsCompleted;
    }

    IEnumerable<Measurement<long>> Measure(Func<TopicCapacity, long> value) =>
        _capacity is { } capacity ? [new Measurement<long>(value(capacity))] : [];
}

/// <summary>The offsets and the lag of each partition of a topic.</summary>
/// <param name="At">The time of the measurement.</param>
sealed record SeenLogs(string Topic, DateTimeOffset At, IReadOnlyList<SeenLog> Partitions);

/// <summary>The offsets and the lag of one partition.</summary>
/// <param name="Start">The first offset that Kafka still holds.</param>
/// <param name="Stored">The first offset that events-postgres has not stored, or null if it hasn't started.</param>
/// <param name="End">One past the last offset.</param>
/// <param name="Lag">The number of offsets that are not stored yet.</param>
sealed record SeenLog(int Partition, long Start, long? Stored, long End, long Lag)
{
    public static List<SeenLog> Of(Dictionary<int, OffsetRange> ranges, IReadOnlyDictionary<int, long> stored) =>
        [
            .. from range in ranges
            orderby range.Key
            let next = stored.TryGetValue(range.Key, out var offset) ? offset : (long?)null
            let lag = Math.Max(0, range.Value.End - (next ?? range.Value.Start))
            select new SeenLog(range.Key, range.Value.Start, next, range.Value.End, lag),
        ];
}

/// <param name="Oldest">The time of the oldest unstored event. Null if all arrived since the last measurement.</param>
sealed record UnstoredSummary(long Events, DateTimeOffset? Oldest);

/// <param name="KeptBytes">The retention size of a partition, or null without a size limit.</param>
/// <param name="UnreadBytes">The largest backlog of any partition, or null without a size limit.</param>
/// <param name="ClosedPartitions">The number of partitions that reject events until their backlog shrinks.</param>
/// <param name="StoreBy">The time by which events-postgres must resume so that no event expires.</param>
/// <param name="Kept">Describes whether the broker keeps events in memory or on disk.</param>
/// <param name="Warning">The reason why accepted events may be lost despite back-pressure, or null.</param>
sealed record BacklogState(
    long? KeptBytes,
    long? UnreadBytes,
    int ClosedPartitions,
    DateTimeOffset? StoreBy,
    string Kept,
    string? Warning,
    IReadOnlyList<OpenTransaction> OpenTransactions
);

/// <summary>A transaction that has been open for at least ten seconds. Consumers can't read past its first record.</summary>
sealed record OpenTransaction(int Partition, long Offset);
