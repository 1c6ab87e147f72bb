namespace Pipeline.DevTool.Tests;

public sealed class PatienceTests
{
    readonly ManualClock _clock = new(DateTimeOffset.UnixEpoch);

    [Fact]
    public void The_timeout_restarts_whenever_there_is_progress()
    {
        var patience = new Patience(TimeSpan.FromSeconds(60), _clock);
        for (var done = 0; done < 10; done++)
        {
            _clock.Advance(TimeSpan.FromSeconds(59));
            Assert.False(patience.IsOver(done));
        }
        _clock.Advance(TimeSpan.FromSeconds(59));
        Assert.False(patience.IsOver(9));
        _clock.Advance(TimeSpan.FromSeconds(2));
        Assert.True(patience.IsOver(9));
    }

    [Fact]
    public void Falling_back_and_returning_to_the_same_count_is_not_progress()
    {
        var patience = new Patience(TimeSpan.FromSeconds(60), _clock);
        Assert.False(patience.IsOver(9));
        _clock.Advance(TimeSpan.FromSeconds(40));
        Assert.False(patience.IsOver(0));
        _clock.Advance(TimeSpan.FromSeconds(40));
        Assert.True(patience.IsOver(9));
    }

    [Fact]
    public void A_progress_report_is_due_every_five_seconds()
    {
        var patience = new Patience(TimeSpan.MaxValue, _clock);
        var reports = 0;
        for (var second = 0; second < 60; second++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            reports += patience.IsTimeToSpeak() ? 1 : 0;
        }
        Assert.Equal(12, reports);
    }
}
