using System.Text;
using Microsoft.Extensions.Options;
using Pipeline.Hosting;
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
    readonly InFlightBytes _all = new(Max);
    readonly TenantByteLimiter _shares;

    public TenantByteLimiterTests() =>
        _shares = new(_all, Options.Create(new IngestOptions { BodyBytesMax = BodyMax }), _clock);

    [Fact]
    public void One_tenant_may_have_all_and_leaves_half_as_soon_as_another_sends()
    {
        var (greedy, other) = (_shares.GetBudget("greedy"), _shares.GetBudget("other"));
        Assert.True(greedy.TryReserve(Max));
        // Nothing is left: the first batch of the other is refused, and from then on it counts.
        Assert.False(other.TryReserve(1000));
        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.False(other.TryReserve(1000));
        greedy.Release(Max);
        Assert.True(greedy.TryReserve(Max / 2));
        Assert.False(greedy.TryReserve(1));
        Assert.True(other.TryReserve(Max / 2));
        Assert.Equal(Max, _all.Bytes);
        other.Release(Max / 2);
        _clock.Advance(TimeSpan.FromSeconds(10));
        // The first question after the silence still counts as one of two; the next is alone.
        Assert.True(greedy.TryReserve(Max / 2));
        greedy.Release(Max);
        Assert.Equal(0, _all.Bytes);
    }

    [Fact]
    public void While_batches_wait_for_long_less_is_taken_and_still_the_largest_body()
    {
        var tenant = _shares.GetBudget("one");
        for (var second = 0; second < 10; second++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            _shares.RecordLatency(TimeSpan.FromSeconds(3));
        }
        Assert.False(tenant.TryReserve(Max / 4 + 1));
        Assert.True(tenant.TryReserve(Max / 4));
        tenant.Release(Max / 4);
        // One that needs more than that, and comes again while nothing else does, finds room in the end.
        for (var second = 0; second < 3; second++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            Assert.Equal(second == 2, tenant.TryReserve(Max / 3));
        }
        tenant.Release(Max / 3);
        Assert.Equal(0, _all.Bytes);
    }

    [Fact]
    public void Among_many_tenants_each_still_sends_the_largest_body()
    {
        var tenants = Enumerable.Range(0, 50).Select(i => _shares.GetBudget($"tenant {i}")).ToList();
        foreach (var tenant in tenants)
        {
            Assert.True(tenant.TryReserve(1));
            tenant.Release(1);
        }
        _clock.Advance(TimeSpan.FromSeconds(1));
        // While there is room for all, nobody's part matters.
        Assert.True(tenants[0].TryReserve(3 * BodyMax));
        tenants[0].Release(3 * BodyMax);
        Assert.True(_all.TryReserve(Max / 2));
        Assert.True(tenants[0].TryReserve(BodyMax + 1));
        Assert.False(tenants[0].TryReserve(1));
        Assert.True(tenants[1].TryReserve(BodyMax));
    }

    [Theory]
    [InlineData(Max / 2, 2, 0)]
    [InlineData(Max / 100 * 80, 1, 1)]
    public void Near_the_limit_performance_samples_come_after_work(int inFlight, int pending, int later)
    {
        Assert.True(_shares.GetBudget("default").TryReserve(inFlight));
        using var body = new RequestBody(new InFlightBytes(1 << 20), 1 << 20);
        Assert.Null(body.Fill(Encoding.UTF8.GetBytes(Batch(Performance, Work))));
        using var batch = new EventBatch(body);
        Assert.Null(BatchReader.Read(batch));
        batch.ValidateTimestamps(DateTimeOffset.Parse("2024-01-02", null).ToUnixTimeMilliseconds() * 1000);
        _shares.ShedPerformanceSamples(batch);
        Assert.Equal(
            (pending, later),
            (batch.CountWithVerdict(Verdict.Pending), batch.CountWithVerdict(Verdict.Overloaded))
        );
    }

    [Fact]
    public async Task A_file_waits_until_its_key_may_send_more()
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
        // 1,000 more at 100 a second.
        Assert.InRange(waited, TimeSpan.FromSeconds(9), TimeSpan.FromSeconds(12));
        Assert.True(
            limits.ThrottleAsync("", int.MaxValue, int.MaxValue, CancellationToken.None).IsCompletedSuccessfully
        );
    }
}
