using Microsoft.AspNetCore.Mvc;
using Pipeline.Analysis.Cache;
using Pipeline.Analysis.Schedules.Previews;
using Pipeline.Analysis.Transforms;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Http;

namespace Pipeline.Analysis.Http;

/// <summary>The engine's HTTP API, which Ingest calls with single requests or batches of up to 1,000.</summary>
static class AnalysisEndpoints
{
    const long MaxBatchResultBytes = 64L << 20;

    const int MaxBatchTimestampBytes = 8 * 1024 * 1024;

    const int MaxBatchOutputCharacters = 1_000_000;

    static readonly JsonSerializerOptions JsonOptions = new()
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
            routes.MapLazyPost(
                path,
                (
                    HttpContext http,
                    IAnalysisEngine engine,
                    JsonBodyReader bodyReader,
                    Float64BodyReader float64Reader
                ) =>
                    Float64Request.MatchesContentType(http.Request.ContentType)
                        ? AnalyzeFloat64Async(http, engine, float64Reader)
                        : AnalyzeAsync(http, engine, bodyReader)
            );
        app.MapGroup("").Needs(Scope.Operations).MapLazyPost(RemoteTransforms.Path, RemoteTransforms.ServeAsync);
        routes.MapLazyPost("analysis/batch", AnalyzeBatchAsync);
        routes.MapLazyGet("analysis/algorithms", (IAnalysisEngine engine) =>
            TypedResults.Json(new { algorithms = engine.Algorithms }, JsonOptions)
        );
        routes
            .MapLazyGet(
                "analysis/schedule-preview",
                (
                    HttpContext http,
                    [FromServices] SchedulePreview preview,
                    string? name,
                    string? at,
                    string? project,
                    bool? confined
                ) =>
                    // Ingest sends confined=true if its caller's key is for one tenant.
                    preview.RunAsync(
                        http.AskedTenant(),
                        name ?? "",
                        at,
                        project,
                        seesAllTenants: confined != true && http.Caller().Tenant is null,
                        http.RequestAborted
                    )
            )
            .AddEndpointFilter<StoreFilter>();
        routes
            .MapLazyPost(
                "analysis/schedule-preview",
                (HttpContext http, [FromServices] DraftPreview preview, [FromBody] JsonElement definition) =>
                    preview.RunAsync(http.AskedTenant(), definition, http.RequestAborted)
            )
            .AddEndpointFilter<StoreFilter>();
        cache.MapLazyGet("analysis/cache", (ResultCache results, SharedCache shared) =>
            TypedResults.Json(DescribeCache(results.Statistics, shared.Statistics), JsonOptions)
        );
        cache.MapLazyDelete("analysis/cache", (ResultCache results, string? algorithm) =>
            TypedResults.Json(new { removed = results.Purge(algorithm) }, JsonOptions)
        );
    }

    static EngineCacheStatistics DescribeCache(CacheStatistics local, (long Hits, long Misses) shared) =>
        new(local.Entries, local.Bytes, local.Hits, local.Misses, local.Evicted, shared.Hits, shared.Misses);

    static Task AnalyzeAsync(HttpContext http, IAnalysisEngine engine, JsonBodyReader bodyReader) =>
        bodyReader.ReadAsync(
            http,
            async body =>
            {
                var (id, outcome, withMetadata) = await ExecuteAsync(
                    engine,
                    http.AskedTenant(),
                    body,
                    http.RequestAborted
                );
                await WriteOutcomeAsync(http, id, outcome, withMetadata);
            },
            fault => WriteFaultAsync(http, fault)
        );

    static async Task AnalyzeFloat64Async(HttpContext http, IAnalysisEngine engine, Float64BodyReader bodyReader)
    {
        Float64Request parsed;
        try
        {
            parsed = Float64Request.Read(http.Request.Query);
        }
        catch (AnalysisException e)
        {
            await WriteFaultAsync(http, e.Fault);
            return;
        }
        await bodyReader.ReadAsync(
            http,
            parsed.ColumnCount,
            async values =>
            {
                var request = parsed.WithValues(values) with { Tenant = http.AskedTenant() };
                var outcome = await engine.ExecuteAsync(request, http.RequestAborted);
                await WriteOutcomeAsync(
                    http,
                    parsed.Request.RequestId,
                    outcome,
                    parsed.Request.Options.IncludeMetadata
                );
                return outcome.Fault is not { Reason: AnalysisFaultCode.Timeout or AnalysisFaultCode.Cancelled };
            },
            (fault, status) => WriteFaultAsync(http, fault, status)
        );
    }

    static Task AnalyzeBatchAsync(HttpContext http, IAnalysisEngine engine, JsonBodyReader bodyReader) =>
        bodyReader.ReadAsync(
            http,
            async body =>
            {
                if (AnalysisBatchReader.Read(body.Span, out var requests) is { } fault)
                {
                    await WriteFaultAsync(http, fault);
                    return;
                }
                var tenant = http.AskedTenant();
                var (responses, resultBytes) = (new (string?, AnalysisOutcome, bool)[requests.Count], 0L);
                var timestampBytes = 0L;
                await Parallel.ForEachAsync(
                    Enumerable.Range(0, requests.Count),
                    new ParallelOptions
                    {
                        MaxDegreeOfParallelism = Environment.ProcessorCount,
                        CancellationToken = http.RequestAborted,
                    },
                    async (i, cancellationToken) =>
                    {
                        responses[i] = await ExecuteAsync(engine, tenant, body[requests[i]], cancellationToken);
                        if (
                            Interlocked.Add(ref timestampBytes, responses[i].Item2.OutlierTimestampBytes)
                            > MaxBatchTimestampBytes
                        )
                            responses[i].Item2 = responses[i].Item2.WithoutOutlierTimestamps();
                        // Limit the total, because even small requests can have large results.
                        if (Interlocked.Add(ref resultBytes, responses[i].Item2.Result.Length) > MaxBatchResultBytes)
                            responses[i].Item2 = AnalysisOutcome.Failed(
                                AnalysisFaultCode.TooLarge,
                                $"The results of this batch exceed the limit of {MaxBatchResultBytes} bytes. Send this request in another batch."
                            );
                    }
                );
                await WriteAsync(http, 200, json =>
                {
                    json.WriteStartObject();
                    json.WriteStartArray("results");
                    var outputCharacters = 0L;
                    foreach (var (id, outcome, withMetadata) in responses)
                    {
                        var output = outcome.Metadata?.Output;
                        if (output is not null && (outputCharacters += output.Length) > MaxBatchOutputCharacters)
                            output = "[The batch has too much output. Send this request on its own.]\n";
                        AnalysisResponseWriter.Write(json, id, outcome, withMetadata, output);
                    }
                    json.WriteEndArray();
                    json.WriteEndObject();
                });
            },
            fault => WriteFaultAsync(http, fault)
        );

    public static async Task<(string? Id, AnalysisOutcome Outcome, bool WithMetadata)> ExecuteAsync(
        IAnalysisEngine engine,
        string tenant,
        ReadOnlyMemory<byte> json,
        CancellationToken cancellationToken
    ) =>
        AnalysisRequestReader.Read(json.Span, out var request) is { } fault
            ? (null, new AnalysisOutcome(default, fault, null), false)
            : (
                request!.RequestId,
                (
                    await engine.ExecuteAsync(request with { Tenant = tenant }, cancellationToken)
                ).WithEmptyBucketsWarning(),
                request.Options.IncludeMetadata
            );

    static Task WriteOutcomeAsync(HttpContext http, string? id, AnalysisOutcome outcome, bool withMetadata) =>
        outcome.Fault is { } fault
            ? WriteFaultAsync(http, fault, id: id, output: outcome.Metadata?.Output)
            : WriteAsync(http, StatusCodes.Status200OK, json =>
                AnalysisResponseWriter.Write(json, id, outcome, withMetadata, outcome.Metadata?.Output)
            );

    static Task WriteFaultAsync(
        HttpContext http,
        AnalysisFault fault,
        int? status = null,
        string? id = null,
        string? output = null
    )
    {
        var code = status ?? AnalysisResponseWriter.GetStatusCode(fault);
        return WriteAsync(
            http,
            code,
            json => AnalysisResponseWriter.WriteProblem(json, code, id, fault, output),
            "application/problem+json"
        );
    }

    static async Task WriteAsync(
        HttpContext http,
        int status,
        Action<Utf8JsonWriter> write,
        string contentType = "application/json"
    )
    {
        http.Response.StatusCode = status;
        http.Response.ContentType = contentType;
        if (status == StatusCodes.Status429TooManyRequests || status == StatusCodes.Status503ServiceUnavailable)
            http.Response.Headers.RetryAfter = "1";
        using (var json = new Utf8JsonWriter(http.Response.BodyWriter))
            write(json);
        await http.Response.BodyWriter.FlushAsync(http.RequestAborted);
    }
}
