using System.Diagnostics.Metrics;
using Confluent.Kafka;
using Pipeline.Hosting.Health;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.DeadLetters;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Processors;

/// <summary>The processors' metrics for records, batches and points.</summary>
sealed class ProcessorMetrics
{
    public const string MeterName = "Pipeline.Processors";

    readonly Counter<long> _offsets,
        _deadLetters,
        _batches,
        _points,
        _skipped,
        _lostOffsets,
        _splitWrites,
        _rejectedPoints,
        _pointsWithoutCustomFields,
        _limitedPoints,
        _failures,
        _acquisitions,
        _clientErrors,
        _untrustedHeaders;
    readonly System.Collections.Concurrent.ConcurrentBag<ConsumerHost> _consumers = [];
    readonly Histogram<double> _delay,
        _storageLatency;
    readonly Histogram<long> _records;
    readonly Meter _meter;

    public ProcessorMetrics(IMeterFactory meters, TimeProvider clock)
    {
        var meter = _meter = meters.Create(MeterName);
        _offsets = meter.CreateCounter<long>(
            "pipeline_process_offsets",
            description: "Offsets consumed by events-postgres, by outcome: stored, duplicate, dead_lettered, dropped (by an erasure or a traffic rule) or absent (no record at the offset)."
        );
        _deadLetters = meter.CreateCounter<long>(
            "pipeline_process_dead_letters",
            description: "Records dead-lettered, by reason."
        );
        _batches = meter.CreateCounter<long>("pipeline_process_batches", description: "Transactions committed.");
        _points = meter.CreateCounter<long>(
            "pipeline_write_points",
            description: "Points that InfluxDB acknowledged, including rewrites."
        );
        _skipped = meter.CreateCounter<long>(
            "pipeline_write_skipped_events",
            description: "Events that events-influx skipped on purpose, by reason: a validation error (events-postgres dead-letters the event), erased, beyond_retention (older than the bucket's retention) or no_bucket (the tenant has no usable bucket)."
        );
        _lostOffsets = meter.CreateCounter<long>(
            "pipeline_write_lost_offsets",
            description: "Offsets that Kafka deleted before they were read, for consumers that commit their offsets to Kafka. A replay from PostgreSQL can restore the points of events-influx."
        );
        _splitWrites = meter.CreateCounter<long>(
            "pipeline_write_halved_batches",
            description: "Writes that were split in half because InfluxDB rejected them for an invalid line or for their size."
        );
        _rejectedPoints = meter.CreateCounter<long>(
            "pipeline_write_refused_points",
            description: "Points that InfluxDB rejected as invalid. Each becomes a dead letter."
        );
        _pointsWithoutCustomFields = meter.CreateCounter<long>(
            "pipeline_write_reduced_points",
            description: "Points written without their custom fields because InfluxDB reported a field type conflict."
        );
        _limitedPoints = meter.CreateCounter<long>(
            "pipeline_write_limited_points",
            description: "Points written without some custom fields because of the limit on InfluxDB fields."
        );
        _untrustedHeaders = meter.CreateCounter<long>(
            "pipeline_process_untrusted_headers",
            description: "Records whose ingest header was ignored, by consumer and topic. This happens when TrustHeaders is false for the topic."
        );
        _failures = meter.CreateCounter<long>(
            "pipeline_process_failures",
            description: "Batches and partition acquisitions that failed and are retried, by kind of failure."
        );
        _acquisitions = meter.CreateCounter<long>(
            "pipeline_process_acquisitions",
            description: "Partition acquisitions, including those after a failure or a rebalance."
        );
        _clientErrors = meter.CreateCounter<long>(
            "pipeline_process_client_errors",
            description: "Kafka client errors, by error code. The client recovers automatically."
        );
        _delay = CreateSecondsHistogram(
            "pipeline_process_delay_seconds",
            "Time from the broker timestamp of a batch's oldest event to the commit of the batch."
        );
        _storageLatency = CreateSecondsHistogram(
            "pipeline_process_stored_seconds",
            "Time from the receipt of each event to the commit of its row."
        );
        _records = meter.CreateHistogram<long>(
            "pipeline_process_batch_records",
            description: "Records per processed batch, by consumer.",
            advice: new InstrumentAdvice<long> { HistogramBucketBoundaries = [1, 10, 50, 100, 500, 1000, 2000, 5000] }
        );
        AddGauges(clock);
        ConsumerLoadMetrics.Add(meter, _consumers);
    }

