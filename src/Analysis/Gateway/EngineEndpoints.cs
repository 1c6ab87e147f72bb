using System.ComponentModel;
using System.Runtime.ExceptionServices;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Options;
using Microsoft.Net.Http.Headers;
using Pipeline.Analysis.Http;
using Pipeline.Analysis.Schedules;
using Pipeline.Analysis.Schedules.Previews;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Http;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Analysis.Gateway;

/// <summary>The endpoints for synchronous analyses, which proxy each request to an engine.</summary>
static class EngineEndpoints
{
    /// <summary>The memory reserved for the buffers of a streamed body, including Kestrel's.</summary>
    const long StreamBufferBytes = 1024 * 1024;

    static Problem NotConfigured =>
        new(
            501,
            "analysis_not_configured",
            "No analysis engine was found. Start a processor with the role engine or analysis, or set Pipeline:Analysis:Engines."
        );

    static Problem Unavailable =>
        new(
            503,
            "engine_unavailable",
            "No analysis engine responded. Run pipeline instances to see the state of each engine."
        )
        {
            RetryAfter = TimeSpan.FromSeconds(1),
        };

    public static void MapEngines(this IEndpointRouteBuilder api)
    {
        api.MapLazyPost(
                "analyze",
                (
                    HttpContext http,
                    EnginePool engines,
                    Pseudonyms pseudonyms,
                    IOptions<EngineOptions> options,
                    TimeProvider clock
                ) =>
                    http.HasMediaType("application/x-float64")
                        ? StreamAsync(http, engines, options.Value, clock)
                        : PostAsync(http, "analysis/analyze", engines, pseudonyms, options.Value)
            )
            .WithName("Analyze")
            .WithSummary(
                "Run one analysis and wait for its result. Send the request as JSON, or send the numbers as application/x-float64 and the rest in the query string"
            )
            .ProducesProblems(400, 404, 408, 413, 415, 422, 429, 501, 503, 504);
        api.MapLazyPost(
                "analyze/batch",
                (HttpContext http, EnginePool engines, Pseudonyms pseudonyms, IOptions<EngineOptions> options) =>
                    PostAsync(http, "analysis/batch", engines, pseudonyms, options.Value)
            )
            .WithName("AnalyzeBatch")
            .WithSummary("Run 1 to 1,000 analyses. Each succeeds or fails on its own")
            .ProducesProblems(413, 415, 501, 503);
        api.MapLazyGet("algorithms", (HttpContext http, EnginePool engines) =>
                ForwardAsync(http, "analysis/algorithms", null, engines)
            )
            .WithName("Algorithms")
            .WithSummary("List the algorithms, with the JSON Schema of their parameters")
            .ProducesProblems(501, 503);
        api.MapGroup("")
            .CheckQuery()
            .MapLazyPost("schedules/{name}/preview", PreviewScheduleAsync)
            .WithName("PreviewSchedule")
            .WithSummary("Run the first 20 analyses of a schedule, without storing results or raising alerts")
            .ProducesProblems(400, 404, 422, 501, 503);
        api.MapGroup("")
            .CheckQuery()
            .MapLazyPost("schedules/preview", PreviewDraftAsync)
            .WithName("PreviewDraftSchedule")
            .WithSummary("Show the state that the schedule in the body would have, and when it would have fired")
            .Accepts<object>("application/json")
            .Produces<DraftOutcome>()
            .ProducesProblems(400, 413, 501, 503);
    }

    static async Task PreviewDraftAsync(HttpContext http, EnginePool engines, Pseudonyms pseudonyms)
    {
        var (body, problem) = await ScheduleBody.ReadAsync(http, DraftPreview.Name, pseudonyms);
        await (
            problem?.WriteAsync(http)
            ?? ForwardAsync(http, "analysis/schedule-preview", Encoding.UTF8.GetBytes(body.Definition), engines)
        );
    }

    static Task PreviewScheduleAsync(
        string name,
        [Description("The due time of the run, or a date in the schedule's time zone. Default: now.")] string? at,
        [FromQuery(Name = "project_id"), Description("Only the analyses of this project.")] string? projectId,
        HttpContext http,
        EnginePool engines
    )
    {
        KeyValuePair<string, string?>[] query =
        [
            new("name", name),
            new("at", at),
            new("project", projectId),
            new("confined", http.Caller().Tenant is null ? null : "true"),
        ];
        var path = "analysis/schedule-preview" + QueryString.Create(query.Where(p => p.Value is not null));
        return ForwardAsync(http, path, null, engines);
    }

