namespace Pipeline.Features.Progress.AnnotationTasks;

/// <param name="State">to_do, in_work, submitted, accepted, returned or skipped.</param>
/// <param name="UserId">Who moved the task to this state; null for an erased user.</param>
/// <param name="SubmittedAt">The time of the first submission.</param>
/// <param name="AnnotatingS">The active time of all users, excluding reviews.</param>
/// <param name="SinceTimeUnknown">Whether the current state is from a table row with only a date.</param>
sealed record AnnotationTask(
    string TaskId,
    string State,
    DateTime Since,
    string? UserId,
    string? UserName,
    string? Assignee,
    string? AssigneeName,
    DateTime? SubmittedAt,
    string? SubmittedBy,
    string? SubmittedByName,
    int AnnotatingS,
    int ReviewingS,
    bool SinceTimeUnknown
);

/// <param name="NextCursor">Pass it as <c>cursor</c> to get the next page; null on the last page.</param>
sealed record AnnotationTaskList(
    string ProjectId,
    string? ProjectName,
    IReadOnlyList<AnnotationTask> Tasks,
    string? NextCursor
);

/// <param name="TimeUnknown">Whether the change is from a table row with only a date.</param>
sealed record TaskChange(DateTime At, string State, string? UserId, string? UserName, bool TimeUnknown);

/// <param name="Verdict">accepted, fixed or returned; null until the submission is reviewed.</param>
/// <param name="SubmissionId">The event's data.submissionId; null if it had none.</param>
/// <param name="Comment">The data.comment or data.reason of the verdict.</param>
/// <param name="TimeUnknown">Whether the submission is from a table row with only a date.</param>
/// <param name="JudgedTimeUnknown">Whether the verdict is from a table row with only a date.</param>
sealed record TaskSubmission(
    DateTime At,
    string? UserId,
    string? UserName,
    string? Verdict,
    DateTime? JudgedAt,
    string? JudgedBy,
    string? JudgedByName,
    string? SubmissionId,
    string? Comment,
    bool TimeUnknown,
    bool JudgedTimeUnknown
);

sealed record TaskPersonTime(string UserId, string? UserName, int AnnotatingS, int ReviewingS);

/// <summary>One task with its history, its submissions and each user's time.</summary>
sealed record AnnotationTaskDetails(
    string ProjectId,
    string? ProjectName,
    AnnotationTask Task,
    IReadOnlyList<TaskChange> History,
    IReadOnlyList<TaskSubmission> Submissions,
    IReadOnlyList<TaskPersonTime> People
);

/// <summary>Turns rows into responses and adds the users' names.</summary>
sealed class TaskResponses(IReadOnlyDictionary<string, string> userNames)
{
    public static string Format(TaskPhase state) => JsonNamingPolicy.SnakeCaseLower.ConvertName(state.ToString());

    public AnnotationTask Of(TaskStateRow task) =>
        new(
            task.TaskId,
            Format(task.State),
            task.Since,
            task.UserId,
            Name(task.UserId),
            task.Assignee,
            Name(task.Assignee),
            task.SubmittedAt,
            task.SubmittedBy,
            Name(task.SubmittedBy),
            task.AnnotatedS,
            task.ReviewedS,
            task.SinceTimeUnknown
        );

    public AnnotationTaskDetails Of(
        TaskDetailRows rows,
        string projectId,
        string? projectName,
        Func<TaskSubmissionRow, string?> commentOf
    ) =>
        new(
            projectId,
            projectName,
            Of(rows.Current),
            [.. rows.Moves.Select(m => new TaskChange(m.At, Format(m.State), m.UserId, Name(m.UserId), m.TimeUnknown))],
            [
                .. rows.Submissions.Select(s => new TaskSubmission(
                    s.At,
                    s.UserId,
                    Name(s.UserId),
                    s.Outcome?.ToString().ToLowerInvariant(),
                    s.JudgedAt,
                    s.JudgedBy,
                    Name(s.JudgedBy),
                    s.SubmissionId,
                    commentOf(s),
                    s.TimeUnknown,
                    s.JudgedTimeUnknown
                )),
            ],
            [.. rows.People.Select(p => new TaskPersonTime(p.UserId, Name(p.UserId), p.AnnotatedS, p.ReviewedS))]
        );

    string? Name(string? userId) => userId is null ? null : userNames.GetValueOrDefault(userId);
}
