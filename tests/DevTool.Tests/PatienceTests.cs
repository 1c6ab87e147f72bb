namespace Pipeline.DevTool.Tests;

public sealed class PatienceTests
{
    readonly ManualClock _clock = new(DateTimeOffset.UnixEpoch);

    [Fact]
    public void It_lasts_for_as_long_as_something_moves()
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
    public void To_go_backward_and_return_is_no_progress()
    {
        var patience = new Patience(TimeSpan.FromSeconds(60), _clock);
        Assert.False(patience.IsOver(9));
        _clock.Advance(TimeSpan.FromSeconds(40));
        Assert.False(patience.IsOver(0));
        _clock.Advance(TimeSpan.FromSeconds(40));
        Assert.True(patience.IsOver(9));
    }

    [Fact]
    public void It_speaks_every_few_seconds()
    {
        var patience = new Patience(TimeSpan.MaxValue, _clock);
        var spoke = 0;
        for (var second = 0; second < 60; second++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            spoke += patience.IsTimeToSpeak() ? 1 : 0;
        }
        Assert.Equal(12, spoke);
    }
}
