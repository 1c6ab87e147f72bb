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
    public void Only_completed_abandoned_and_cancelled_are_final() =>
        Assert.Equal([TaskState.Completed, TaskState.Abandoned, TaskState.Cancelled], All.Where(s => s.IsFinal()));
}
