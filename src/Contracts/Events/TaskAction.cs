namespace Pipeline.Contracts.Events;

/// <summary>The action that a task_status event reports. The numeric values are stored and must not change.</summary>
enum TaskAction : byte
{
    /// <summary>The event has another type, or its action isn't recognized.</summary>
    None,
    Create,
    Assign,
    Start,
    Pause,
    Resume,
    Modify,
    Complete,
    Submit,
    Skip,
    MarkValid,
    MarkInvalid,

    /// <summary>A submission that the sender knows isn't the first.</summary>
    Resubmit,

    /// <summary>The task received labels without an annotator, for example from an import.</summary>
    Prefill,

    /// <summary>The task must be done again, regardless of its current state.</summary>
    Reopen,
    Delete,

    /// <summary>A reviewer corrected the submission. If it is then accepted, it counts as fixed.</summary>
    ReviewFix,
}

static class TaskActions
{
    static readonly (byte[] Word, TaskAction Action)[] ActionNames =
    [
        ("create"u8.ToArray(), TaskAction.Create),
        ("assign"u8.ToArray(), TaskAction.Assign),
        ("start"u8.ToArray(), TaskAction.Start),
        ("pause"u8.ToArray(), TaskAction.Pause),
        ("resume"u8.ToArray(), TaskAction.Resume),
        ("modify"u8.ToArray(), TaskAction.Modify),
        ("complete"u8.ToArray(), TaskAction.Complete),
        ("submit"u8.ToArray(), TaskAction.Submit),
        ("skip"u8.ToArray(), TaskAction.Skip),
        ("mark_valid"u8.ToArray(), TaskAction.MarkValid),
        ("mark_invalid"u8.ToArray(), TaskAction.MarkInvalid),
        ("resubmit"u8.ToArray(), TaskAction.Resubmit),
        ("prefill"u8.ToArray(), TaskAction.Prefill),
        ("reopen"u8.ToArray(), TaskAction.Reopen),
        ("delete"u8.ToArray(), TaskAction.Delete),
        ("review_fix"u8.ToArray(), TaskAction.ReviewFix),
    ];

    public static TaskAction Of(in ParsedEvent parsed, ReadOnlySpan<byte> body)
    {
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        var token = parsed[DataField.Type];
        if (
            parsed.Type != EventType.TaskStatus
            || token.Kind != JsonTokenType.String
            || !JsonStrings.TryDecodeKey(token, body, scratch, out var name)
        )
            return TaskAction.None;
        foreach (var (actionName, action) in ActionNames)
            if (name.SequenceEqual(actionName))
                return action;
        return TaskAction.None;
    }

    /// <summary>Returns <c>data.submissionId</c> of a task_status event. An integer is converted to a string.</summary>
    /// <returns>Null if there is none, or if it isn't a valid id.</returns>
    public static string? SubmissionIdOf(in ParsedEvent parsed, ReadOnlySpan<byte> body)
    {
        var token = parsed[DataField.SubmissionId];
        var isId =
            token.Kind == JsonTokenType.String
            || (token.Kind == JsonTokenType.Number && token.Raw(body).IndexOfAny(".eE"u8) < 0);
        return parsed.Type == EventType.TaskStatus && isId && !JsonStrings.CheckKey(token, body, "").Exists
            ? JsonStrings.GetString(token, body)
            : null;
    }

    /// <summary>Returns whether the action accepts or rejects a submission.</summary>
    public static bool IsVerdict(this TaskAction action) => action is TaskAction.MarkValid or TaskAction.MarkInvalid;
}
