using Microsoft.Extensions.Options;
using Pipeline.Hosting.Resilience;
using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Limits;
using Pipeline.Ingest.Privacy;

namespace Pipeline.Ingest.Events;

/// <summary>Handles <c>POST /api/v1/events/batch</c>, which validates events and produces them to Kafka.</summary>
static class EventEndpoints
{
    /// <summary>The service key of the concurrency limiter for parsing, which has one permit per core.</summary>
    public const string ParseLimiterKey = "reading";

    public static void MapEvents(this IEndpointRouteBuilder api)
    {
        MapBatch(api)
            .WithName("PostEventBatch")
            .WithSummary("Send a batch of 1 to 1,000 events")
            .Accepts<BatchRequest>("application/json", "text/plain", "application/x-ndjson")
            .Produces<BatchAnswer>()
            .ProducesProblems(400, 401, 403, 408, 413, 415, 422, 429, 503);
        // The router returns an empty 415 for content types that Accepts doesn't list. This second route passes such
        // requests to the same handler, which explains and counts the error.
        MapBatch(api).ExcludeFromDescription();
    }

    static RouteHandlerBuilder MapBatch(IEndpointRouteBuilder api) =>
        api.MapLazyPost("events/batch", PostBatchAsync).AddEndpointFilter<BacklogFilter>();

    static async Task PostBatchAsync(
        HttpContext http,
        EventProducer producer,
        TenantByteLimiter byteLimiter,
        IngestMetrics metrics,
        RejectionCounter rejections,
        KeyRateLimiter rateLimiter,
        EventPrivacy privacy,
        [FromKeyedServices(ParseLimiterKey)] ConcurrencyLimiter parseLimiter,
        TimeProvider clock,
        IOptions<IngestOptions> options
    )
    {
        // Take the receive time before reading the body, so that a slow upload doesn't look like clock skew.
        var (started, receivedAt) = (clock.GetTimestamp(), clock.GetUtcNow());
        // 1. Read and decompress the body, up to the size limit. If the client disconnects here, nothing is produced.
        using var body = new RequestBody(byteLimiter.GetBudget(http.Tenant()), options.Value.BodyBytesMax);
        using var batch = new EventBatch(body);
        var problem = BatchContentTypes.Read(http.Request.ContentType, out var isNdjson)
            ?? await body.ReadTextAsync(http.Request, http.RequestAborted);
        var (bodyReadAt, retryAfter) = (clock.GetTimestamp(), default(TimeSpan?));
        // 2. Limit parsing to one batch per core. The limit is here and not in middleware, so that rejections stay fast
        // under overload.
        if (problem is null)
            using (await parseLimiter.AcquireAsync(exclusive: false, CancellationToken.None))
            {
                // 3. Parse and validate each event. An invalid event doesn't affect the others.
                problem = isNdjson ? NdjsonReader.Read(batch, http.Request.Query) : BatchReader.Read(batch);
                if (problem is null)
                    retryAfter = ApplyPolicies(http, batch, receivedAt, rateLimiter, privacy, byteLimiter);
            }
        if (problem is not null)
        {
            rejections.AddRequest(http.Tenant(), problem);
            await RejectRequestAsync(http, problem, metrics, options.Value);
            return;
        }
        if (body.HadByteOrderMark)
            batch.Warnings.AddBatchLevel(NoteCodes.ByteOrderMark, "", "U+FEFF", "white space");
        // 4. Produce the valid events to Kafka. This continues even if the client disconnects, because some events may
        // already be in the topic.
        var delivery = await producer.ProduceAsync(
            batch,
            batch.CreateHeaders(receivedAt.ToUnixTimeMilliseconds(), http.Tenant())
        );
        byteLimiter.RecordLatency(clock.GetElapsedTime(bodyReadAt));
        rateLimiter.Refund(http, batch);
        // 5. Respond. An event is reported as accepted only if Kafka has acknowledged it.
        metrics.RecordBatch(batch, http.Tenant(), clock.GetElapsedTime(started));
        var response = BatchAnswer.Create(batch, clock.GetUtcNow(), delivery.LastError);
        rejections.AddEvents(http.Tenant(), response);
        if (response.ProcessedCount > 0 && await OtherKeys.FindOfSameTenantAsync(http, clock) is { } keys)
            response = response with { SameTenantKeys = keys };
        if (retryAfter is not null)
            await WriteProblemAsync(
                http,
                new Problem(
                    429,
                    KeyRateLimiter.Code,
                    $"{KeyRateLimiter.Detail} No event was accepted. Resend the batch later."
                )
                {
                    RetryAfter = retryAfter,
                },
                response
            );
        else
            await WriteResponseAsync(http, response, options.Value);
    }

    /// <summary>Validates the timestamps, and applies rate limits, privacy rules and load shedding.</summary>
    /// <returns>The <c>Retry-After</c> delay if every event exceeded the rate limit, otherwise null.</returns>
    static TimeSpan? ApplyPolicies(
        HttpContext http,
        EventBatch batch,
        DateTimeOffset receivedAt,
        KeyRateLimiter rateLimiter,
        EventPrivacy privacy,
        TenantByteLimiter byteLimiter
    )
    {
        AttemptTime.Read(http.Request, batch);
        batch.ValidateTimestamps(receivedAt.ToUnixTimeMilliseconds() * 1000);
        var retryAfter = rateLimiter.Charge(http, batch);
        privacy.Apply(batch, http.Tenant());
        byteLimiter.ShedPerformanceSamples(batch);
        return retryAfter;
    }

    static Task WriteResponseAsync(HttpContext http, BatchAnswer response, IngestOptions options)
    {
        if (
            response.ProcessedCount > 0
            || response.Results.Any(r => r.Verdict == "retry") && response.Results.Any(r => r.Verdict == "rejected")
        )
            return http.Response.WriteAsJsonAsync(response, ApiJson.Options);
        var problem = response.Results.All(r => r.Verdict == "retry")
            ? RetryLater(response, options)
            : new Problem(422, "nothing_valid", "The batch contains no valid event. See results for the reasons.");
        return WriteProblemAsync(http, problem, response);
    }

    static Problem RetryLater(BatchAnswer response, IngestOptions options) =>
        response.Results.All(r => r.Reason == BacklogFilter.Code) ? BacklogFilter.CreateProblem(options)
        : response.Results.All(r => r.Reason == TenantByteLimiter.Code)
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

    /// <summary>Writes an error with per-event results, so that clients can parse it like a success.</summary>
    static Task WriteProblemAsync(HttpContext http, Problem problem, BatchAnswer response)
    {
        var details = problem.ToDetails();
        details.Extensions["batch_id"] = response.BatchId;
        details.Extensions["processed_count"] = response.ProcessedCount;
        details.Extensions["total_count"] = response.TotalCount;
        details.Extensions["results"] = response.Results;
        details.Extensions["warnings"] = response.Warnings;
        return problem.WriteAsync(http, details);
    }

    static Task RejectRequestAsync(HttpContext http, Problem problem, IngestMetrics metrics, IngestOptions options)
    {
        metrics.RecordRejectedBatch(http.Tenant(), problem.Code);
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
