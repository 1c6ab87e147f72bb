using Pipeline.Hosting.Kafka.Watchdog;

namespace Pipeline.Unit.Tests.Processors.Consuming;

public sealed class StallCounterTests
{
    /// <param name="checks">One character each: waiting, progress, outage or idle.</param>
    /// <param name="expected">After each check: Recreated, still reported, or healthy.</param>
    [Theory]
    [InlineData("wwwwwwpppp", ".....Rrrr.")]
    [InlineData("wwwwwpwwwwp", "...........")]
    [InlineData("wwwwwooooooowwwww", ".................")]
    [InlineData("wwwiiiiiwwwiiii", "..........Rrrr.")]
    [InlineData("wwwwwwwwwwwwwwwwww", ".....RrrrrrrrrrrrR")]
    public void A_client_is_stuck_after_six_checks_with_work_and_no_progress(string checks, string expected)
    {
        var (counter, progress) = (new StallCounter(), 0);

        var results = checks.Select(check =>
        {
            var wait = new ClientWait("read", new("events", 0), check == 'p' ? ++progress : progress);
            return counter.Record(check == 'i' ? [] : [wait], _ => check != 'o') ? 'R'
                : counter.FailedAction is null ? '.'
                : 'r';
        });

        Assert.Equal(expected, string.Concat(results));
    }
}
