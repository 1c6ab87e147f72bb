using System.Text.Json;

namespace Pipeline.Contracts.Events;

/// <summary>What a task_status event says became of its task. The numbers are stored.</summary>
public enum TaskAction : byte
{
    /// <summary>An event of another type, or a word that the contract does not know.</summary>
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

    /// <summary>A submission that is known not to be the first.</summary>
    Resubmit,

    /// <summary>The task got labels that no person made, such as imported ones.</summary>
    Prefill,

    /// <summary>The task is to do again, whatever its state.</summary>
    Reopen,
    Delete,

    /// <summary>A reviewer corrected the submission, so accepting it counts as a fix.</summary>
    ReviewFix,
}

public static class TaskActions
{
    static readonly (byte[] Word, TaskAction Action)[] Words =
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
        foreach (var (word, action) in Words)
            if (name.SequenceEqual(word))
                return action;
        return TaskAction.None;
    }

    /// <summary><c>data.submissionId</c> of a task_status event. As in other ids, an integer is read as text.</summary>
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

    /// <summary>Whether it says if a submission is good.</summary>
    public static bool IsVerdict(this TaskAction action) => action is TaskAction.MarkValid or TaskAction.MarkInvalid;
}
