namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>The submissions and verdicts of one task that have the same submission id, or no id.</summary>
sealed class SubmissionChain
{
    /// <summary>The state that the task would have if this were its only chain.</summary>
    public TaskPhase? State { get; set; }

    public TaskAttempt? Latest { get; private set; }

    public TaskStep? LastVerdict { get; private set; }

    /// <summary>Takes over a submission that was stored without an id.</summary>
    public void Adopt(TaskAttempt submission) => Latest = submission;

    /// <summary>
    /// Returns whether the step follows the same person's <c>complete</c> action. The two count as one submission.
    /// </summary>
    public bool FollowsOwnComplete(TaskStep step) =>
        State == TaskPhase.Submitted
        && Latest is { Step: { Action: TaskAction.Complete } complete, Verdict: null }
        && complete.Person.Key == step.Person.Key;

    public TaskAttempt Submit(TaskStep step)
    {
        var last = Latest;
        var byOtherPerson = last?.Step.Person.Key == step.Person.Key ? last.Corrects : last;
        return Latest = new TaskAttempt(step, byOtherPerson?.Verdict is null ? byOtherPerson : null);
    }

    /// <summary>Marks the latest submission as fixed by a reviewer, unless its author made the fix.</summary>
    public void MarkFixed(TaskStep step)
    {
        if (Latest is { } last && last.Step.Person.Key != step.Person.Key)
            last.IsFixed = true;
    }

    public void ApplyVerdict(TaskStep verdict)
    {
        LastVerdict = verdict;
        if (Latest is not { } last)
            return;
        var reviewed = last.Corrects is { } other && last.Step.Person.Key == verdict.Person.Key ? other : last;
        reviewed.Verdict = verdict;
        reviewed.Outcome =
            verdict.Action == TaskAction.MarkInvalid ? TaskOutcome.Returned
            : reviewed != last || reviewed.IsFixed ? TaskOutcome.Fixed
            : TaskOutcome.Accepted;
    }
}
