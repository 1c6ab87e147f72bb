using Pipeline.Processors.Consuming.Batches;

namespace Pipeline.Unit.Tests.Processors.Consuming;

public sealed class BatchPacerTests
{
    static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(50);

    [Fact]
    public void A_burst_does_not_wait_but_a_steady_stream_does()
    {
        var clock = new ManualClock(DateTimeOffset.UnixEpoch);
        var pacer = new BatchPacer(clock);
        TimeSpan[] expected = [.. Enumerable.Repeat(TimeSpan.Zero, 60), .. Enumerable.Repeat(Linger, 5)];

        Assert.Equal(expected, Array.ConvertAll(expected, _ => NextBatch()));
        clock.Advance(TimeSpan.FromHours(1));
        Assert.Equal(expected, Array.ConvertAll(expected, _ => NextBatch()));

        // Full batches don't wait, and they add no delay to later ones.
        pacer.OnStarted(Linger);
        pacer.OnStarted(Linger);
        clock.Advance(Linger / 5);
        Assert.Equal(Linger * 4 / 5, NextBatch());

        TimeSpan NextBatch()
        {
            var delay = pacer.GetDelay(Linger);
            clock.Advance(delay);
            pacer.OnStarted(Linger);
            return delay;
        }
    }
}
