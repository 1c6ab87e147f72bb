using Pipeline.Processors.Replays;
using Pipeline.Sinks.Postgres.Queues;

namespace Pipeline.Unit.Tests.Processors.Replays;

public sealed class ReplayThrottleTests
{
    static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Records_are_spread_over_time_and_waits_end_when_the_replay_ends()
    {
        var clock = new ManualClock(DateTimeOffset.UnixEpoch);
        var pace = new ReplayThrottle(clock) { Rate = 100 };
        // The first batch goes at once, the next when its second is over.
        await pace.WaitForRateLimitAsync(100, Stop);
        var second = pace.WaitForRateLimitAsync(50, Stop);
        clock.Advance(TimeSpan.FromSeconds(0.9));
        Assert.False(second.IsCompleted);
        clock.Advance(TimeSpan.FromSeconds(0.1));
        await second;
        var third = pace.WaitForRateLimitAsync(1_000_000, Stop);
        var fourth = pace.WaitForRateLimitAsync(1, Stop);
        clock.Advance(TimeSpan.FromSeconds(0.5));
        await third;
        Assert.False(fourth.IsCompleted);
        pace.Stop();
        await fourth;
        await pace.WaitForRateLimitAsync(1_000_000, Stop);
    }

    [Fact]
    public async Task During_a_live_backlog_the_replay_gets_a_fifth_of_the_time_unless_live_batches_wait_for_it()
    {
        var clock = new ManualClock(DateTimeOffset.UnixEpoch);
        var live = new LiveLoad(clock);
        var pace = new ReplayThrottle(clock, live);
        var stored = new List<int>();
        Task StoreAsync() =>
            pace.StoreAsync(
                5000,
                records =>
                {
                    stored.Add(records);
                    clock.Advance(TimeSpan.FromMilliseconds(50));
                    return Task.CompletedTask;
                },
                Stop
            );
        clock.Advance(TimeSpan.FromSeconds(1));
        live.RecordBatch(5000, isFull: true);
        var first = StoreAsync();
        clock.Advance(TimeSpan.FromMilliseconds(100));
        await Until.TrueAsync("it rests on", TimeSpan.FromSeconds(10), () => clock.Waiting == 1);
        Assert.False(first.IsCompleted);
        clock.Advance(TimeSpan.FromMilliseconds(100));
        await first;

        var second = StoreAsync();
        pace.IsUrgent = true;
        clock.Advance(TimeSpan.FromMilliseconds(100));
        await second;
        await StoreAsync();
        Assert.Equal([250, 250, 5000], stored);
    }

    [Fact]
    public async Task Without_a_rate_there_is_no_delay()
    {
        var pace = new ReplayThrottle(new ManualClock(DateTimeOffset.UnixEpoch));
        for (var i = 0; i < 10; i++)
            await pace.WaitForRateLimitAsync(1_000_000, Stop);
    }
}
