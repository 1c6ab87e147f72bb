using System.Text;
using System.Text.Json;
using Pipeline.Contracts.Events;
using Pipeline.Contracts.Ids;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>The task that an event names, and what it says of it.</summary>
sealed record TaskPart(string TaskId, TaskAction Action, string? Assignee, bool Resets)
{
    /// <returns>Null where it names none.</returns>
    public static TaskPart? Read(in ParsedEvent parsed, ReadOnlySpan<byte> text)
    {
        var action = TaskActions.Of(parsed, text);
        return TaskIdOf(parsed, text, Encoding.UTF8.GetString) is { } task
            ? new TaskPart(
                task,
                action,
                action == TaskAction.Assign
                && IdOf(parsed[DataField.Assignee], text, Encoding.UTF8.GetString) is { } assignee
                    ? IdText.Normal(assignee)
                    : null,
                action == TaskAction.Create && parsed[DataField.Reset].Kind == JsonTokenType.True
            )
            : null;
    }

    public static string? TaskIdOf(in ParsedEvent parsed, ReadOnlySpan<byte> text, TextOf textOf) =>
        IdOf(parsed.Type == EventType.TaskStatus ? parsed[DataField.TaskId] : parsed.TaskId, text, textOf);

    /// <returns>Null for anything that is no id.</returns>
    static string? IdOf(Token token, ReadOnlySpan<byte> body, TextOf textOf)
    {
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        return
            token.Kind == JsonTokenType.String
            && !JsonStrings.CheckKey(token, body, "").Exists
            && JsonStrings.TryDecodeKey(token, body, scratch, out var text)
            ? textOf(text)
            : null;
    }
}

/// <summary>An event of a task.</summary>
/// <param name="BegunUs">Null where it takes no time.</param>
/// <param name="IsChange">Whether it added, changed or deleted an object.</param>
sealed record FollowedEvent(
    AnnotationTaskKey Task,
    string UserId,
    string Tool,
    Guid EventId,
    long OccurredAtUs,
    long? BegunUs,
    TaskAction Action,
    string? Assignee,
    bool IsChange
)
{
    public string? SubmissionId { get; init; }

    /// <inheritdoc cref="TaskStep.Resets"/>
    public bool Resets { get; init; }

    /// <inheritdoc cref="TaskStep.ReceivedAtUs"/>
    public long? ReceivedAtUs { get; init; }

    /// <summary>Whether a verdict, or whether somebody reviews, may depend on it.</summary>
    public bool IsTurn =>
        IsChange
        || Action.IsVerdict()
        || Action
            is TaskAction.Submit
                or TaskAction.Resubmit
                or TaskAction.Complete
                or TaskAction.Skip
                or TaskAction.Reopen;

    /// <param name="rules">Those by which the event was counted.</param>
    /// <returns>Null where it names no task.</returns>
    public static FollowedEvent? Of(Pipeline.Sinks.Redaction.StoredEvent stored, CountingRules rules)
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
                row.TakesTime ? rules.BeginUs(row) : null,
                task.Action,
                task.Assignee,
                row.IsChange
            )
            {
                SubmissionId = row.SubmissionId,
                Resets = task.Resets,
                ReceivedAtUs = task.Resets || task.Action == TaskAction.Delete ? row.ReceivedAtUs : null,
            };
    }
}
