using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Confluent.Kafka;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Pipeline.Analysis.Gateway;
using Pipeline.Analysis.Transforms;
using Pipeline.Contracts.Analysis;
using Pipeline.Features.Transforms;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Ingest.Kafka;
using Pipeline.Metrics;
using Pipeline.Operations.DeadLetters;
using Pipeline.Operations.DeadLetters.Redrive;
using Pipeline.Operations.Instances;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Ingest.Transforms;

static class TransformEndpoints
{
    const int LimitMax = 1000,
        BodyBytesMax = 8 << 20;

    public static void AddTransforms(this IServiceCollection services)
    {
        services.AddSingleton<MappingStore>().AddSingleton<MappedLagReader>().AddSingleton<MappedRecordReader>();
        services.AddSingleton<RemoteTransforms>().AddOnQueryPool<Trial>();
        services
            .AddSingleton<TombstoneReader>()
            .AddSingleton<DeadLetterWriter>()
            .AddSingleton<IMappedRedriver, MappedRedriver>();
    }

    public static void MapTransformTrials(this IEndpointRouteBuilder operations) =>
        operations
            .MapLazyPost("transforms/{name}/trial", TryAsync)
            .WithName("TryTransform")
            .WithSummary(
                "Run a transform on the JSON records in the body, a topic's latest records or stored events, and store nothing"
            )
            .Produces<TrialResponse>()
            .ProducesProblems(400, 403, 413, 503);

    public static void MapMappedTopics(this IEndpointRouteBuilder operations) =>
        operations
            .MapLazyDelete("mapped-topics/{topic}", ForgetAsync)
            .WithName("ForgetMappedTopic")
            .WithSummary("Stop counting the backlog of a topic that no processor maps any more")
            .Produces<MappedTopic>()
            .ProducesProblems(404, 503);

    static async Task<Results<JsonHttpResult<MappedTopic>, Problem>> ForgetAsync(
        string topic,
        HttpContext http,
        MappingStore store
    ) =>
        !topic.Contains('\0', StringComparison.Ordinal)
        && await store.ForgetAsync(topic, http.RequestAborted) is { } forgotten
            ? TypedResults.Json(forgotten, ApiJson.Options)
            : new Problem(404, "not_found", "No processor has mapped a topic with this name.");

    static async Task<Results<JsonHttpResult<TrialResponse>, Problem>> TryAsync(
        string name,
        HttpContext http,
        Trial trial,
        EnginePool engines,
        TopicDirectory topics,
        [Description("Map this topic's latest records. It needs a key for all tenants.")] string? topic,
        [Description("Repair the latest stored events.")] bool? stored,
        [Description("Repair stored events whose own time is this RFC 3339 time or later.")] Instant? from,
        [Description("Repair stored events whose own time is before this one.")] Instant? to,
        [FromQuery(Name = "event_id"), Description("Repair the stored event with this id.")] Guid? eventId,
        [Description("The tenant of the events. Default: the tenant of this request.")] string? tenant,
        [Range(1, LimitMax), Description("The most records to try. Default: 1,000 of a body, and otherwise 10.")]
            int? limit
    )
    {
        if (!TransformName.IsValid(name))
            return Problem.InvalidParameter("name", TransformName.Requirement);
        if (DeadLetterQuery.CheckTenant(http, tenant) is { } foreign)
            return foreign;
        if (topic is not null && http.Caller().Tenant is not null)
            return new Problem(
                403,
                "tenant_bound",
                "A topic can have any tenant's records, so reading it needs a key for all tenants."
            );
        // They still have the records of erased people.
        if (
            topic is not null
            && (await topics.ListAsync(http.RequestAborted)).Exists(t => t.Name == topic && t.Holds != TopicUse.Mapped)
        )
            return Problem.InvalidParameter("topic", "can't be one of Pipeline's own topics.");
        using var body = new RequestBody(engines.Budget, BodyBytesMax);
        if (await body.ReadAsync(http.Request, http.RequestAborted) is { } unreadable)
            return unreadable;
        var isStored = stored == true || from is not null || to is not null || eventId is not null;
        if ((bool[])[body.Length > 0, topic is not null, isStored] is var sources && sources.Count(true) != 1)
            return new Problem(
                400,
                "invalid_source",
                "Give exactly one source: JSON records in the body, a topic, or stored events."
            );
        var request = new TrialRequest(name, tenant ?? http.Tenant(), limit ?? (body.Length > 0 ? LimitMax : 10));
        try
        {
            return TypedResults.Json(
                await (
                    isStored
                        ? trial.RepairAsync(
                            request,
                            from?.Utc ?? TimeLimits.Beginning,
                            to?.Utc ?? TimeLimits.End,
                            eventId,
                            http.RequestAborted
                        )
                    : topic is not null ? trial.MapTopicAsync(request, topic, http.RequestAborted)
                    : trial.MapFileAsync(request, body.Memory, http.RequestAborted)
                ),
                ApiJson.Options
            );
        }
        catch (TransformUnavailableException e)
        {
            return new Problem(503, "transform_unavailable", e.Message);
        }
        catch (KafkaException e)
        {
            return e.Error.Code is ErrorCode.UnknownTopicOrPart or ErrorCode.TopicException
                ? Problem.InvalidParameter("topic", "must name a topic that exists.")
                : new Problem(503, "broker_unavailable", $"The topic could not be read: {e.Error.Reason}");
        }
    }
}
