using Pipeline.Ingest.Limits;

namespace Pipeline.Unit.Tests.Ingest.Limits;

public sealed class AdaptiveLimitTests
{
    const long Max = 64_000,
        Min = 16_000;

    static readonly TimeSpan LowLatency = TimeSpan.FromMilliseconds(50),
        HighLatency = TimeSpan.FromSeconds(3);

    readonly ManualClock _clock = new(DateTimeOffset.UnixEpoch);
    readonly AdaptiveLimit _limit;

    public AdaptiveLimitTests() => _limit = new(Max, Min, _clock);

    [Fact]
    public void The_limit_falls_once_per_second_to_the_minimum_while_latency_is_high()
    {
        var seen = new List<long>();
        for (var second = 0; second < 6; second++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            for (var i = 0; i < 100; i++)
                _limit.RecordLatency(HighLatency);
            seen.Add(_limit.Current);
        }
        Assert.Equal([48_000, 36_000, 27_000, 20_250, Min, Min], seen);
    }

    [Fact]
    public void The_limit_rises_back_to_the_maximum_while_latency_is_low()
    {
        _clock.Advance(TimeSpan.FromSeconds(1));
        _limit.RecordLatency(HighLatency);
        Assert.Equal(48_000, _limit.Current);
        _limit.RecordLatency(LowLatency);
        Assert.Equal(48_000, _limit.Current);
        for (var second = 0; second < 10; second++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            _limit.RecordLatency(LowLatency);
            Assert.Equal(Math.Min(Max, 48_000 + (2000 * (second + 1))), _limit.Current);
        }
        Assert.Equal(Max, _limit.Current);
    }
}
