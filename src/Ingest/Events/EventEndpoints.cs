using Microsoft.Extensions.Options;
using Pipeline.Hosting;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Http;
using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Limits;
using Pipeline.Ingest.Privacy;

namespace Pipeline.Ingest.Events;

/// <summary>Handles <c>POST /api/v1/events/batch</c>, which validates events and produces them to Kafka.</summary>
static class EventEndpoints
{
    /// <summary>The service key of the concurrency limiter for parsing, which has one permit per core.</summary>
    public const string Reading = "reading";

    public static void MapEvents(this IEndpointRouteBuilder api)
    {
        MapBatch(api)
            .WithName("PostEventBatch")
            .WithSummary("Send a batch of 1 to 1,000 events")
            .Accepts<BatchRequest>("application/json", "text/plain", "application/x-ndjson")
            .Produces<BatchAnswer>()
            .ProducesProblems(400, 401, 403, 408, 413, 415, 422, 429, 503);
        // The router rejects content types that Accepts doesn't list with an empty 415. This second route sends them to
        // the same handler, which explains the error and counts it.
        MapBatch(api).ExcludeFromDescription();
    }

    static RouteHandlerBuilder MapBatch(IEndpointRouteBuilder api) =>
        api.MapPost("events/batch", PostBatchAsync).AddEndpointFilter<BacklogFilter>();

    static async Task PostBatchAsync(
        HttpContext http,
        EventProducer producer,
        TenantShares shares,
        IngestMetrics metrics,
        KeyLimits limits,
        EventPrivacy privacy,
        [FromKeyedServices(Reading)] Turns reading,
        TimeProvider clock,
        IOptions<IngestOptions> options
    )
    {
        // Take the receive time before reading the body, so that a slow upload doesn't look like clock skew.
        var (started, receivedAt) = (clock.GetTimestamp(), clock.GetUtcNow());
        // 1. Read and decompress the body, up to the size limit. If the client disconnects here, nothing is produced.
        using var body = new RequestBody(shares.Of(http.Tenant()), options.Value.BodyBytesMax);
        using var batch = new EventBatch(body);
        var problem = BatchContentTypes.Read(http.Request.ContentType, out var isLines)
            ?? await body.ReadTextAsync(http.Request, http.RequestAborted);
        var (readAt, wait) = (clock.GetTimestamp(), default(TimeSpan?));
        // 2. Limit parsing to one batch per core. The limit is here and not in middleware, so that rejections stay fast
        // under overload.
        if (problem is null)
            using (await reading.TakeAsync(alone: false, CancellationToken.None))
            {
                // 3. Parse and validate each event. An invalid event doesn't affect the others.
                problem = isLines ? NdjsonReader.Read(batch, http.Request.Query) : BatchReader.Read(batch);
                if (problem is null)
                    wait = Judge(http, batch, receivedAt, limits, privacy, shares);
            }
        if (problem is not null)
        {
            await RefuseAsync(http, problem, metrics, options.Value);
            return;
        }
        batch.Notes.AddForms(body.EncodingNotes);
        // 4. Produce the valid events to Kafka. This continues even if the client disconnects, because some events may
        // already be in the topic.
        var delivery = await producer.ProduceAsync(
            batch,
            batch.Headers(receivedAt.ToUnixTimeMilliseconds(), http.Tenant())
        );
        shares.Note(clock.GetElapsedTime(readAt));
        limits.Return(http, batch);
        // 5. Respond. An event is reported as accepted only if Kafka has acknowledged it.
        metrics.Batch(batch, http.Tenant(), clock.GetElapsedTime(started));
        if (wait is not null)
            await WriteAsync(
                http,
                new Problem(429, KeyLimits.Code, $"{KeyLimits.Why} No event was accepted. Resend the batch later.")
                {
                    RetryAfter = wait,
                },
                BatchAnswer.Of(batch, clock.GetUtcNow(), null)
            );
        else
            await AnswerAsync(http, batch, delivery.LastError, clock.GetUtcNow(), options.Value);
    }

