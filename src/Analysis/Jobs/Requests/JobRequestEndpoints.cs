using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Options;
using Pipeline.Hosting.Http;

namespace Pipeline.Analysis.Jobs.Requests;

/// <summary>Shows a job's request, and submits it again under a new id.</summary>
static class JobRequestEndpoints
{
    /// <summary>The extra space allowed for the new id. The largest request still fits in a Kafka record.</summary>
    const int MaxIdBytes = 2048;

    public static void MapJobRequests(this IEndpointRouteBuilder api)
    {
        api.MapLazyGet("task/{id}/request", GetAsync)
            .WithName("GetTaskRequest")
            .WithSummary("Get the request of an analysis job, as long as Kafka has it")
            .AddEndpointFilter<StoreFilter>()
            .Produces<JsonElement>()
            .ProducesProblems(400, 404, 409, 410, 503);
        api.MapLazyPost("task/{id}/resubmit", ResubmitAsync)
            .WithName("ResubmitTask")
            .WithSummary("Submit the request of an analysis job again under a new id")
            .AddEndpointFilter<StoreFilter>()
            .Produces<JobAccepted>(202)
            .ProducesProblems(400, 404, 409, 410, 413, 503);
    }

    static async Task<Results<FileContentHttpResult, Problem>> GetAsync(
        [FromRoute] string id,
        HttpContext http,
        JobRequestReader requests
    )
    {
        var (json, problem) = await requests.ReadAsync(
            JobEndpoints.GetJobKey(http, id, trailingSegments: 1),
            http.RequestAborted
        );
        return json is null ? problem! : TypedResults.Bytes(json, "application/json; charset=utf-8");
    }

    static async Task<Results<JsonHttpResult<JobAccepted>, Problem>> ResubmitAsync(
        [FromRoute] string id,
        HttpContext http,
        JobRequestReader requests,
        JobSubmitter submitter,
        IOptions<IngestOptions> options,
        [FromQuery(Name = "request_id")]
        [Description("The new job's id. With it, the call is safe to repeat. Default: a random id.")]
            string? newId
    )
    {
        var key = JobEndpoints.GetJobKey(http, id, trailingSegments: 1);
        if (newId == key.RequestId)
            return Problem.InvalidParameter("request_id", "must differ from the id of the job that you resubmit.");
        var (json, problem) = await requests.ReadAsync(key, http.RequestAborted);
        if (json is null)
            return problem!;
        var copy = WithId(json, newId ?? Guid.CreateVersion7().ToString());
        // The stored request is already pseudonymized. Doing that twice would yield a different user id.
        return copy.Length > JobLimits.MaxRequestBytes + MaxIdBytes
            ? JobEndpoints.TooLarge()
            : await JobEndpoints.SubmitAsync(http, submitter, copy, pseudonyms: null, options.Value);
    }

    /// <summary>Replaces the id. Other fields are copied verbatim, to avoid rounding and extra escaping.</summary>
    static byte[] WithId(byte[] json, string id)
    {
        using var request = JsonDocument.Parse(json);
        var others = request.RootElement.EnumerateObject().Where(field => !field.NameEquals("request_id"));
        return Encoding.UTF8.GetBytes($"{{\"request_id\":{JsonSerializer.Serialize(id)},{string.Join(',', others)}}}");
    }
}
