using Microsoft.Extensions.Time.Testing;
using Pipeline.Processors.Retries;

namespace Pipeline.Unit.Tests.Processors.Retries;

public sealed class IsolationGateTests
{
    readonly FakeTimeProvider _clock = new();
    readonly TaskCompletionSource _move = new();
    readonly IsolationGate _gate;

    public IsolationGateTests() => _gate = new IsolationGate(_clock);

    bool Passes() => _gate.WaitAsync(TestContext.Current.CancellationToken).IsCompletedSuccessfully;

    [Fact]
    public void The_gate_opens_a_quiet_period_after_its_first_use_or_after_it_was_closed()
    {
        _clock.Advance(IsolationGate.MaxWait);
        Assert.False(Passes());
        _clock.Advance(IsolationGate.QuietPeriod);
        Assert.True(Passes());

        _gate.Close();
        Assert.False(Passes());
        _clock.Advance(IsolationGate.QuietPeriod);
        Assert.True(Passes());
    }

    [Fact]
    public async Task The_quiet_period_starts_when_a_move_ends_even_if_it_fails()
    {
        var moving = _gate.CloseDuringAsync(() => _move.Task);
        _clock.Advance(IsolationGate.QuietPeriod * 2);
        Assert.False(Passes());

        _move.SetException(new IOException());
        await Assert.ThrowsAsync<IOException>(() => moving);
        Assert.False(Passes());

        _clock.Advance(IsolationGate.QuietPeriod);
        Assert.True(Passes());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_stuck_move_blocks_neither_a_shutdown_nor_the_isolation_queue(bool shutsDown)
    {
        using var stopping = new CancellationTokenSource();
        _ = _gate.CloseDuringAsync(() => _move.Task);
        var waiting = _gate.WaitAsync(stopping.Token);
        Assert.False(waiting.IsCompleted);

        if (shutsDown)
            await stopping.CancelAsync();
        else
            _clock.Advance(IsolationGate.MaxWait);

        await Until.TrueAsync("the wait ends", TimeSpan.FromSeconds(1), () => waiting.IsCompletedSuccessfully);
    }
}
