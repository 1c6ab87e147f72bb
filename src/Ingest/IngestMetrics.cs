using System.Diagnostics.Metrics;
using Pipeline.Hosting.Privacy;
using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Events;
using Pipeline.Ingest.Limits;
using Pipeline.Operations.Advisor.Snapshots;
using Pipeline.Sinks.IngestCounts;

namespace Pipeline.Ingest;

/// <summary>Records metrics about received batches and events.</summary>
sealed class IngestMetrics
{
    public const string MeterName = "Pipeline.Ingest";

    /// <summary>The codes with which <c>events/batch</c> and <c>sources/*</c> reject a whole body.</summary>
    static readonly string[] BatchRejectionCodes =
    [
        "ambiguous_table",
        "backlog_full",
        "body_too_large",
        "duplicate_field",
        "empty_batch",
        "empty_body",
        "invalid_batch_id",
        "invalid_encoding",
        "invalid_events",
        "invalid_json",
        "invalid_parameter",
        "invalid_table",
        "invalid_utf8",
        "item_too_large",
        "malformed_json",
        "missing_column",
        "missing_events",
        "no_space",
        "not_an_object",
        "not_of_cvat",
        "not_taken",
        "overloaded",
        "too_many_events",
        "unknown_column",
        "unreadable_column",
        "unsupported_encoding",
        "unsupported_file",
        "unsupported_media_type",
    ];

    readonly Counter<long> _events;
    readonly Counter<long> _rejectedEvents;
    readonly Counter<long> _rejectedBatches;
    readonly Histogram<double> _batchSeconds;
    readonly Histogram<long> _batchEvents;
    readonly IngestCounts _counts;
    readonly TenantCounter _tenants;
    readonly TopicBacklog _backlog;
    RedactionCounts _removed;

    public IngestMetrics(
        IMeterFactory meters,
        InFlightBytes budget,
        TenantByteLimiter byteLimiter,
        FloodedTenantMonitor floods,
        IngestCounts counts,
        TenantCounter tenants,
        TopicBacklog backlog
    )
    {
        (_counts, _tenants, _backlog) = (counts, tenants, backlog);
        var meter = meters.Create(MeterName);
        _events = meter.CreateCounter<long>(
            "pipeline_ingest_events",
            description: "Events received, by verdict: accepted, rejected (invalid) or retry (the client must resend them)."
        );
        _rejectedEvents = meter.CreateCounter<long>(
            "pipeline_ingest_rejected_events",
            description: "Events rejected, by reason."
        );
        _rejectedBatches = meter.CreateCounter<long>(
            "pipeline_ingest_refused_batches",
            description: "Request bodies rejected as a whole, by error code."
        );
        _batchSeconds = meter.CreateHistogram<double>(
            "pipeline_ingest_batch_seconds",
            "s",
            "Time from the request's first byte to the broker's last acknowledgement.",
            advice: new InstrumentAdvice<double>
            {
                HistogramBucketBoundaries = [0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10],
            }
        );
        _batchEvents = meter.CreateHistogram<long>(
            "pipeline_ingest_batch_events",
            description: "Events per batch.",
            advice: new InstrumentAdvice<long> { HistogramBucketBoundaries = [1, 5, 20, 50, 100, 200, 500, 1000] }
        );
        meter.CreateObservableCounter(
            "pipeline_ingest_removed",
            () =>
                (Measurement<long>[])
                    [
                        new(Interlocked.Read(ref _removed.Names), KindTag("name")),
                        new(Interlocked.Read(ref _removed.Fields), KindTag("field")),
                        new(Interlocked.Read(ref _removed.Patterns), KindTag("pattern")),
                    ],
            description: "Values that privacy rules removed from events, by kind: name, field or pattern (part of a string)."
        );
        CreateInFlightGauges(meter, budget, byteLimiter);
        meter.CreateObservableGauge(
            "pipeline_ingest_flooding_tenants",
            () => floods.ActiveFloods.Count(),
            description: "Tenants whose events become dead letters faster than their quota allows."
        );
    }

