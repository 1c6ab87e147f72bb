using Pipeline.Sinks.Postgres.AnnotationTasks;

namespace Pipeline.Sinks.Tests.Postgres;

public sealed class TaskFollowerPauseTests
{
    [Theory]
    [InlineData(0, 0, 20, 1)]
    [InlineData(3, 0, 20, 3)]
    [InlineData(3, 1, 20, 11)]
    [InlineData(9, 5, 20, 20)]
    [InlineData(3, 1, 5, 8)]
    [InlineData(3, 1, 0, 3)]
    public void Summing_task_times_adds_at_most_their_interval_to_the_pause(
        int elapsed,
        int timesTook,
        int timesInterval,
        int pause
    ) =>
        Assert.Equal(
            TimeSpan.FromSeconds(pause),
            TaskFollowerWorker.PauseAfter(
                TimeSpan.FromSeconds(elapsed),
                TimeSpan.FromSeconds(timesTook),
                TimeSpan.FromSeconds(timesInterval)
            )
        );
}
