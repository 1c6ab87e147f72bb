using Pipeline.Ingest.Limits;

namespace Pipeline.Unit.Tests.Ingest.Limits;

public sealed class FairTokenBucketTests
{
    [Fact]
    public void One_greedy_user_stops_itself_and_none_of_its_colleagues()
    {
        var random = Seeds.Next();
        var clock = new ManualClock(DateTimeOffset.UnixEpoch);
        // 100 a second for ten users who need 2 each, and one who sends whatever it can.
        var budget = new FairTokenBucket(100, 1000, clock);
        var (greedy, total) = (0, 0);
        for (var step = 0; step < 6000; step++)
        {
            clock.Advance(TimeSpan.FromMilliseconds(100));
            for (var i = random.Next(100); i > 0; i--)
                if (budget.TryTake("greedy", 1))
                    (greedy, total) = (greedy + 1, total + 1);
            for (var user = 0; user < 10; user++)
                if (random.Next(5) == 0)
                {
                    Assert.True(budget.TryTake($"user {user}", 1), $"step {step}");
                    total++;
                }
        }
        // 600 s: what came in, and at most two whole budgets besides.
        Assert.InRange(total, 60_000 * 0.9, 60_000 + 2000);
        Assert.InRange(greedy, 60_000 * 0.5, 60_000);
    }

    [Fact]
    public void Users_who_come_and_go_get_no_more_than_two_budgets_at_once()
    {
        var budget = new FairTokenBucket(1, 100, new ManualClock(DateTimeOffset.UnixEpoch));
        Assert.InRange(Enumerable.Range(0, 100_000).Count(i => budget.TryTake($"{i}", 1)), 100, 200);
    }

    [Fact]
    public void What_is_larger_than_the_budget_goes_when_that_is_full()
    {
        var clock = new ManualClock(DateTimeOffset.UnixEpoch);
        var budget = new FairTokenBucket(10, 100, clock);
        Assert.True(budget.TryTake("a", 500));
        Assert.False(budget.TryTake("a", 1));
        Assert.Equal(41, Math.Ceiling(budget.GetWaitTime(1).TotalSeconds));
        clock.Advance(TimeSpan.FromSeconds(51));
        Assert.True(budget.TryTake("a", 500));
    }
}
