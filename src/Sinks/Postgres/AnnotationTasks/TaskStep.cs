using Pipeline.Contracts.Events;
using Pipeline.Metrics;
using Pipeline.Sinks.Postgres.Events.Subjects;

namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>Somebody who had a part in a task.</summary>
/// <param name="UserId">Null for a person who was erased.</param>
/// <param name="Key">Tells people of one task apart, erased ones too.</param>
readonly record struct TaskPerson(string? UserId, string Key)
{
    /// <summary>No id has a control character.</summary>
    public static TaskPerson Of(string? userId, Guid? who) => new(userId, userId ?? $"\u0001{who}");
}

/// <summary>What one task_status event says.</summary>
sealed record TaskStep(long AtUs, Guid EventId, TaskAction Action, TaskPerson Person, string? Assignee, string Tool)
{
    public string? SubmissionId { get; init; }

    /// <summary>Whether it creates a new task even if the id is known.</summary>
    public bool Resets { get; init; }

    /// <summary>Set only for a delete or a reset.</summary>
    public long? ReceivedAtUs { get; init; }

    /// <summary>The order of steps with the same time. Verdicts and later ranks refer to what was there before.</summary>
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
        var times = (a.AtUs, a.Rank).CompareTo((b.AtUs, b.Rank));
        if (times != 0)
            return times;
        var people = Utf8Order.Compare(a.Person.Key, b.Person.Key);
        return people != 0 ? people : a.EventId.CompareTo(b.EventId);
    }
}

/// <summary>A task came to stand somewhere.</summary>
/// <param name="Before">Null for the first.</param>
/// <param name="IsAcceptedAgain">
/// Whether a task with submission ids becomes accepted once more. Project progress counts only the first time.
/// </param>
readonly record struct TaskMove(long AtUs, TaskPhase? Before, TaskPhase State, string? UserId, bool IsAcceptedAgain);

/// <summary>A submission and the last verdict on it, or a skip.</summary>
sealed class TaskEnd(TaskStep step, TaskEnd? corrects)
{
    public TaskStep Step { get; } = step;

    /// <summary>The submission of somebody else that this one corrects: its verdicts are the other one's.</summary>
    public TaskEnd? Corrects { get; } = corrects;

    /// <summary>Whether a reviewer has reported a correction.</summary>
    public bool IsFixed { get; internal set; }

    /// <summary>Null without a verdict.</summary>
    public TaskOutcome? Outcome { get; internal set; }

    public TaskStep? Verdict { get; internal set; }
}
