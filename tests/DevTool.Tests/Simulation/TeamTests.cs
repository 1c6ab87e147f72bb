using Pipeline.Cli.Demo.Simulation;

namespace Pipeline.DevTool.Tests.Simulation;

/// <summary>The demo and the dashboards show a plausible team.</summary>
public sealed class TeamTests
{
    const long DayMs = 24 * 3_600_000;

    [Theory]
    [InlineData(30)]
    [InlineData(120)]
    public void People_are_active_for_most_of_a_session_and_have_different_idle_shares(double rate)
    {
        var week = new SimulationOptions
        {
            Users = 8,
            Days = 7,
            Rate = rate,
            Until = ObservedEvent.Until,
        };
        var idleShares = ObservedEvent.By(ObservedEvent.Of(week), e => e.User).Select(IdleShare).ToList();

        Assert.All(idleShares, share => Assert.InRange(share, 0.02, 0.4));
        Assert.InRange(idleShares.Max() - idleShares.Min(), 0.1, 1);

        static double IdleShare(IEnumerable<ObservedEvent> events) =>
            1
            - events.Where(e => e.Is("user_interaction heartbeat")).Sum(e => e.Duration!.Value)
                / ObservedEvent.By(events, e => e.Session).Sum(session => session.Last().At - session.First().At);
    }

    [Fact]
    public void Every_project_has_open_tasks_and_few_tasks_wait_a_week_for_review()
    {
        var weekAgo = ObservedEvent.Until.ToUnixTimeMilliseconds() - 7 * DayMs;
        var latest = ObservedEvent
            .By(ObservedEvent.FourWeeks.Where(e => e.Kind.StartsWith("task_status ", StringComparison.Ordinal)), e =>
                e.Fields.GetProperty("taskId").GetString()
            )
            .Select(task => task.Last());

        Assert.All(latest.GroupBy(e => e.Project), project =>
        {
            double Share(Func<ObservedEvent, bool> matches) => project.Count(matches) / (double)project.Count();
            Assert.InRange(Share(e => e.Is("task_status create")), 0.05, 0.5);
            Assert.InRange(Share(e => e.Is("task_status mark_valid")), 0.4, 0.95);
            Assert.InRange(Share(e => e.Is("task_status submit") && e.At < weekAgo), 0, 0.03);
        });
    }
}
