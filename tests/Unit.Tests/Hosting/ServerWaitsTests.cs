using Microsoft.Extensions.Time.Testing;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Telemetry;

namespace Pipeline.Unit.Tests.Hosting;

public sealed class ServerWaitsTests
{
    readonly FakeTimeProvider _clock = new();

    [Fact]
    public void Overlapping_activities_add_up_and_count_before_they_end()
    {
        var busy = new BusyTime(_clock);
        using var first = busy.Start();
        using (busy.Start())
            _clock.Advance(TimeSpan.FromSeconds(2));
        _clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(5, busy.Seconds);
    }

    [Fact]
    public async Task A_wait_counts_once_and_only_for_the_consumer_that_made_the_call()
    {
        var (waits, other) = (new ServerWaits(_clock), new ServerWaits(_clock));
        other.Track();

        await ProcessAsync();

        Assert.Equal(
            [(Dependencies.Postgres, 2)],
            waits.ByServer.Where(s => s.Value.Seconds > 0).Select(s => (s.Key, s.Value.Seconds))
        );
        Assert.All(other.ByServer.Values, time => Assert.Equal(0, time.Seconds));

        async Task ProcessAsync()
        {
            waits.Track();
            await ServerWaits.TimeAsync(Dependencies.Postgres, WaitAsync);
            await ServerWaits.TimeAsync(Dependencies.Postgres, () =>
                ServerWaits.TimeAsync(Dependencies.Kafka, WaitAsync)
            );
        }

        Task<bool> WaitAsync()
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            return Task.FromResult(true);
        }
    }
}
