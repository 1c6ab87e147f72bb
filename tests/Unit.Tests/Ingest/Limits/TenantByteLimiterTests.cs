using System.Text;
using Microsoft.Extensions.Options;
using Pipeline.Hosting.Http;
using Pipeline.Ingest.Events;
using Pipeline.Ingest.Limits;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Unit.Tests.Ingest.Limits;

public sealed class TenantByteLimiterTests
{
    const int Max = 1_000_000,
        BodyMax = 100_000;

    const string Work =
        """{"event_type":"user_interaction","timestamp":"2024-01-01T00:00:00Z","user_id":"u","project_id":"p","data":{"action":"create"}}""";

    readonly ManualClock _clock = new(DateTimeOffset.UnixEpoch);
    readonly InFlightBytes _total = new(Max);
    readonly TenantByteLimiter _limiter;

    public TenantByteLimiterTests() =>
        _limiter = new(_total, Options.Create(new IngestOptions { BodyBytesMax = BodyMax }), _clock);

    [Fact]
    public void One_tenant_may_use_the_whole_limit_but_only_half_once_another_tenant_sends()
    {
        var (greedy, other) = (_limiter.GetBudget("greedy"), _limiter.GetBudget("other"));
        Assert.True(greedy.TryReserve(Max));
        // No capacity is left, so the other tenant's first batch is rejected. From then on, that tenant counts as
        // active.
        Assert.False(other.TryReserve(1000));
        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.False(other.TryReserve(1000));
        greedy.Release(Max);
        Assert.True(greedy.TryReserve(Max / 2));
        Assert.False(greedy.TryReserve(1));
        Assert.True(other.TryReserve(Max / 2));
        Assert.Equal(Max, _total.Bytes);
        other.Release(Max / 2);
        _clock.Advance(TimeSpan.FromSeconds(10));
        // The other tenant has been idle for a while, so the greedy tenant may exceed half of the limit again.
        Assert.True(greedy.TryReserve(Max / 2));
        greedy.Release(Max);
        Assert.Equal(0, _total.Bytes);
    }

    [Fact]
    public void High_latency_lowers_the_limit_but_a_large_body_is_eventually_accepted()
    {
        var tenant = _limiter.GetBudget("one");
        for (var second = 0; second < 10; second++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            _limiter.RecordLatency(TimeSpan.FromSeconds(3));
        }
        Assert.False(tenant.TryReserve(Max / 4 + 1));
        Assert.True(tenant.TryReserve(Max / 4));
        tenant.Release(Max / 4);
        // A body over the current limit is eventually accepted if it is retried while nothing else is in flight.
        for (var second = 0; second < 3; second++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            Assert.Equal(second == 2, tenant.TryReserve(Max / 3));
        }
        tenant.Release(Max / 3);
        Assert.Equal(0, _total.Bytes);
    }

    [Fact]
    public void Each_of_many_tenants_can_still_send_a_body_of_the_maximum_size()
    {
        var tenants = Enumerable.Range(0, 50).Select(i => _limiter.GetBudget($"tenant {i}")).ToList();
        foreach (var tenant in tenants)
        {
            Assert.True(tenant.TryReserve(1));
            tenant.Release(1);
        }
        _clock.Advance(TimeSpan.FromSeconds(1));
        // The per-tenant limit doesn't apply while less than half of the total limit is in use.
        Assert.True(tenants[0].TryReserve(3 * BodyMax));
        tenants[0].Release(3 * BodyMax);
        Assert.True(_total.TryReserve(Max / 2));
        Assert.True(tenants[0].TryReserve(BodyMax + 1));
        Assert.False(tenants[0].TryReserve(1));
        Assert.True(tenants[1].TryReserve(BodyMax));
    }

    [Theory]
    [InlineData(Max / 2, 2, 0)]
    [InlineData(Max / 100 * 80, 1, 1)]
    public void Performance_samples_are_shed_first_near_the_limit(int inFlight, int pending, int overloaded)
    {
        Assert.True(_limiter.GetBudget("default").TryReserve(inFlight));
        using var body = new RequestBody(new InFlightBytes(1 << 20), 1 << 20);
        Assert.Null(body.Fill(Encoding.UTF8.GetBytes(Batch(Performance, Work))));
        using var batch = new EventBatch(body);
        Assert.Null(BatchReader.Read(batch));
        batch.ValidateTimestamps(DateTimeOffset.Parse("2024-01-02", null).ToUnixTimeMilliseconds() * 1000);
        _limiter.ShedPerformanceSamples(batch);
        Assert.Equal(
            (pending, overloaded),
            (batch.CountWithVerdict(Verdict.Pending), batch.CountWithVerdict(Verdict.Overloaded))
        );
    }

    [Fact]
    public async Task ThrottleAsync_waits_until_the_rate_limit_of_the_key_allows_more_events()
    {
        var limits = new KeyRateLimiter(new LimitOptions { EventsPerSecond = 100 }, _clock);
        var taken = limits.ThrottleAsync("key", 1000, 1, CancellationToken.None);
        Assert.True(taken.IsCompletedSuccessfully);
        var second = limits.ThrottleAsync("key", 1000, 1, CancellationToken.None);
        var waited = TimeSpan.Zero;
        for (; !second.IsCompleted && waited < TimeSpan.FromMinutes(1); waited += TimeSpan.FromMilliseconds(100))
        {
            _clock.Advance(TimeSpan.FromMilliseconds(100));
            await Task.Yield();
        }
        await second;
        // Another 1,000 events at 100 per second take 10 s.
        Assert.InRange(waited, TimeSpan.FromSeconds(9), TimeSpan.FromSeconds(12));
        Assert.True(
            limits.ThrottleAsync("", int.MaxValue, int.MaxValue, CancellationToken.None).IsCompletedSuccessfully
        );
    }
}
