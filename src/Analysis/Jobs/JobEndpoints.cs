using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Options;
using Pipeline.Analysis.Gateway;
using Pipeline.Analysis.Jobs.Requests;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Http;
using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Jobs;

/// <param name="TaskId">The request's id.</param>
sealed record JobAccepted(string TaskId, string RequestId, string Status, string Location);

/// <summary>The API for analysis jobs. A job is accepted immediately, and its result is read later.</summary>
static class JobEndpoints
{
    public static IServiceCollection AddJobApi(this IServiceCollection services) =>
        services
            .AddSingleton<JobSubmissionStore>()
            .AddSingleton<JobReader>()
            .AddSingleton<JobRequestReader>()
            .AddSingleton<JobSubmitter>()
            .AddSingleton<JobCompletionPoller>()
            .AddHostedService(p => p.GetRequiredService<JobCompletionPoller>());

    public static void MapJobs(this IEndpointRouteBuilder api)
    {
        api.MapLazyPost("compute", ComputeAsync)
            .WithName("Compute")
            .WithSummary("Submit an analysis job. Read its result with GET task/{id}")
            .Accepts<object>("application/json")
            .AddEndpointFilter<StoreFilter>()
            .Produces<JobAccepted>(202)
            .ProducesProblems(400, 408, 409, 413, 415, 503);
        api.MapLazyGet("task/{id}", GetAsync)
            .WithName("GetTask")
            .WithSummary("Get the status and result of an analysis job")
            .AddEndpointFilter<StoreFilter>()
            .Produces<JobDetails>()
            .ProducesProblems(400, 404, 503);
        api.MapLazyDelete("task/{id}", CancelAsync)
            .WithName("CancelTask")
            .WithSummary("Cancel an analysis job that hasn't finished")
            .AddEndpointFilter<StoreFilter>()
            .Produces<JobDetails>()
            .ProducesProblems(404, 409, 503);
        api.MapJobRequests();
    }

    static async Task<Results<JsonHttpResult<JobAccepted>, Problem>> ComputeAsync(
        HttpContext http,
        JobSubmitter submitter,
        EnginePool engines,
        Pseudonyms pseudonyms,
        IOptions<IngestOptions> options
    )
    {
        if (!http.HasMediaType("application/json"))
            return new Problem(415, "unsupported_media_type", "Content-Type must be application/json.");
        using var body = new RequestBody(engines.Budget, JobLimits.MaxRequestBytes);
        if (await body.ReadAsync(http.Request, http.RequestAborted) is { } rejection)
            return rejection.Status == 503 ? rejection with { RetryAfter = options.Value.RetryAfter }
                : rejection.Status == 413 ? TooLarge()
                : rejection;
        return await SubmitAsync(http, submitter, body.Memory, pseudonyms, options.Value);
    }

    /// <param name="pseudonyms">Null to leave the request's user id as it is.</param>
    public static async Task<Results<JsonHttpResult<JobAccepted>, Problem>> SubmitAsync(
        HttpContext http,
        JobSubmitter submitter,
        ReadOnlyMemory<byte> json,
        Pseudonyms? pseudonyms,
        IngestOptions options
    )
    {
        if (AnalysisRequestReader.Read(json.Span, out var request) is { } fault)
            return new Problem(fault.Reason == AnalysisFaultCode.TooLarge ? 413 : 400, fault.Code, fault.Message)
            {
                Parameter = fault.Path.Length > 0 ? fault.Path : null,
            };
        var id = request!.RequestId ?? Guid.CreateVersion7().ToString();
        if (id is "." or "..")
            return InvalidId("request_id must not be . or .., because it becomes the last segment of the job's URL.");
        if (id.StartsWith(Topics.ScheduledRequests, StringComparison.Ordinal))
            return InvalidId(
                $"request_id must not start with {Topics.ScheduledRequests}, which is reserved for schedules."
            );
        var pseudonymized = pseudonyms?.ApplyToAnalysisJobs(http.Tenant(), json) ?? json;
        var job = new NewJob(
            new JobKey(http.Tenant(), id),
            SHA256.HashData(pseudonymized.Span),
            request.Algorithm,
            request.Priority
        );
        var (submission, state, error, isTooLarge) = await submitter.SubmitAsync(
            job,
            pseudonymized,
            http.RequestAborted
        );
        if (submission == Submission.Conflict)
            return new Problem(
                409,
                "request_conflict",
                $"A job with the request_id {id} and different content already exists. Use another request_id."
            )
            {
                Parameter = "/request_id",
            };
        if (isTooLarge)
            return new Problem(413, "too_large", $"The job exceeds {error}. Use POST analyze for larger requests.");
        if (error is not null)
            return new Problem(
                503,
                "broker_unavailable",
                $"Kafka did not acknowledge the job ({error}). Retry the request later."
            )
            {
                RetryAfter = options.RetryAfter,
            };
        var location = $"/api/v1/task/{Uri.EscapeDataString(id)}";
        http.Response.Headers.Location = location;
        return TypedResults.Json(new JobAccepted(id, id, state.Name(), location), ApiJson.Options, statusCode: 202);
    }

    static Problem InvalidId(string detail) => new(400, "invalid_request", detail) { Parameter = "/request_id" };

    public static Problem TooLarge() =>
        new(
            413,
            "too_large",
            $"A job's request is limited to {JobLimits.MaxRequestBytes} bytes. Use POST analyze for larger requests."
        );

    static async Task<Results<JsonHttpResult<JobDetails>, Problem>> GetAsync(
        [FromRoute] string id,
        HttpContext http,
        JobReader jobs,
        JobCompletionPoller poller,
        [Range(0, 60), Description("How many seconds to wait for the job to finish, up to 60.")] double? wait
    )
    {
        var key = GetJobKey(http, id);
        if (wait > 0)
            await poller.WaitAsync(key, TimeSpan.FromSeconds(wait.Value), http.RequestAborted);
        return await jobs.FindAsync(key, http.RequestAborted) is { } job
            ? TypedResults.Json(job, ApiJson.Options)
            : NotFound();
    }

    static async Task<Results<JsonHttpResult<JobDetails>, Problem>> CancelAsync(
        [FromRoute] string id,
        HttpContext http,
        JobReader jobs,
        JobSubmissionStore submissions
    )
    {
        var key = GetJobKey(http, id);
        var cancelled = await submissions.CancelAsync(key, http.RequestAborted);
        if (await jobs.FindAsync(key, http.RequestAborted) is not { } job)
            return NotFound();
        return cancelled || job.Status == TaskState.Cancelled.Name()
            ? TypedResults.Json(job, ApiJson.Options)
            : new Problem(409, "task_ended", $"The job can't be cancelled because it is already {job.Status}.");
    }

    /// <summary>
    /// Reads the job id from the raw path, because %2F and %252F look the same in the decoded path. NUL is replaced,
    /// because PostgreSQL can't store it and no job id contains it.
    /// </summary>
    public static JobKey GetJobKey(HttpContext http, string id, int trailingSegments = 0) =>
        new(http.Tenant(), (http.GetRawSegment(trailingSegments) ?? id).Replace('\0', '\uFFFD'));

    public static Problem NotFound() =>
        new(404, "no_such_task", "No job has this id. Finished jobs are deleted after their retention period.");
}
