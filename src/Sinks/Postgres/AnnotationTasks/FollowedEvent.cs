using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>The annotation task that an event refers to, and the action that the event performs on it.</summary>
sealed record TaskReference(string TaskId, TaskAction Action, string? Assignee, bool Resets)
{
    /// <returns>Null if the event has no task id.</returns>
    public static TaskReference? Read(in ParsedEvent parsed, ReadOnlySpan<byte> text)
    {
        var action = TaskActions.Of(parsed, text);
        return ReadTaskId(parsed, text, Encoding.UTF8.GetString) is { } task
            ? new TaskReference(
                task,
                action,
                action == TaskAction.Assign
                && ReadId(parsed[DataField.Assignee], text, Encoding.UTF8.GetString) is { } assignee
                    ? IdText.Normal(assignee)
                    : null,
                action == TaskAction.Create && parsed[DataField.Reset].Kind == JsonTokenType.True
            )
            : null;
    }

    public static string? ReadTaskId(in ParsedEvent parsed, ReadOnlySpan<byte> text, Utf8Decoder decode) =>
        ReadId(parsed.Type == EventType.TaskStatus ? parsed[DataField.TaskId] : parsed.TaskId, text, decode);

    /// <returns>Null if the token isn't a valid id.</returns>
    static string? ReadId(Token token, ReadOnlySpan<byte> body, Utf8Decoder decode)
    {
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        return
            token.Kind == JsonTokenType.String
            && !JsonStrings.CheckKey(token, body, "").Exists
            && JsonStrings.TryDecodeKey(token, body, scratch, out var text)
            ? decode(text)
            : null;
    }
}

/// <summary>An event that belongs to an annotation task, with the fields that the task follower needs.</summary>
/// <param name="StartUs">The event's start, or null if it doesn't count as active time.</param>
/// <param name="ChangesObject">Whether the event added, changed or deleted an object.</param>
sealed record FollowedEvent(
    AnnotationTaskKey Task,
    string UserId,
    string Tool,
    Guid EventId,
    long OccurredAtUs,
    long? StartUs,
    TaskAction Action,
    string? Assignee,
    bool ChangesObject
)
{
    public string? SubmissionId { get; init; }

    /// <inheritdoc cref="TaskStep.Resets"/>
    public bool Resets { get; init; }

    /// <inheritdoc cref="TaskStep.ReceivedAtUs"/>
    public long? ReceivedAtUs { get; init; }

    /// <summary>Whether the event can affect a review's outcome, or who counts as a reviewer.</summary>
    public bool CanAffectReview =>
        ChangesObject
        || Action.IsVerdict()
        || Action
            is TaskAction.Submit
                or TaskAction.Resubmit
                or TaskAction.Complete
                or TaskAction.Skip
                or TaskAction.Reopen;

    /// <param name="rules">The rules that applied when the event was stored.</param>
    /// <returns>Null if the event has no task id, or its type doesn't count as work.</returns>
    public static FollowedEvent? FromStored(Pipeline.Sinks.Redaction.StoredEvent stored, CountingRules rules)
    {
        var row = stored.Row;
        return stored.Task is not { } task || row.Type > EventType.UserInteraction
            ? null
            : new FollowedEvent(
                new AnnotationTaskKey(row.Tenant, row.ProjectId, task.TaskId),
                row.UserId,
                row.Tool ?? "",
                row.EventId,
                row.OccurredAtUs,
                row.CountsAsActiveTime ? rules.GetStartUs(row) : null,
                task.Action,
                task.Assignee,
                row.ChangesObject
            )
            {
                SubmissionId = row.SubmissionId,
                Resets = task.Resets,
                ReceivedAtUs = task.Resets || task.Action == TaskAction.Delete ? row.ReceivedAtUs : null,
            };
    }
}
