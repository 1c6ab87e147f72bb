namespace Pipeline.Unit.Tests.Harness;

/// <summary>What tests wait with: work that goes on is waited for, work that stands still is not.</summary>
public sealed class UntilTests
{
    /// <summary>Nothing may stand still from one look to the next.</summary>
    static readonly Patience None = new(TimeSpan.Zero, TimeSpan.FromMinutes(1));

    [Fact]
    public async Task While_what_is_looked_at_moves_it_is_waited_for()
    {
        var n = 0;
        Assert.Equal(5, await Until.DoneAsync("five", None, () => Task.FromResult(++n), seen => seen == 5));
    }

    [Fact]
    public async Task While_something_else_moves_it_is_waited_for()
    {
        var looks = 0;
        Assert.True(
            await Until.DoneAsync(
                "the fifth look",
                None,
                () => Task.FromResult(++looks == 5),
                so => so,
                () => Task.FromResult($"{looks}")
            )
        );
    }

    [Fact]
    public async Task When_nothing_moves_any_more_it_says_what_it_saw_last()
    {
        var n = 0;
        var given = await Assert.ThrowsAsync<TimeoutException>(() =>
            Until.DoneAsync("five", None, () => Task.FromResult<int[]>([n = Math.Min(n + 1, 3)]), seen => seen[0] == 5)
        );
        Assert.Equal("nothing has moved for 0 s: five; seen last: [3]", given.Message);
    }

    [Fact]
    public async Task However_much_moves_it_ends()
    {
        var n = 0;
        var given = await Assert.ThrowsAsync<TimeoutException>(() =>
            Until.DoneAsync(
                "never",
                new Patience(TimeSpan.FromMinutes(1), TimeSpan.Zero),
                () => Task.FromResult(++n),
                _ => false
            )
        );
        Assert.StartsWith(
            "still not after 0 s, though something moves: never; seen last: ",
            given.Message,
            StringComparison.Ordinal
        );
    }
}
