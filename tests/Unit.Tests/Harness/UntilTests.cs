namespace Pipeline.Unit.Tests.Harness;

/// <summary>The polling helper keeps waiting while work makes progress, and times out when the work stalls.</summary>
public sealed class UntilTests
{
    /// <summary>Requires progress between any two polls.</summary>
    static readonly WaitLimits NoStallAllowed = new(TimeSpan.Zero, TimeSpan.FromMinutes(1));

    [Fact]
    public async Task The_wait_continues_while_the_polled_value_changes()
    {
        var n = 0;
        Assert.Equal(5, await Until.DoneAsync("five", NoStallAllowed, () => Task.FromResult(++n), seen => seen == 5));
    }

    [Fact]
    public async Task The_wait_continues_while_a_separate_progress_value_changes()
    {
        var polls = 0;
        Assert.True(
            await Until.DoneAsync(
                "the fifth poll",
                NoStallAllowed,
                () => Task.FromResult(++polls == 5),
                done => done,
                () => Task.FromResult($"{polls}")
            )
        );
    }

    [Fact]
    public async Task A_stalled_wait_times_out_and_reports_the_last_value()
    {
        var n = 0;
        var error = await Assert.ThrowsAsync<TimeoutException>(() =>
            Until.DoneAsync(
                "five",
                NoStallAllowed,
                () => Task.FromResult<int[]>([n = Math.Min(n + 1, 3)]),
                seen => seen[0] == 5
            )
        );
        Assert.Equal("nothing has moved for 0 s: five; seen last: [3]", error.Message);
    }

    [Fact]
    public async Task The_total_timeout_applies_even_while_there_is_progress()
    {
        var n = 0;
        var error = await Assert.ThrowsAsync<TimeoutException>(() =>
            Until.DoneAsync(
                "never",
                new WaitLimits(TimeSpan.FromMinutes(1), TimeSpan.Zero),
                () => Task.FromResult(++n),
                _ => false
            )
        );
        Assert.StartsWith(
            "still not after 0 s, though something moves: never; seen last: ",
            error.Message,
            StringComparison.Ordinal
        );
    }
}