    /// <summary>Validates the timestamps, and applies rate limits, privacy rules and load shedding.</summary>
    /// <returns>The <c>Retry-After</c> delay if every event exceeded the rate limit, otherwise null.</returns>
    static TimeSpan? Judge(
        HttpContext http,
        EventBatch batch,
        DateTimeOffset receivedAt,
        KeyLimits limits,
        EventPrivacy privacy,
        TenantShares shares
    )
    {
        AttemptTime.Read(http.Request, batch);
        batch.CheckTimes(receivedAt.ToUnixTimeMilliseconds() * 1000);
        var wait = limits.Take(http, batch);
        privacy.Apply(batch, http.Tenant());
        shares.PutWorkFirst(batch);
        return wait;
    }

    static Task AnswerAsync(
        HttpContext http,
        EventBatch batch,
        string? deliveryError,
        DateTimeOffset now,
        IngestOptions options
    )
    {
        var answer = BatchAnswer.Of(batch, now, deliveryError);
        if (
            answer.ProcessedCount > 0
            || answer.Results.Any(r => r.Verdict == "retry") && answer.Results.Any(r => r.Verdict == "rejected")
        )
            return http.Response.WriteAsJsonAsync(answer, ApiJson.Options);
        var problem = answer.Results.All(r => r.Verdict == "retry")
            ? ToComeAgain(answer, options)
            : new Problem(422, "nothing_valid", "The batch contains no valid event. See results for the reasons.");
        return WriteAsync(http, problem, answer);
    }

    static Problem ToComeAgain(BatchAnswer answer, IngestOptions options) =>
        answer.Results.All(r => r.Reason == BacklogFilter.Code) ? BacklogFilter.Problem(options)
        : answer.Results.All(r => r.Reason == TenantShares.Code)
            ? RequestBody.Overloaded() with
            {
                RetryAfter = options.RetryAfter,
            }
        : new Problem(
            503,
            "broker_unavailable",
            "The broker did not acknowledge any event. Resend the same batch later."
        )
        {
            RetryAfter = options.RetryAfter,
        };

    /// <summary>
    /// Writes an error response with the same per-event results as a successful response, so that clients can handle
    /// both alike.
    /// </summary>
    static Task WriteAsync(HttpContext http, Problem problem, BatchAnswer answer)
    {
        var details = problem.ToDetails();
        details.Extensions["batch_id"] = answer.BatchId;
        details.Extensions["processed_count"] = answer.ProcessedCount;
        details.Extensions["total_count"] = answer.TotalCount;
        details.Extensions["results"] = answer.Results;
        details.Extensions["warnings"] = answer.Warnings;
        return problem.WriteAsync(http, details);
    }

    static Task RefuseAsync(HttpContext http, Problem problem, IngestMetrics metrics, IngestOptions options)
    {
        metrics.Refused(http.Tenant(), problem.Code);
        return (problem.Status == 503 ? problem with { RetryAfter = options.RetryAfter } : problem).WriteAsync(http);
    }
}

/// <summary>The shape of a batch, used only for the OpenAPI document. Requests are not deserialized into it.</summary>
sealed record BatchRequest(
    IReadOnlyList<EventRequest> Events,
    string? BatchId = null,
    BatchMetadata? Metadata = null,
    DateTimeOffset? SentAt = null
);

/// <param name="Dropped">
/// The number of events that the client has dropped since its previous batch, for the data quality statistics. Ignored
/// unless it is an integer from 0 to 1,000,000,000.
/// </param>
sealed record BatchMetadata(string? Tool = null, string? Version = null, long? Dropped = null);

sealed record EventRequest(
    string EventType,
    DateTimeOffset Timestamp,
    string UserId,
    string ProjectId,
    System.Text.Json.Nodes.JsonObject Data,
    Guid? EventId = null,
    string? TaskId = null,
    string? SessionId = null,
    string? Tool = null,
    System.Text.Json.Nodes.JsonObject? Metadata = null
);