    Histogram<double> CreateSecondsHistogram(string name, string description) =>
        _meter.CreateHistogram<double>(
            name,
            "s",
            description,
            advice: new InstrumentAdvice<double>
            {
                HistogramBucketBoundaries = [0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 30, 60, 300, 1800],
            }
        );

    void AddGauges(TimeProvider clock)
    {
        _meter.CreateObservableGauge(
            "pipeline_process_group_joining",
            () => _consumers.Select(c => new Measurement<int>(c.Group.IsJoining ? 1 : 0, Label("road", c.Name))),
            description: "1 while a consumer waits for its group to rebalance."
        );
        _meter.CreateObservableCounter(
            "pipeline_process_rebalances",
            () => _consumers.Select(c => new Measurement<long>(c.Group.Rebalances, Label("road", c.Name))),
            description: "How often a consumer was assigned partitions or had some revoked."
        );
        _meter.CreateObservableGauge(
            "pipeline_process_queued_records",
            () =>
                _consumers.Select(c => new Measurement<long>(
                    c.Workers.Sum(w => (long)w.Queue.Count),
                    Label("road", c.Name)
                )),
            description: "Records queued in memory for processing."
        );
        _meter.CreateObservableGauge(
            "pipeline_process_lag_records",
            () => _consumers.SelectMany(MeasureLag),
            description: "Consumer lag in records, by consumer and partition."
        );
        _meter.CreateObservableGauge(
            "pipeline_process_oldest_seconds",
            () => _consumers.Select(c => new Measurement<double>(GetOldestAgeSeconds(c, clock), Label("road", c.Name))),
            "s",
            "Age of the oldest record that is queued or being processed, based on its broker timestamp; 0 when there is none."
        );
    }

    /// <summary>
    /// Returns the lag of each assigned partition, including those that are waiting for a server. It is based on the
    /// last end offset that the client has seen.
    /// </summary>
    static IEnumerable<Measurement<long>> MeasureLag(ConsumerHost consumer)
    {
        var ends = consumer.Group.EndOffsets;
        return consumer
            .Workers.Where(w => w.HasOffset && ends.ContainsKey(w.Partition))
            .Select(w => new Measurement<long>(
                Math.Max(0, ends[w.Partition] - w.NextOffset),
                Label("road", consumer.Name),
                new("partition", $"{w.Partition.Topic}-{w.Partition.Partition.Value}")
            ));
    }

    public void RecordBatchSize(string consumer, int records)
    {
        if (records > 0)
            _records.Record(records, Label("road", consumer));
    }

    /// <summary>Publishes the dead-letter counters as 0, so <c>increase()</c> sees their first increment.</summary>
    public void InitializeCounters()
    {
        foreach (var reason in Enum.GetValues<FaultReason>())
            if (reason != FaultReason.None)
                _deadLetters.Add(0, Label("reason", new EventFault(reason).Code));
    }

    /// <summary>Publishes a consumer's counters as 0, so that <c>increase()</c> sees their first increment.</summary>
    public void InitializeCounters(string consumer)
    {
        var consumerLabel = Label("road", consumer);
        foreach (var kind in (string[])[.. Dependencies.All, "other", "fenced", "stopped", "invalid", "fatal"])
            _failures.Add(0, consumerLabel, Label("kind", kind));
        foreach (
            var code in (ErrorCode[])
                [ErrorCode.Local_Transport, ErrorCode.Local_AllBrokersDown, ErrorCode.Local_Resolve]
        )
            _clientErrors.Add(0, consumerLabel, Label("code", code.ToString()));
        if (consumer == Roles.EventsPostgres)
            foreach (var outcome in (string[])["stored", "duplicate", "dead_lettered", "dropped", "absent"])
                _offsets.Add(0, Label("outcome", outcome));
        if (consumer != Roles.EventsInflux)
            return;
        _rejectedPoints.Add(0, consumerLabel);
        _pointsWithoutCustomFields.Add(0, consumerLabel);
        _limitedPoints.Add(0, consumerLabel);
        _lostOffsets.Add(0, consumerLabel);
        var faults = Enum.GetValues<FaultReason>()
            .Where(r => r != FaultReason.None)
            .Select(r => new EventFault(r).Code);
        foreach (var reason in (string[])[.. faults, "erased", "beyond_retention", "no_bucket"])
            _skipped.Add(0, consumerLabel, Label("reason", reason));
    }

