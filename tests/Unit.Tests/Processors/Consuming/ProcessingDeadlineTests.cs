using Pipeline.Processors.Consuming.Failures;

namespace Pipeline.Unit.Tests.Processors.Consuming;

public sealed class ProcessingDeadlineTests
{
    readonly ManualClock _clock = new(DateTimeOffset.UnixEpoch);
    readonly List<string> _terminations = [];

    ProcessingDeadline Deadline => new(TimeSpan.FromSeconds(30), _clock, _terminations.Add);

    [Fact]
    public void A_missed_deadline_terminates_the_process_once()
    {
        using var running = Deadline.Start("log@7");
        AdvanceClock(seconds: 29);
        Assert.Empty(_terminations);
        AdvanceClock(seconds: 100);
        Assert.Equal(["log@7: not processed within 30 s"], _terminations);
    }

    [Fact]
    public void Work_that_finishes_in_time_does_not_terminate_the_process()
    {
        Deadline.Start("log@7").Dispose();
        AdvanceClock(seconds: 100);
        Assert.Empty(_terminations);
    }

    [Fact]
    public void A_process_that_was_suspended_for_an_hour_is_not_terminated_when_it_resumes()
    {
        using var running = Deadline.Start("log@7");
        AdvanceClock(seconds: 10);
        _clock.Advance(TimeSpan.FromHours(1));
        Assert.Empty(_terminations);
        AdvanceClock(seconds: 15);
        Assert.Empty(_terminations);
        AdvanceClock(seconds: 10);
        Assert.Single(_terminations);
    }

    void AdvanceClock(int seconds)
    {
        for (var i = 0; i < seconds; i++)
            _clock.Advance(TimeSpan.FromSeconds(1));
    }
}
