using Pipeline.Contracts.Analysis;

namespace Pipeline.Unit.Tests.Contracts.Analysis;

public sealed class TaskStateTests
{
    static readonly TaskState[] All = [.. Enum.GetValues<TaskState>().Where(s => s != TaskState.None)];

    [Fact]
    public void Every_state_is_parsed_from_its_name()
    {
        Assert.All(All, s => Assert.Equal(s, TaskStates.Parse(s.Name())));
        Assert.Equal(TaskState.None, TaskStates.Parse("done"));
    }

    [Fact]
    public void A_final_state_has_no_transitions() =>
        Assert.All(All.Where(s => s.IsFinal()), from => Assert.All(All, to => Assert.False(from.MayBecome(to))));

    [Fact]
    public void Every_non_final_state_can_move_to_every_final_state() =>
        Assert.All(All.Where(s => !s.IsFinal()), from =>
            Assert.All(All.Where(s => s.IsFinal()), to => Assert.True(from.MayBecome(to)))
        );

    [Fact]
    public void Failed_is_not_final_and_leads_to_a_retry()
    {
        Assert.False(TaskState.Failed.IsFinal());
        Assert.True(
            TaskState.Running.MayBecome(TaskState.Failed)
                && TaskState.Failed.MayBecome(TaskState.Retrying)
                && TaskState.Retrying.MayBecome(TaskState.Running)
        );
    }

    [Fact]
    public void Only_a_queued_running_or_retrying_job_can_become_scheduled()
    {
        Assert.All((TaskState[])[TaskState.Queued, TaskState.Running, TaskState.Retrying], from =>
            Assert.True(from.MayBecome(TaskState.Scheduled))
        );
        Assert.All((TaskState[])[TaskState.Submitted, TaskState.Scheduled, TaskState.Failed], from =>
            Assert.False(from.MayBecome(TaskState.Scheduled))
        );
    }

    [Fact]
    public void An_unfinished_job_can_be_queued_again_after_a_crash() =>
        Assert.All(All.Where(s => !s.IsFinal()), from => Assert.True(from.MayBecome(TaskState.Queued)));
}