    public void RecordCommit(string consumer, BatchOutcome outcome, DateTimeOffset now, EventBatch batch)
    {
        _batches.Add(1, Label("road", consumer));
        CountOffsets("stored", outcome.Stored);
        CountOffsets("duplicate", outcome.Duplicates);
        CountOffsets("dead_lettered", outcome.DeadLettered);
        CountOffsets("dropped", outcome.Dropped);
        CountOffsets("absent", outcome.Absent);
        CountDeadLetters(batch.DeadLetters);
        if (batch.Conflicting.Count > 0)
            _deadLetters.Add(
                batch.Conflicting.Count,
                Label("reason", new EventFault(FaultReason.ConflictingDuplicate).Code)
            );
        if (batch.Events.Count > 0)
            _delay.Record(
                Math.Max(0, (now - DateTimeOffset.UnixEpoch).TotalSeconds - (batch.Events[0].LoggedAtUs / 1e6)),
                Label("road", consumer)
            );
        foreach (var row in batch.Events)
            _storageLatency.Record(
                Math.Max(0, (now - DateTimeOffset.UnixEpoch).TotalSeconds - (row.ReceivedAtUs / 1e6)),
                Label("road", consumer)
            );
    }

    public void CountDeadLetters(IEnumerable<DeadLetter> deadLetters)
    {
        foreach (var deadLetter in deadLetters.Where(l => !l.IsErased))
            _deadLetters.Add(1, Label("reason", deadLetter.Fault.Code));
    }

    public void CountUntrustedHeaders(string consumer, string topic, int records)
    {
        if (records > 0)
            _untrustedHeaders.Add(records, Label("road", consumer), Label("topic", topic));
    }

    /// <summary>Counts points that are older than the bucket's retention period.</summary>
    public void CountExpired(string consumer, int points)
    {
        if (points > 0)
            _skipped.Add(points, Label("road", consumer), Label("reason", "beyond_retention"));
    }

    public void CountWithoutBucket(string consumer, int points) =>
        _skipped.Add(points, Label("road", consumer), Label("reason", "no_bucket"));

    public void CountPoints(string consumer, int count) => _points.Add(count, Label("road", consumer));

    public void CountSkipped(string consumer, EventFault fault) =>
        _skipped.Add(1, Label("road", consumer), Label("reason", fault.Code));

    public void CountErased(string consumer) => _skipped.Add(1, Label("road", consumer), Label("reason", "erased"));

    public void CountLostOffsets(string consumer, long offsets) => _lostOffsets.Add(offsets, Label("road", consumer));

    public void CountSplitWrite(string consumer) => _splitWrites.Add(1, Label("road", consumer));

    public void CountWithoutCustomFields(string consumer, int points) =>
        _pointsWithoutCustomFields.Add(points, Label("road", consumer));

    public void CountLimitedPoints(string consumer, int points) => _limitedPoints.Add(points, Label("road", consumer));

    public void CountRejected(string consumer) => _rejectedPoints.Add(1, Label("road", consumer));

    /// <summary>Counts a failure by kind. A transient failure is labeled with its dependency.</summary>
    public void CountFailure(string consumer, Failure failure) =>
        _failures.Add(
            1,
            Label("road", consumer),
            Label(
                "kind",
                failure.Kind switch
                {
                    FailureKind.Transient => failure.Dependency ?? "other",
                    FailureKind.Fenced => "fenced",
                    FailureKind.Stopped => "stopped",
                    FailureKind.Invalid => "invalid",
                    _ => "fatal",
                }
            )
        );

    public void CountAcquisition(string consumer) => _acquisitions.Add(1, Label("road", consumer));

    public void CountClientError(string consumer, string code) =>
        _clientErrors.Add(1, Label("road", consumer), Label("code", code));

    /// <summary>Includes the consumer in the gauges, such as lag and queue length.</summary>
    public void Observe(ConsumerHost consumer) => _consumers.Add(consumer);

    static double GetOldestAgeSeconds(ConsumerHost consumer, TimeProvider clock) =>
        consumer.Workers.Min(w => w.OldestTimestampMs) is { } oldest
            ? Math.Max(0, (clock.GetUtcNow().ToUnixTimeMilliseconds() - oldest) / 1000.0)
            : 0;

    /// <summary>Adds the gauge of tenants that exceed their dead-letter quota.</summary>
    public void Observe(FloodReporter floods) =>
        _meter.CreateObservableGauge(
            "pipeline_process_flooding_tenants",
            () => floods.Floods.Count,
            description: "Tenants whose events become dead letters faster than their quota allows."
        );

    void CountOffsets(string outcome, long count)
    {
        if (count > 0)
            _offsets.Add(count, Label("outcome", outcome));
    }

    static KeyValuePair<string, object?> Label(string name, string value) => new(name, value);
}
