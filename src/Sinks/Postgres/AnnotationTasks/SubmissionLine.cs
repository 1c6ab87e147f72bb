using Pipeline.Contracts.Events;
using Pipeline.Metrics;

namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>The submissions and verdicts of a task that have the same submission id, or that have none.</summary>
sealed class SubmissionLine
{
    /// <summary>The state that the task would have if this were its only line.</summary>
    public TaskPhase? State { get; set; }

    public TaskEnd? Latest { get; private set; }

    public TaskStep? LastVerdict { get; private set; }

    /// <summary>Takes over a submission that was stored without an id, such as one from an earlier release.</summary>
    public void Continue(TaskEnd submission) => Latest = submission;

    /// <summary>Whether a submit is the second half of what the same person's complete began.</summary>
    public bool IsOfLastComplete(TaskStep step) =>
        State == TaskPhase.Submitted
        && Latest is { Step: { Action: TaskAction.Complete } complete, Verdict: null }
        && complete.Person.Key == step.Person.Key;

    public TaskEnd Submit(TaskStep step)
    {
        var last = Latest;
        var others = last?.Step.Person.Key == step.Person.Key ? last.Corrects : last;
        return Latest = new TaskEnd(step, others?.Verdict is null ? others : null);
    }

    /// <summary>Correcting one's own submission isn't a fix.</summary>
    public void Fix(TaskStep step)
    {
        if (Latest is { } last && last.Step.Person.Key != step.Person.Key)
            last.IsFixed = true;
    }

    public void Judge(TaskStep verdict)
    {
        LastVerdict = verdict;
        if (Latest is not { } last)
            return;
        var judged = last.Corrects is { } other && last.Step.Person.Key == verdict.Person.Key ? other : last;
        judged.Verdict = verdict;
        judged.Outcome =
            verdict.Action == TaskAction.MarkInvalid ? TaskOutcome.Returned
            : judged != last || judged.IsFixed ? TaskOutcome.Fixed
            : TaskOutcome.Accepted;
    }
}
