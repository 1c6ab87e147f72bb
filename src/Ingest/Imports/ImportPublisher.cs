using Pipeline.Features.Imports.Publishing;
using Pipeline.Ingest.Events;
using Pipeline.Ingest.Limits;
using Pipeline.Ingest.Privacy;

namespace Pipeline.Ingest.Imports;

/// <summary>Validates and produces imported batches in the same way as batches from clients.</summary>
sealed class ImportPublisher(
    EventProducer producer,
    KeyRateLimiter rateLimiter,
    TenantByteLimiter byteLimiter,
    IngestMetrics metrics,
    EventPrivacy privacy,
    TimeProvider clock
) : IImportPublisher
{
    public Task WaitForRateLimitAsync(string apiKeyName, int events, int bytes, CancellationToken cancellationToken) =>
        rateLimiter.ThrottleAsync(apiKeyName, events, bytes, cancellationToken);

    public IReadOnlyList<RejectedEvent>? Validate(ImportBatch batch)
    {
        using var body = new RequestBody(byteLimiter.GetBudget(batch.Tenant), batch.Json.Length);
        if (body.Fill(batch.Json.Span) is not null)
            return null;
        using var events = Parse(body, batch);
        privacy.Apply(events, batch.Tenant, recordMetrics: false);
        return ListRejected(BatchAnswer.Create(events, clock.GetUtcNow(), null).Results);
    }

    public ImportBatch Redact(ImportBatch batch) =>
        batch with
        {
            Json = privacy.Redact(batch.Tenant, batch.Json),
            IsRedacted = true,
        };

    public async Task<PublishResult> PublishAsync(ImportBatch batch)
    {
        var started = clock.GetTimestamp();
        using var body = new RequestBody(byteLimiter.GetBudget(batch.Tenant), batch.Json.Length);
        if (body.Fill(batch.Json.Span) is { } overloaded)
            return new PublishResult(0, [], overloaded.Detail);
        using var events = Parse(body, batch);
        if (events.Count == 0)
            return new PublishResult(0, [], null);
        if (!batch.IsRedacted)
            privacy.Apply(events, batch.Tenant, keepsPseudonyms: batch.KeepsPseudonyms);
        var delivery = await producer.ProduceAsync(
            events,
            events.CreateHeaders(batch.ReceivedAt.ToUnixTimeMilliseconds(), batch.Tenant)
        );
        metrics.RecordBatch(events, batch.Tenant, clock.GetElapsedTime(started));
        var verdicts = BatchAnswer.Create(events, clock.GetUtcNow(), delivery.LastError).Results;
        return new PublishResult(
            events.CountWithVerdict(Verdict.Accepted),
            ListRejected(verdicts),
            verdicts.FirstOrDefault(v => !IsRejected(v))?.Detail
        );
    }

    public void CountRejectedRequest(string tenant, string code) => metrics.RecordRejectedBatch(tenant, code);

    static EventBatch Parse(RequestBody body, ImportBatch batch)
    {
        var events = new EventBatch(body);
        // An erasure may have removed every event of a pending batch.
        if (BatchReader.Read(events) is { Code: not "empty_batch" } problem)
            throw new InvalidOperationException($"An importer created an invalid batch: {problem.Detail}");
        events.CommonKey = batch.Key is null ? null : Encoding.UTF8.GetBytes(batch.Key);
        events.ValidateTimestamps(batch.ReceivedAt.ToUnixTimeMilliseconds() * 1000);
        return events;
    }

    static List<RejectedEvent> ListRejected(IEnumerable<EventVerdict> verdicts) =>
        [.. verdicts.Where(IsRejected).Select(v => new RejectedEvent(v.Index, v.Reason, v.Detail))];

    static bool IsRejected(EventVerdict verdict) => verdict.Verdict == "rejected";
}