    static void CreateInFlightGauges(Meter meter, InFlightBytes budget, TenantByteLimiter byteLimiter)
    {
        meter.CreateObservableGauge(
            "pipeline_ingest_in_flight_bytes",
            () => budget.Bytes,
            "By",
            "Bytes of request bodies that are being read or are waiting for the broker's acknowledgement."
        );
        meter.CreateObservableGauge(
            "pipeline_ingest_in_flight_limit_bytes",
            () => budget.Max,
            "By",
            "The configured limit of bytes in flight. Above it, clients get 503."
        );
        meter.CreateObservableGauge(
            "pipeline_ingest_in_flight_current_limit_bytes",
            () => byteLimiter.Limit,
            "By",
            "The current limit of bytes in flight. It drops below the configured limit while batches are slow."
        );
    }

    /// <summary>Publishes the counters as 0, so that <c>increase()</c> sees their first increment.</summary>
    public void InitializeCounters()
    {
        foreach (var verdict in (string[])["accepted", "retry", "rejected"])
            _events.Add(0, new KeyValuePair<string, object?>("verdict", verdict));
        foreach (var reason in Enum.GetValues<FaultReason>().Where(reason => reason != FaultReason.None))
            _rejectedEvents.Add(0, new KeyValuePair<string, object?>("reason", new EventFault(reason).Code));
        foreach (var code in BatchRejectionCodes)
            _rejectedBatches.Add(0, new KeyValuePair<string, object?>("code", code));
    }

    public void RecordBatch(EventBatch batch, string tenant, TimeSpan elapsed)
    {
        int accepted = 0,
            retry = 0;
        for (var i = 0; i < batch.Count; i++)
        {
            ref var slot = ref batch[i];
            if (slot.Verdict == Verdict.Rejected)
            {
                _rejectedEvents.Add(1, new KeyValuePair<string, object?>("reason", slot.Fault.Code));
                var reason = EventTypes.Peek(batch.GetOriginalBytes(i)) switch
                {
                    EventType.Label => IngestCount.InvalidLabel,
                    EventType.Custom => IngestCount.InvalidCustomEvent,
                    _ => slot.Fault.Code,
                };
                _counts.Add(tenant, IngestCount.Rejected, reason, 1);
            }
            else if (slot.Verdict == Verdict.Accepted)
                accepted++;
            else
                retry++;
        }
        CountEvents("accepted", accepted);
        _backlog.AddAccepted(accepted);
        CountEvents("retry", retry);
        CountEvents("rejected", batch.Count - accepted - retry);
        // Skip the client's drop count if any event must be retried, because the resent batch repeats the count.
        if (retry == 0 && batch.ClientDropCount > 0)
            _counts.AddClientDrops(
                tenant,
                // Some clients use the same id for every batch, so only a UUID is trusted to be unique.
                Guid.TryParse(batch.BatchId, out var id)
                    ? id
                    : EventIdentity.FromBatch(batch.BatchId!, 0, batch.RedactedDigest ?? batch.Body),
                batch.ClientDropCount,
                HasOnlyCustomEvents(batch) ? IngestCount.DroppedCustomEvents : ""
            );
        foreach (var code in batch.Warnings.BatchLevelCodes)
            _counts.Add(tenant, IngestCount.Reinterpreted, code, 1);
        _batchSeconds.Record(elapsed.TotalSeconds);
        _batchEvents.Record(batch.Count);
        _tenants.Add(tenant, batch.Count);
    }

    static bool HasOnlyCustomEvents(EventBatch batch) =>
        batch.Count > 0
        && Enumerable.Range(0, batch.Count).All(i => EventTypes.Peek(batch.GetOriginalBytes(i)) == EventType.Custom);

    public void RecordRejectedBatch(string tenant, string code)
    {
        _rejectedBatches.Add(1, new KeyValuePair<string, object?>("code", code));
        _counts.Add(tenant, IngestCount.RejectedBatch, code, 1);
    }

    public void RecordRedactions(in RedactionCounts removed)
    {
        Interlocked.Add(ref _removed.Names, removed.Names);
        Interlocked.Add(ref _removed.Fields, removed.Fields);
        Interlocked.Add(ref _removed.Patterns, removed.Patterns);
    }

    static KeyValuePair<string, object?> KindTag(string kind) => new("what", kind);

    void CountEvents(string verdict, int count)
    {
        if (count > 0)
            _events.Add(count, new KeyValuePair<string, object?>("verdict", verdict));
    }
}
