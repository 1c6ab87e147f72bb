namespace Pipeline.Features.Progress.AnnotationTasks;

/// <summary>The current state of a task, and the time spent on it so far.</summary>
/// <param name="UserId">Who moved it to this state; null for an erased user.</param>
/// <param name="SubmittedAt">The time of the first submission.</param>
sealed record TaskStateRow(
    string TaskId,
    TaskPhase State,
    DateTime Since,
    bool SinceTimeUnknown,
    string? UserId,
    string? Assignee,
    DateTime? SubmittedAt,
    string? SubmittedBy,
    int AnnotatedS,
    int ReviewedS
)
{
    public IEnumerable<string?> UserIds() => [UserId, Assignee, SubmittedBy];
}

sealed record TaskMoveRow(DateTime At, TaskPhase State, string? UserId, bool TimeUnknown);

/// <param name="Outcome">Null until the submission is reviewed.</param>
sealed record TaskSubmissionRow(
    DateTime At,
    string? UserId,
    TaskOutcome? Outcome,
    DateTime? JudgedAt,
    string? JudgedBy,
    string? SubmissionId,
    bool TimeUnknown,
    bool JudgedTimeUnknown
)
{
    public VerdictKey? Verdict(string projectId, string taskId) =>
        JudgedAt is { } at ? new(projectId, taskId, at, SubmissionId) : null;
}

sealed record TaskTimeRow(string UserId, int AnnotatedS, int ReviewedS);

sealed record TaskDetailRows(
    TaskStateRow Current,
    IReadOnlyList<TaskMoveRow> Moves,
    IReadOnlyList<TaskSubmissionRow> Submissions,
    IReadOnlyList<TaskTimeRow> People
)
{
    public IEnumerable<string?> UserIds() =>
        [
            .. Current.UserIds(),
            .. Moves.Select(m => m.UserId),
            .. Submissions.SelectMany(s => new[] { s.UserId, s.JudgedBy }),
            .. People.Select(p => p.UserId),
        ];
}

/// <param name="Search">Part of the task id.</param>
/// <param name="UserIds">
/// Every id of one user. Selects the tasks that the user was assigned, worked on, submitted or reviewed.
/// </param>
/// <param name="HidesOthers">
/// Whether to leave out other users' ids and time. Requires <paramref name="UserIds"/>.
/// </param>
sealed record TaskFilter(string? Search, TaskPhase? State, string[]? UserIds, bool HidesOthers = false);

/// <summary>Unlike other cursors, this one has always held its time in ticks.</summary>
sealed record TaskPageKey(DateTime Since, string TaskId) : IPageKey<TaskPageKey>
{
    public static int MaxParts => 3;

    public static TaskPageKey Of(TaskStateRow task) => new(task.Since, task.TaskId);

    public object[] ToParts() => ["task", Since.Ticks, TaskId];

    public static TaskPageKey? FromParts(string[] parts) =>
        parts is ["task", var since, var id]
        && Pager.ParseNumber(since) is >= 0 and var ticks
        && ticks <= DateTime.MaxValue.Ticks
        && IdRules.IsValid(id)
            ? new(new DateTime(ticks, DateTimeKind.Utc), id)
            : null;
}
