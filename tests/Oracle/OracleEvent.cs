using System.Text;
using System.Text.Json;

namespace Pipeline.Oracle;

/// <summary>A parsed event, with its time corrected for clock skew.</summary>
sealed record OracleEvent
{
    const long AheadToleratedUs = 5 * Times.SecondUs,
        BehindToleratedUs = 300 * Times.SecondUs,
        DayUs = 24 * 3600 * Times.SecondUs;
    const double FpsMax = 1_000_000;
    static readonly long Year2000Us = Times.Parse("2000-01-01T00:00:00Z");
    static readonly string[] TypesWithDuration = ["annotation", "task_status", "tool_efficiency", "user_interaction"];

    /// <summary>In lowercase, so that text order equals byte order.</summary>
    public required string Id { get; init; }
    public required string Type { get; init; }
    public required string User { get; init; }
    public required string Project { get; init; }
    public string? Tool { get; init; }

    /// <summary>occurred_at.</summary>
    public long At { get; init; }
    public bool IsCorrected { get; init; }
    public long ReceivedAt { get; init; }
    public long? SentAt { get; init; }

    /// <summary>
    /// <c>data.type</c> of annotation and task_status events, <c>data.action</c> of tool_efficiency events.
    /// </summary>
    public string? Action { get; init; }
    public string? AnnotationType { get; init; }
    public string? ObjectId { get; init; }
    public string? Source { get; init; }
    public string? TaskId { get; init; }
    public string? SubmissionId { get; init; }
    public bool IsReset { get; init; }

    /// <summary>
    /// The event's task: <c>data.taskId</c> for task_status events, and <c>task_id</c> for all others.
    /// </summary>
    public string? Task { get; init; }
    public bool Succeeded { get; init; }

    /// <summary>In whole microseconds. Null if the duration is missing or out of range.</summary>
    public long? DurationUs { get; init; }
    public bool IsOutlier { get; init; }

    /// <summary>Null if the frame rate is missing or out of range.</summary>
    public decimal? Fps { get; init; }

    /// <summary>Whether the event was erased. Its user is then unknown, and it counts for no user.</summary>
    public bool IsErased { get; init; }

    /// <summary>
    /// The index of the erasure. A person's events from different erasures can't be linked to each other.
    /// </summary>
    public int Erasure { get; init; }

    public bool IsAnnotation => Type == "annotation";

    /// <summary>
    /// How long before <see cref="At"/> the event starts to occupy slots. Some clients report a whole session as a
    /// task's duration, so a task event occupies only its last slot.
    /// </summary>
    public long OccupiedUs => Type == "task_status" || IsWithoutIdle ? 0 : DurationUs ?? 0;

    /// <summary>
    /// Whether the duration excludes idle time. It is unknown when in the interval that idle time occurred.
    /// </summary>
    public bool IsWithoutIdle { get; init; }

    /// <summary>Whether the sender marked an interaction or a tool's action as happening without the user.</summary>
    public bool IsUnattended { get; init; }

    /// <summary>Task management events and unattended events don't count as working time.</summary>
    public bool TakesTime => !IsUnattended && !Is("task_status", "create", "assign", "prefill", "reopen", "delete");

    /// <summary>Whether the event occupies slots of active time.</summary>
    public bool IsWork => TypesWithDuration.Contains(Type) && TakesTime;

    public bool IsCompletion => Is("annotation", "create", "complete") && Succeeded;

    public bool IsChange => Is("annotation", "update", "modify", "delete");

    public bool Is(string type, params ReadOnlySpan<string> actions) => Type == type && actions.Contains(Action);

