using Microsoft.Extensions.Options;

namespace Pipeline.Ingest.Backlog;

/// <summary>Rejects a batch without reading its body if the backlog of every partition is full.</summary>
sealed class BacklogFilter(TopicBacklog backlog, IngestMetrics metrics, IOptions<IngestOptions> options)
    : IEndpointFilter
{
    public const string Code = "backlog_full";

    public const string Detail =
        "The backlog is full: new events would make Kafka delete events that are not in PostgreSQL yet.";

    public static Problem CreateProblem(IngestOptions options) =>
        new(503, Code, $"{Detail} No event was accepted. Resend the batch later.") { RetryAfter = options.RetryAfter };

    public ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        if (backlog.Capacity is not { IsFull: true })
            return next(context);
        metrics.RecordRejectedBatch(context.HttpContext.Tenant(), Code);
        return new(CreateProblem(options.Value));
    }
}
