using Pipeline.Ingest.Limits;

namespace Pipeline.Unit.Tests.Ingest.Limits;

public sealed class FairTokenBucketTests
{
    [Fact]
    public void A_greedy_user_is_throttled_without_affecting_other_users()
    {
        var random = CurrentTest.NewRandom();
        var clock = new ManualClock(DateTimeOffset.UnixEpoch);
        // Ten users need 2 tokens per second each and one user takes all it can, out of 100 per second.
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
        // The total is the refill of 600 s, plus at most two full buckets.
        Assert.InRange(total, 60_000 * 0.9, 60_000 + 2000);
        Assert.InRange(greedy, 60_000 * 0.5, 60_000);
    }

    [Fact]
    public void Many_short_lived_users_together_get_at_most_two_full_buckets()
    {
        var budget = new FairTokenBucket(1, 100, new ManualClock(DateTimeOffset.UnixEpoch));
        Assert.InRange(Enumerable.Range(0, 100_000).Count(i => budget.TryTake($"{i}", 1)), 100, 200);
    }

    [Fact]
    public void A_request_larger_than_the_bucket_is_allowed_when_the_bucket_is_full()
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
