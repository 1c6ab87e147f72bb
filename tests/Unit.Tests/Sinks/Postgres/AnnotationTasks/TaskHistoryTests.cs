using Pipeline.Contracts.Events;
using Pipeline.Metrics;
using Pipeline.Sinks.Postgres.AnnotationTasks;

namespace Pipeline.Unit.Tests.Sinks.Postgres.AnnotationTasks;

public sealed class TaskHistoryTests
{
    static TaskStep Step(long atUs, TaskAction action, string person) =>
        new(atUs, Guid.NewGuid(), action, TaskPerson.Create(person, null), null, "");

    [Fact]
    public void A_reviewer_who_returns_a_task_and_then_reworks_and_completes_it_counts_as_its_submitter()
    {
        TaskStep[] steps =
        [
            Step(1, TaskAction.Complete, "ada"),
            Step(2, TaskAction.MarkInvalid, "lea"),
            Step(4, TaskAction.Complete, "lea"),
            Step(5, TaskAction.MarkValid, "max"),
        ];
        var done = new TaskHistory(steps, [(3, "lea")]);
        Assert.Equal(
            [("ada", TaskOutcome.Returned), ("lea", TaskOutcome.Accepted)],
            done.Attempts.Select(e => (e.Step.Person.Key, e.Outcome!.Value))
        );
        // Without an edit by the reviewer, the completion only means that the review is over.
        Assert.Equal("ada", Assert.Single(new TaskHistory(steps, []).Attempts).Step.Person.Key);
    }

    [Theory]
    [InlineData(TaskAction.MarkInvalid, TaskPhase.Returned)]
    [InlineData(TaskAction.Skip, TaskPhase.Skipped)]
    internal void A_pause_leaves_a_returned_or_skipped_task_as_it_is(TaskAction last, TaskPhase state)
    {
        var paused = new TaskHistory(
            [Step(1, TaskAction.Submit, "ada"), Step(2, last, "lea"), Step(3, TaskAction.Pause, "lea")],
            []
        );
        Assert.Equal(state, paused.Transitions[^1].State);
    }
}
