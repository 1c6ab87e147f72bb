using Pipeline.Processors.Replays;
using Pipeline.Sinks.Postgres.Queues;

namespace Pipeline.Unit.Tests.Processors.Replays;

public sealed class ReplayThrottleTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Records_are_spread_over_time_and_waits_end_when_the_replay_ends()
    {
        var clock = new ManualClock(DateTimeOffset.UnixEpoch);
        var throttle = new ReplayThrottle(clock) { Rate = 100 };
        // The first batch starts immediately, and the next one a second later.
        await throttle.WaitForRateLimitAsync(100, Cancellation);
        var second = throttle.WaitForRateLimitAsync(50, Cancellation);
        clock.Advance(TimeSpan.FromSeconds(0.9));
        Assert.False(second.IsCompleted);
        clock.Advance(TimeSpan.FromSeconds(0.1));
        await second;
        var third = throttle.WaitForRateLimitAsync(1_000_000, Cancellation);
        var fourth = throttle.WaitForRateLimitAsync(1, Cancellation);
        clock.Advance(TimeSpan.FromSeconds(0.5));
        await third;
        Assert.False(fourth.IsCompleted);
        throttle.Stop();
        await fourth;
        await throttle.WaitForRateLimitAsync(1_000_000, Cancellation);
    }

    [Fact]
    public async Task During_a_live_backlog_the_replay_gets_a_fifth_of_the_time_unless_live_batches_wait_for_it()
    {
        var clock = new ManualClock(DateTimeOffset.UnixEpoch);
        var live = new LiveLoad(clock);
        var throttle = new ReplayThrottle(clock, live);
        var stored = new List<int>();
        Task StoreAsync() =>
            throttle.StoreAsync(
                5000,
                records =>
                {
                    stored.Add(records);
                    clock.Advance(TimeSpan.FromMilliseconds(50));
                    return Task.CompletedTask;
                },
                Cancellation
            );
        clock.Advance(TimeSpan.FromSeconds(1));
        live.RecordBatch(5000, isFull: true);
        var first = StoreAsync();
        clock.Advance(TimeSpan.FromMilliseconds(100));
        await Until.TrueAsync("the replay is still paused", TimeSpan.FromSeconds(10), () => clock.PendingTimers == 1);
        Assert.False(first.IsCompleted);
        clock.Advance(TimeSpan.FromMilliseconds(100));
        await first;

        var second = StoreAsync();
        throttle.IsUrgent = true;
        clock.Advance(TimeSpan.FromMilliseconds(100));
        await second;
        await StoreAsync();
        Assert.Equal([250, 250, 5000], stored);
    }

    [Fact]
    public async Task Without_a_rate_there_is_no_delay()
    {
        var throttle = new ReplayThrottle(new ManualClock(DateTimeOffset.UnixEpoch));
        for (var i = 0; i < 10; i++)
            await throttle.WaitForRateLimitAsync(1_000_000, Cancellation);
    }
}
