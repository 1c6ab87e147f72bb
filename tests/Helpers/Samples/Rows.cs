using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Contracts.Events;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Helpers.Samples;

static class Rows
{
    /// <summary>A Monday, 2024-01-01T00:00:00Z.</summary>
    public const long Monday = 1_704_067_200_000_000;

    public static Guid Id(int n) => new($"{n:x8}-0000-4000-8000-000000000000");

    /// <summary>
    /// Builds an annotation event whose value contains its id. Use <paramref name="content"/> to vary the value.
    /// </summary>
    public static EventRow Row(
        long offset,
        Guid? id = null,
        string content = "1",
        string user = "u",
        string project = "p",
        double durationMs = 1000,
        string tenant = "default",
        long loggedAtUs = Monday,
        long occurredAtUs = Monday,
        string? value = null,
        bool success = true,
        string annotationType = "box",
        EventAction action = default,
        string? objectId = null,
        string? taskId = null
    )
    {
        var bytes = Encoding.UTF8.GetBytes(
            value
                ?? new JsonObject { ["id"] = (id ?? Id((int)offset)).ToString(), ["content"] = content }.ToJsonString()
        );
        return new EventRow
        {
            Offset = offset,
            EventId = id ?? Id((int)offset),
            Type = EventType.Annotation,
            OccurredAtUs = occurredAtUs,
            ReceivedAtUs = loggedAtUs,
            LoggedAtUs = loggedAtUs,
            Tenant = tenant,
            UserId = user,
            ProjectId = project,
            Tool = "tool",
            AnnotationType = annotationType,
            DurationMs = durationMs,
            Success = success,
            Action = action,
            ObjectId = objectId,
            TaskId = taskId,
            Header = new([1, 2]),
            RecordKey = new([3]),
            OtherHeaders = [new("empty", null)],
            Value = bytes,
        };
    }

    public static EventBatch Batch(long from, long next, params IEnumerable<EventRow> rows)
    {
        var batch = new EventBatch(from, "topic-tenant") { NextOffset = next };
        batch.Events.AddRange(rows);
        return batch;
    }

    public static DeadLetter DeadLetter(long offset, FaultReason reason = FaultReason.MalformedJson) =>
        new()
        {
            Offset = offset,
            Tenant = "default",
            Fault = new EventFault(reason, "data.duration"),
            Key = [1],
            Value = [0xFF, 0x00],
            Headers = [new("a\0b", [9]), new("n", null)],
            LoggedAtUs = Monday,
        };
}
