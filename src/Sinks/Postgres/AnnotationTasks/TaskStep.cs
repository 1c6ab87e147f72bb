using Pipeline.Sinks.Postgres.Events.Subjects;

namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>A person who took part in a task.</summary>
/// <param name="UserId">Null for a person who was erased.</param>
/// <param name="Key">Identifies the person within one task, even after an erasure.</param>
readonly record struct TaskPerson(string? UserId, string Key)
{
    /// <summary>An erased person's key starts with a control character, so it can't collide with a user id.</summary>
    public static TaskPerson Create(string? userId, Guid? pseudonym) => new(userId, userId ?? $"\u0001{pseudonym}");
}

/// <summary>One action on an annotation task, from a task_status event.</summary>
sealed record TaskStep(long AtUs, Guid EventId, TaskAction Action, TaskPerson Person, string? Assignee, string Tool)
{
    public string? SubmissionId { get; init; }

    /// <summary>Whether the step creates a new task even if the id is already in use.</summary>
    public bool Resets { get; init; }

    /// <summary>When the event was received. Set only for a delete or a reset.</summary>
    public long? ReceivedAtUs { get; init; }

    /// <summary>Breaks ties in time, so that verdicts, reopens and deletes follow the steps they affect.</summary>
    int Rank =>
        Action switch
        {
            TaskAction.Create when Resets => 0,
            TaskAction.MarkValid or TaskAction.MarkInvalid => 2,
            TaskAction.Reopen => 3,
            TaskAction.Delete => 4,
            _ => 1,
        };

    /// <summary>The order in which steps are applied.</summary>
    public static int Compare(TaskStep a, TaskStep b)
    {
        var timeOrder = (a.AtUs, a.Rank).CompareTo((b.AtUs, b.Rank));
        if (timeOrder != 0)
            return timeOrder;
        var personOrder = Utf8Order.Compare(a.Person.Key, b.Person.Key);
        return personOrder != 0 ? personOrder : a.EventId.CompareTo(b.EventId);
    }
}

/// <summary>A state transition of a task.</summary>
/// <param name="Before">The previous state, or null for the first transition.</param>
/// <param name="IsAcceptedAgain">
/// Whether a task with submission ids becomes accepted once more. Project progress counts only the first time.
/// </param>
readonly record struct TaskTransition(
    long AtUs,
    TaskPhase? Before,
    TaskPhase State,
    string? UserId,
    bool IsAcceptedAgain
);

/// <summary>One attempt at a task: either a submission with its latest verdict, or a skip.</summary>
sealed class TaskAttempt(TaskStep step, TaskAttempt? corrects)
{
    public TaskStep Step { get; } = step;

    /// <summary>
    /// Another person's submission that this one corrects. A verdict by the correcting person applies to that
    /// submission.
    /// </summary>
    public TaskAttempt? Corrects { get; } = corrects;

    /// <summary>Whether a reviewer has reported a correction.</summary>
    public bool IsFixed { get; internal set; }

    /// <summary>Null without a verdict.</summary>
    public TaskOutcome? Outcome { get; internal set; }

    public TaskStep? Verdict { get; internal set; }
}
