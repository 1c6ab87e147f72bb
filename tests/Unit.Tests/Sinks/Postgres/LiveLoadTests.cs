using Pipeline.Sinks.Postgres.Queues;

namespace Pipeline.Unit.Tests.Sinks.Postgres;

public sealed class LiveLoadTests
{
    static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    readonly ManualClock _clock = new(DateTimeOffset.UnixEpoch);

    public LiveLoadTests() => _clock.Advance(Hour);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Background_work_pauses_only_while_there_is_a_backlog(bool isFull)
    {
        var live = new LiveLoad(_clock);
        live.RecordBatch(1000, isFull);
        var pause = live.YieldToBacklogAsync(Hour, TestContext.Current.CancellationToken);
        Assert.Equal(isFull, !pause.IsCompleted);
        _clock.Advance(TimeSpan.FromSeconds(2));
        await Until.DoneAsync("the pause ends", () => AdvanceAsync(pause), isOver => isOver);
    }

    [Fact]
    public async Task A_persistent_backlog_does_not_block_background_work_forever()
    {
        var live = new LiveLoad(_clock);
        live.RecordBatch(5000, isFull: true);
        var pause = live.YieldToBacklogAsync(TimeSpan.FromSeconds(2), TestContext.Current.CancellationToken);
        await Until.DoneAsync(
            "the pause ends",
            () =>
            {
                live.RecordBatch(5000, isFull: true);
                return AdvanceAsync(pause);
            },
            isOver => isOver
        );
        Assert.True(live.HasBacklog);
    }

    Task<bool> AdvanceAsync(Task pause)
    {
        _clock.Advance(TimeSpan.FromSeconds(0.5));
        return Task.FromResult(pause.IsCompletedSuccessfully);
    }
}