    public static bool HasMediaType(this HttpContext http, string mediaType) =>
        MediaTypeHeaderValue.TryParse(http.Request.ContentType, out var type)
        && type.MediaType.Equals(mediaType, StringComparison.OrdinalIgnoreCase);

    static async Task PostAsync(
        HttpContext http,
        string path,
        EnginePool engines,
        Pseudonyms pseudonyms,
        EngineOptions options
    )
    {
        if (!http.HasMediaType("application/json"))
        {
            await new Problem(415, "unsupported_media_type", "Content-Type must be application/json.").WriteAsync(http);
            return;
        }
        var limit = new JsonBodyLimit(options.BodyBytesMax, options.InFlightBytesMax);
        var isBatch = path.EndsWith("batch", StringComparison.Ordinal);
        using var body = new RequestBody(engines.Budget, isBatch ? limit.BytesMax : limit.BytesMaxWithLabels);
        var problem = await body.ReadAsync(http.Request, http.RequestAborted);
        if (problem is { Status: 413 } || (problem is null && !limit.Allows(body.Span)))
            problem = new Problem(413, "body_too_large", limit.Message);
        if (problem is not null)
            await problem.WriteAsync(http);
        else
            await ForwardAsync(http, path, pseudonyms.ApplyToAnalysisJobs(http.Tenant(), body.Memory), engines);
    }

    static async Task ForwardAsync(HttpContext http, string path, ReadOnlyMemory<byte>? body, EnginePool engines)
    {
        if (!await engines.IsConfiguredAsync(http.RequestAborted))
            await NotConfigured.WriteAsync(http);
        else if (await engines.SendAsync(path, body, http.Tenant(), http.RequestAborted) is { } response)
            await RelayAsync(http, response);
        else
            await Unavailable.WriteAsync(http);
    }

    static async Task StreamAsync(HttpContext http, EnginePool engines, EngineOptions options, TimeProvider clock)
    {
        var body = new StreamedBody(http.Request, options, clock);
        if (!await engines.IsConfiguredAsync(http.RequestAborted))
            await NotConfigured.WriteAsync(http);
        else if (http.Request.Headers.ContentEncoding.ToString().ToLowerInvariant() is not ("" or "identity"))
            await new Problem(
                415,
                "unsupported_encoding",
                "A float64 body must not be compressed. Remove the Content-Encoding header."
            ).WriteAsync(http);
        else if (http.Request.ContentLength > options.Float64BytesMax)
            await body.TooLarge.WriteAsync(http);
        else if (!engines.Budget.TryReserve(StreamBufferBytes))
            await new Problem(503, "overloaded", "Ingest is handling too much analysis data. Retry the request later.")
            {
                RetryAfter = TimeSpan.FromSeconds(1),
            }.WriteAsync(http);
        else
            try
            {
                await StreamAsync(http, engines, body);
            }
            finally
            {
                engines.Budget.Release(StreamBufferBytes);
            }
    }

    static async Task StreamAsync(HttpContext http, EnginePool engines, StreamedBody body)
    {
        var path = "analysis/analyze" + http.Request.QueryString;
        if (await engines.StreamAsync(path, body, http.RequestAborted) is { } response)
            await RelayAsync(http, response);
        else if (body.Rejection is { } rejection)
            await rejection.WriteAsync(http);
        else if (body.ClientFailure is { } failure)
            ExceptionDispatchInfo.Throw(failure);
        else if (body.HasStarted)
            await new Problem(
                503,
                "engine_lost",
                "The connection to the engine was lost while the body was being sent. Send the request again."
            )
            {
                RetryAfter = TimeSpan.FromSeconds(1),
            }.WriteAsync(http);
        else
            await Unavailable.WriteAsync(http);
    }

    static async Task RelayAsync(HttpContext http, HttpResponseMessage response)
    {
        using (response)
        {
            if (response.StatusCode == System.Net.HttpStatusCode.Unauthorized)
            {
                // Ingest accepted the key, so the engine just hasn't loaded it yet.
                await Unavailable.WriteAsync(http);
                return;
            }
            http.Response.StatusCode = (int)response.StatusCode;
            http.Response.ContentType = response.Content.Headers.ContentType?.ToString();
            if (response.Headers.RetryAfter is { } wait)
                http.Response.Headers.RetryAfter = wait.ToString();
            await response.Content.CopyToAsync(http.Response.Body, http.RequestAborted);
        }
    }
}
