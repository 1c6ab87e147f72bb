using Pipeline.Hosting.Resilience;

namespace Pipeline.Unit.Tests.Hosting;

public sealed class ConcurrencyLimiterTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_caller_over_the_limit_waits_until_a_permit_is_released()
    {
        var limiter = new ConcurrencyLimiter(2);
        var first = await limiter.AcquireAsync(exclusive: false, Cancellation);
        await limiter.AcquireAsync(exclusive: false, Cancellation);
        var third = limiter.AcquireAsync(exclusive: false, Cancellation);
        Assert.False(third.IsCompleted);
        first.Dispose();
        await third.WaitAsync(TimeSpan.FromSeconds(10), Cancellation);
    }

    [Fact]
    public async Task A_changed_limit_applies_when_the_next_permit_is_returned()
    {
        var limit = 2;
        var limiter = new ConcurrencyLimiter(() => limit);
        var (first, second) = (
            await limiter.AcquireAsync(exclusive: false, Cancellation),
            await limiter.AcquireAsync(exclusive: false, Cancellation)
        );
        limit = 1;
        first.Dispose();
        Task[] waiting = [.. Enumerable.Range(0, 3).Select(_ => limiter.AcquireAsync(exclusive: false, Cancellation))];
        Assert.DoesNotContain(waiting, permit => permit.IsCompleted);
        limit = 3;
        second.Dispose();
        await Task.WhenAll(waiting).WaitAsync(TimeSpan.FromSeconds(60), Cancellation);
    }

    [Fact]
    public async Task An_exclusive_caller_waits_for_all_permits_and_blocks_later_callers()
    {
        var limiter = new ConcurrencyLimiter(10);
        var first = await limiter.AcquireAsync(exclusive: false, Cancellation);
        var second = await limiter.AcquireAsync(exclusive: false, Cancellation);
        var exclusive = limiter.AcquireAsync(exclusive: true, Cancellation);
        var later = limiter.AcquireAsync(exclusive: false, Cancellation);
        first.Dispose();
        Assert.False(exclusive.IsCompleted);
        second.Dispose();
        var held = await exclusive.WaitAsync(TimeSpan.FromSeconds(10), Cancellation);
        Assert.False(later.IsCompleted);
        held.Dispose();
        await later.WaitAsync(TimeSpan.FromSeconds(10), Cancellation);
    }

    [Fact]
    public async Task A_cancelled_waiter_does_not_block_later_callers()
    {
        var limiter = new ConcurrencyLimiter(1);
        var first = await limiter.AcquireAsync(exclusive: false, Cancellation);
        using var cancellation = new CancellationTokenSource();
        var exclusive = limiter.AcquireAsync(exclusive: true, cancellation.Token);
        var later = limiter.AcquireAsync(exclusive: false, Cancellation);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => exclusive);
        first.Dispose();
        await later.WaitAsync(TimeSpan.FromSeconds(10), Cancellation);
    }

    [Fact]
    public async Task The_limit_and_exclusivity_hold_under_concurrent_load()
    {
        const int max = 3;
        var limiter = new ConcurrencyLimiter(max);
        int shared = 0,
            exclusiveCount = 0,
            taken = 0;
        await Task.WhenAll(
            Enumerable
                .Range(0, 8)
                .Select(worker =>
                    Task.Run(
                        async () =>
                        {
                            var random = new Random(worker);
                            for (var i = 0; i < 500; i++)
                            {
                                var isExclusive = random.Next(5) == 0;
                                using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
                                if (random.Next(4) == 0)
                                    cancellation.CancelAfter(TimeSpan.FromMicroseconds(random.Next(200)));
                                try
                                {
                                    using var permit = await limiter.AcquireAsync(isExclusive, cancellation.Token);
                                    var (holders, exclusiveHolders) = (
                                        Interlocked.Increment(ref shared),
                                        isExclusive
                                            ? Interlocked.Increment(ref exclusiveCount)
                                            : Volatile.Read(ref exclusiveCount)
                                    );
                                    Assert.InRange(holders, 1, isExclusive ? 1 : max);
                                    Assert.Equal(isExclusive ? 1 : 0, exclusiveHolders);
                                    await Task.Yield();
                                    if (isExclusive)
                                        Interlocked.Decrement(ref exclusiveCount);
                                    Interlocked.Decrement(ref shared);
                                    Interlocked.Increment(ref taken);
                                }
                                catch (OperationCanceledException)
                                {
                                    // The wait was cancelled. Continue with the next attempt.
                                }
                            }
                        },
                        Cancellation
                    )
                )
        );
        Assert.True(taken > 1000, $"only {taken} permits were acquired");
        using var last = await limiter
            .AcquireAsync(exclusive: true, Cancellation)
            .WaitAsync(TimeSpan.FromSeconds(10), Cancellation);
    }
}