    public static OracleEvent Read(TraceEvent e)
    {
        using var json = JsonDocument.Parse(e.Bytes);
        var root = json.RootElement;
        var fields = root.GetProperty("data");
        var type = Text(root, "event_type")!;
        var (received, sent, attempt) = (Times.Us(e.ReceivedAt), Us(e.SentAt), Us(e.AttemptSentAt));
        var (at, isCorrected) = OccurredAt(
            Times.Parse(Text(root, "timestamp")!),
            Skew(sent, attempt, received),
            received
        );
        var isUnknown =
            fields.TryGetProperty("durationUnknown", out var unknown) && unknown.ValueKind == JsonValueKind.True;
        var duration = TypesWithDuration.Contains(type) && !isUnknown ? Number(fields, "duration") : null;
        var id = Text(root, "event_id") is { } named
            ? Guid.Parse(named)
            : e.DerivedId
                ?? throw new ArgumentException("The event has neither an event_id nor a DerivedId.", nameof(e));
        return new OracleEvent
        {
            Id = id.ToString("D"),
            Type = type,
            User = Text(root, "user_id")!,
            Project = Text(root, "project_id")!,
            Tool = Text(root, "tool") ?? e.BatchTool,
            At = at,
            IsCorrected = isCorrected,
            ReceivedAt = received,
            SentAt = sent ?? attempt,
            Action = type == "tool_efficiency" ? ToolAction(Text(fields, "action")) : Text(fields, "type"),
            AnnotationType = type == "annotation" ? Text(fields, "annotationType") : null,
            ObjectId = type == "annotation" ? Text(fields, "objectId") : null,
            Source = type == "annotation" ? Text(fields, "source") : null,
            TaskId = type == "task_status" ? Text(fields, "taskId") : null,
            Task = type == "task_status" ? Text(fields, "taskId") : Text(root, "task_id"),
            SubmissionId = Number(fields, "submissionId")?.GetRawText()
                ?? (Text(fields, "submissionId") is { Length: > 0 } own ? own : null),
            IsReset =
                Text(fields, "type") == "create"
                && fields.TryGetProperty("reset", out var reset)
                && reset.ValueKind == JsonValueKind.True,
            IsWithoutIdle = type == "annotation" && Number(fields, "idleMs") is not null,
            IsUnattended =
                type is "user_interaction" or "tool_efficiency"
                && fields.TryGetProperty("unattended", out var unattended)
                && unattended.ValueKind == JsonValueKind.True,
            Succeeded = fields.TryGetProperty("success", out var success) && success.ValueKind == JsonValueKind.True,
            DurationUs =
                duration is { } d && IsInRange(d, e.DurationMsMax)
                    ? (long)decimal.Floor((Exact(d) * 1000) + 0.5m)
                    : null,
            IsOutlier = duration is { } o && !IsInRange(o, e.DurationMsMax),
            Fps =
                type == "performance" && Number(fields, "fps") is { } fps && IsInRange(fps, FpsMax) ? Exact(fps) : null,
        };
    }

    static string? ToolAction(string? action) =>
        action switch
        {
            "image_load" or "text_load" or "point_cloud_loading" => "load",
            "annotation_save" => "save",
            _ => action,
        };

    static long? Us(DateTimeOffset? time) => time is { } t ? Times.Us(t) : null;

    /// <summary>
    /// How far the sender's clock is known to be ahead. A clock that is behind can be detected only from the send time
    /// of the request itself.
    /// </summary>
    static long Skew(long? sentAt, long? attemptSentAt, long receivedAt)
    {
        if (attemptSentAt is { } attempt)
            return attempt - receivedAt > AheadToleratedUs || receivedAt - attempt > BehindToleratedUs
                ? attempt - receivedAt
                : 0;
        return sentAt is { } sent && sent - receivedAt > AheadToleratedUs ? sent - receivedAt : 0;
    }

    static (long At, bool IsCorrected) OccurredAt(long timestamp, long skew, long receivedAt)
    {
        var at = timestamp - skew;
        return at >= Year2000Us && at <= receivedAt + DayUs
            ? (at, skew != 0)
            : throw new ArgumentException(
                $"{Times.At(at):O} is not valid for an event received at {Times.At(receivedAt):O}."
            );
    }

    /// <summary>
    /// The contract allows any float64, so the range is checked as a double. Only values in range must be exact.
    /// </summary>
    static bool IsInRange(JsonElement number, double max) =>
        number.GetDouble() is var value && value >= 0 && value <= max;

    static decimal Exact(JsonElement number) =>
        number.TryGetDecimal(out var value) ? value : (decimal)number.GetDouble();

    static JsonElement? Number(JsonElement parent, string name) =>
        parent.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.Number ? value.Clone() : null;

    static string? Text(JsonElement parent, string name) =>
        parent.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String
            ? value.GetString()
            : null;
}

/// <summary>The order that decides which of several events is the first.</summary>
sealed class EventOrder : IComparer<OracleEvent>
{
    public static readonly EventOrder Instance = new();

    public int Compare(OracleEvent? x, OracleEvent? y)
    {
        var byTime = x!.At.CompareTo(y!.At);
        var byUser = Encoding.UTF8.GetBytes(x.User).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(y.User));
        return byTime != 0 ? byTime
            : byUser != 0 ? byUser
            : string.CompareOrdinal(x.Id, y.Id);
    }
}
