using System.Text.Json;
using Pipeline.Analysis.Cache;
using Pipeline.Contracts.Analysis;
using Pipeline.Hosting.Access;

namespace Pipeline.Analysis.Http;

/// <summary>The engine's HTTP API, which Ingest calls with single requests or batches of up to 1,000.</summary>
static class AnalysisEndpoints
{
    const long BatchAnswerBytesMax = 64L << 20;

    const int BatchTimeBytesMax = 8 * 1024 * 1024;

    static readonly JsonSerializerOptions Listing = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        Converters = { new System.Text.Json.Serialization.JsonStringEnumConverter(JsonNamingPolicy.SnakeCaseLower) },
    };

    public static void MapAnalysis(this IEndpointRouteBuilder app)
    {
        var routes = app.MapGroup("").Needs(Scope.Analyses);
        var cache = app.MapGroup("").Needs(Scope.Operations, forAllTenants: true);
        // The second path matches Ingest's, for clients that call an engine directly.
        foreach (var path in (string[])["analysis/analyze", "api/v1/analyze"])
            routes.MapPost(
                path,
                (HttpContext http, IAnalysisEngine engine, AnalysisBodies bodies, Float64Bodies floats) =>
                    Float64Request.Is(http.Request.ContentType)
                        ? AnalyzeFloat64Async(http, engine, floats)
                        : AnalyzeAsync(http, engine, bodies)
            );
        routes.MapPost("analysis/batch", AnalyzeBatchAsync);
        routes.MapGet("analysis/algorithms", (IAnalysisEngine engine) =>
            TypedResults.Json(new { algorithms = engine.Algorithms }, Listing)
        );
        cache.MapGet("analysis/cache", (ResultCache results, SharedCache shared) =>
            TypedResults.Json(CacheState(results.Statistics, shared.Statistics), Listing)
        );
        cache.MapDelete("analysis/cache", (ResultCache results, string? algorithm) =>
            TypedResults.Json(new { removed = results.Purge(algorithm) }, Listing)
        );
    }

    static object CacheState(CacheStatistics own, (long Hits, long Misses) shared) =>
        new
        {
            own.Entries,
            own.Bytes,
            own.Hits,
            own.Misses,
            own.Evicted,
            shared_hits = shared.Hits,
            shared_misses = shared.Misses,
        };

    static Task AnalyzeAsync(HttpContext http, IAnalysisEngine engine, AnalysisBodies bodies) =>
        bodies.ReadAsync(
            http,
            async body =>
            {
                var (id, outcome, withMetadata) = await ExecuteAsync(
                    engine,
                    http.AskedTenant(),
                    body,
                    http.RequestAborted
                );
                await AnswerAsync(http, id, outcome, withMetadata);
            },
            fault => FailAsync(http, fault)
        );

    static async Task AnalyzeFloat64Async(HttpContext http, IAnalysisEngine engine, Float64Bodies bodies)
    {
        Float64Request asked;
        try
        {
            asked = Float64Request.Read(http.Request.Query);
        }
        catch (AnalysisException e)
        {
            await FailAsync(http, e.Fault);
            return;
        }
        await bodies.ReadAsync(
            http,
            asked.ColumnCount,
            async values =>
            {
                var request = asked.With(values) with { Tenant = http.AskedTenant() };
                var outcome = await engine.ExecuteAsync(request, http.RequestAborted);
                await AnswerAsync(http, asked.Request.RequestId, outcome, asked.Request.Options.IncludeMetadata);
                return outcome.Fault is not { Reason: AnalysisFaultCode.Timeout or AnalysisFaultCode.Cancelled };
            },
            (fault, status) => FailAsync(http, fault, status)
        );
    }

    static Task AnalyzeBatchAsync(HttpContext http, IAnalysisEngine engine, AnalysisBodies bodies) =>
        bodies.ReadAsync(
            http,
            async body =>
            {
                if (AnalysisBatchReader.Read(body.Span, out var requests) is { } fault)
                {
                    await FailAsync(http, fault);
                    return;
                }
                var tenant = http.AskedTenant();
                var (answers, bytes) = (new (string?, AnalysisOutcome, bool)[requests.Count], 0L);
                var timeBytes = 0L;
                await Parallel.ForEachAsync(
                    Enumerable.Range(0, requests.Count),
                    new ParallelOptions
                    {
                        MaxDegreeOfParallelism = Environment.ProcessorCount,
                        CancellationToken = http.RequestAborted,
                    },
                    async (i, stop) =>
                    {
                        answers[i] = await ExecuteAsync(engine, tenant, body[requests[i]], stop);
                        if (Interlocked.Add(ref timeBytes, answers[i].Item2.DurationTimeBytes) > BatchTimeBytesMax)
                            answers[i].Item2 = answers[i].Item2.WithoutDurationTimes();
                        // A thousand small requests can have a thousand large results.
                        if (Interlocked.Add(ref bytes, answers[i].Item2.Result.Length) > BatchAnswerBytesMax)
                            answers[i].Item2 = AnalysisOutcome.Failed(
                                AnalysisFaultCode.TooLarge,
                                $"The results of this batch exceed the limit of {BatchAnswerBytesMax} bytes. Send this request in another batch."
                            );
                    }
                );
                await WriteAsync(http, 200, json =>
                {
                    json.WriteStartObject();
                    json.WriteStartArray("results");
                    foreach (var (id, outcome, withMetadata) in answers)
                        AnalysisAnswer.Write(json, id, outcome, withMetadata);
                    json.WriteEndArray();
                    json.WriteEndObject();
                });
            },
            fault => FailAsync(http, fault)
        );

    static async Task<(string? Id, AnalysisOutcome Outcome, bool WithMetadata)> ExecuteAsync(
        IAnalysisEngine engine,
        string tenant,
        ReadOnlyMemory<byte> json,
        CancellationToken stop
    ) =>
        AnalysisRequestReader.Read(json.Span, out var request) is { } fault
            ? (null, new AnalysisOutcome(default, fault, null), false)
            : (
                request!.RequestId,
                await engine.ExecuteAsync(request with { Tenant = tenant }, stop),
                request.Options.IncludeMetadata
            );

    static Task AnswerAsync(HttpContext http, string? id, AnalysisOutcome outcome, bool withMetadata) =>
        outcome.Fault is { } fault
            ? FailAsync(http, fault, id: id)
            : WriteAsync(http, StatusCodes.Status200OK, json => AnalysisAnswer.Write(json, id, outcome, withMetadata));

    static Task FailAsync(HttpContext http, AnalysisFault fault, int? status = null, string? id = null)
    {
        var code = status ?? AnalysisAnswer.StatusOf(fault);
        return WriteAsync(
            http,
            code,
            json => AnalysisAnswer.WriteProblem(json, code, id, fault),
            "application/problem+json"
        );
    }

    static async Task WriteAsync(
        HttpContext http,
        int status,
        Action<Utf8JsonWriter> write,
        string type = "application/json"
    )
    {
        http.Response.StatusCode = status;
        http.Response.ContentType = type;
        if (status == StatusCodes.Status429TooManyRequests || status == StatusCodes.Status503ServiceUnavailable)
            http.Response.Headers.RetryAfter = "1";
        using (var json = new Utf8JsonWriter(http.Response.BodyWriter))
            write(json);
        await http.Response.BodyWriter.FlushAsync(http.RequestAborted);
    }
}
