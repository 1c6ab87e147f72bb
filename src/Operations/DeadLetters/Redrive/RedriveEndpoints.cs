using Microsoft.AspNetCore.Http.Features;

namespace Pipeline.Operations.DeadLetters.Redrive;

/// <summary>
/// Redrives or discards dead letters. Each request handles one batch and returns a cursor for the next.
/// </summary>
static partial class RedriveEndpoints
{
    const long BatchBytesMax = 8 * 1024 * 1024,
        BodyBytesMax = 256 * 1024;

    public static void MapRedrive(this IEndpointRouteBuilder deadLetters)
    {
        deadLetters
            .MapLazyPost("redrive", RedriveAsync)
            .WithName("RedriveDeadLetters")
            .WithSummary("Send dead-lettered events to the events topic again, optionally patched")
            .Produces<DeadLetterOutcomes>()
            .ProducesProblems(400, 413, 415, 503);
        deadLetters
            .MapLazyPost("discard", DiscardAsync)
            .WithName("DiscardDeadLetters")
            .WithSummary("Close dead letters without storing their events")
            .Produces<DeadLetterOutcomes>()
            .ProducesProblems(400, 413, 415, 503);
    }

    static async Task<Results<JsonHttpResult<DeadLetterOutcomes>, Problem>> RedriveAsync(
        [AsParameters] DeadLetterQuery query,
        [Description(DeadLetterEndpoints.CursorDescription)] Cursor<DeadLetterCursor>? cursor,
        DeadLetterBatches batches,
        Redriver redriver,
        IngestOptions options,
        ILogger<DeadLetterOutcomes> log,
        CancellationToken cancellationToken
    )
    {
        var (request, invalidBody) = await ReadBodyAsync<RedriveRequest>(query.Http);
        if (request is null)
            return invalidBody!;
        if (EventPatch.TryRead(request.Patch, out var patch) is { } error)
            return new Problem(400, "invalid_patch", $"patch {error}") { Parameter = "patch" };
        if (query.Validate() is { } problem)
            return problem;
        var batch = await batches.NextAsync(
            query.ToFilter(),
            query.PageSize,
            BatchBytesMax,
            cursor?.After,
            cancellationToken
        );
        var allowPoison = query.Reason == RedriveRecordBuilder.PoisonReason;
        var outcomes = request.DryRun
            ? await redriver.PredictAsync(batch.DeadLetters, patch, allowPoison, cancellationToken)
            : await redriver.RedriveAsync(batch.DeadLetters, patch, allowPoison);
        if (outcomes is null)
            return new Problem(503, "broker_unavailable", "Kafka accepted none of the events. Retry the redrive later.")
            {
                RetryAfter = options.RetryAfter,
            };
        if (outcomes.Count == 0 && batch.DeadLetters.Count > 0)
            return new Problem(
                503,
                "backlog_full",
                "The events topic is full of events that are not stored yet, so nothing was redriven. Retry later."
            )
            {
                RetryAfter = options.RetryAfter,
            };
        return Respond(query.Http.Request, log, request.DryRun, outcomes, batch);
    }

    static async Task<Results<JsonHttpResult<DeadLetterOutcomes>, Problem>> DiscardAsync(
        [AsParameters] DeadLetterQuery query,
        [Description(DeadLetterEndpoints.CursorDescription)] Cursor<DeadLetterCursor>? cursor,
        DeadLetterBatches batches,
        PendingRedrives pending,
        ILogger<DeadLetterOutcomes> log,
        CancellationToken cancellationToken
    )
    {
        var (request, invalidBody) = await ReadBodyAsync<DiscardRequest>(query.Http);
        if (request is null)
            return invalidBody!;
        if (query.Validate() is { } problem)
            return problem;
        var batch = await batches.NextAsync(
            query.ToFilter(),
            query.PageSize,
            BatchBytesMax,
            cursor?.After,
            cancellationToken
        );
        var open = batch.DeadLetters.Where(d => d.ClosedAt is null).Select(d => d.Position).ToHashSet();
        var redriven = await pending.FindAsync(open, cancellationToken);
        open.ExceptWith(redriven);
        var discarded = request.DryRun ? open : await batches.DiscardAsync(open, cancellationToken);
        var outcomes = batch.DeadLetters.Select(d =>
            discarded.Contains(d.Position)
                ? DeadLetterOutcome.Of(d, request.DryRun ? DeadLetterOutcome.Ready : DeadLetterOutcome.Discarded)
            : redriven.Contains(d.Position)
                ? DeadLetterOutcome.Rejected(
                    d,
                    "The event was redriven and is waiting in Kafka, so it can't be taken back. "
                        + "If it fails again, you can discard it then."
                )
            : DeadLetterOutcome.Rejected(d, "The dead letter is already closed.")
        );
        return Respond(query.Http.Request, log, request.DryRun, [.. outcomes], batch);
    }

    /// <summary>
    /// Requires the JSON content type, which a page of another origin can't make an operator's browser send without a
    /// preflight request.
    /// </summary>
    static async Task<(T? Request, Problem? Problem)> ReadBodyAsync<T>(HttpContext http)
        where T : class
    {
        const string expected = "Send a JSON object, such as {}";
        if (!http.Request.HasJsonContentType())
            return (
                null,
                new Problem(415, "unsupported_media_type", $"{expected}, with Content-Type: application/json.")
            );
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } body)
            body.MaxRequestBodySize = BodyBytesMax;
        try
        {
            if (await http.Request.ReadFromJsonAsync<T>(ApiJson.Options, http.RequestAborted) is not { } request)
                return (null, new Problem(400, "unreadable", $"The body is null. {expected}."));
            AuditBody.Record(http, WithoutValues(JsonSerializer.SerializeToNode(request, ApiJson.Options)!));
            return (request, null);
        }
        catch (JsonException e)
        {
            return (null, new Problem(400, "unreadable", $"The body is not valid: {e.Message}"));
        }
        catch (BadHttpRequestException e)
        {
            // The body is too large or too slow. StoreFilter would report this exception as a database outage.
            return (null, Problem.FromStatus(e.StatusCode) with { Detail = e.Message });
        }
    }

    /// <summary>A patch's values may contain user ids, which must stay out of the audit log.</summary>
    static string WithoutValues(JsonNode request)
    {
        foreach (var operation in request["patch"] as JsonArray ?? [])
            (operation as JsonObject)?.Remove("value");
        return request.ToJsonString();
    }

    static JsonHttpResult<DeadLetterOutcomes> Respond(
        HttpRequest request,
        ILogger log,
        bool isDryRun,
        IReadOnlyList<DeadLetterOutcome> outcomes,
        DeadLetterBatch batch
    )
    {
        if (!isDryRun)
        {
            // Erasures don't reach the log, so it must not contain a user id.
            var query = request.Query.Where(p => !p.Key.Equals("user_id", StringComparison.OrdinalIgnoreCase));
            var done = outcomes.Count(o => o.Outcome is DeadLetterOutcome.Produced or DeadLetterOutcome.Discarded);
            LogHandled(log, request.Path, QueryString.Create(query).ToString(), done, outcomes.Count);
        }
        var next =
            outcomes.Count > 0 && batch.After(outcomes.Count) is { } key ? new Cursor<DeadLetterCursor>(key) : null;
        return TypedResults.Json(new DeadLetterOutcomes(isDryRun, outcomes, next?.ToString()), ApiJson.Options);
    }

    [LoggerMessage(15, LogLevel.Information, "The request {Path}{Query} succeeded for {Done} of {Found} dead letters")]
    static partial void LogHandled(ILogger log, string path, string query, int done, int found);
}
