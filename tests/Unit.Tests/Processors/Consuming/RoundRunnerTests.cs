using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Hosting.Resilience;
using Pipeline.Hosting.Telemetry;
using Pipeline.Processors;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Rounds;

namespace Pipeline.Unit.Tests.Processors.Consuming;

public sealed class RoundRunnerTests : IRoundProcessor
{
    readonly List<int> _roundSizes = [];
    readonly RoundRunner _runner;
    Exception? _failure;

    /// <summary>The linger outlasts every test, so a round starts only if it is ended.</summary>
    public RoundRunnerTests() =>
        _runner = new(
            this,
            new WorkerSettings(
                "consumer",
                new ProcessorsOptions { BatchLinger = TimeSpan.FromHours(1) },
                new ConcurrencyLimiter(1),
                TimeProvider.System,
                null!,
                NullLogger.Instance,
                CancellationToken.None,
                _ => { }
            )
        );

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_round_leaves_out_paused_stopped_and_large_members()
    {
        using var stopping = new CancellationTokenSource();
        var stopped = _runner.JoinAsync(new Member(), stopping.Token);
        var growing = new Member();
        Member[] members = [new(), new() { IsPaused = true }, growing, new()];
        var results = Array.ConvertAll(members, member => _runner.JoinAsync(member, Cancellation));

        await stopping.CancelAsync();
        growing.Fill = 0.5;
        _runner.EndLinger();

        Assert.Equal([true, null, null, true], (await Task.WhenAll(results)).Select(batch => batch?.IsProcessed));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => stopped);
        Assert.Equal([2], _roundSizes);
    }

    [Fact]
    public async Task A_failed_round_returns_its_batches_and_the_next_round_runs()
    {
        _failure = new InvalidOperationException();
        Assert.False((await RunRoundAsync(1))[0]!.IsProcessed);
        _failure = null;
        Assert.True((await RunRoundAsync(1))[0]!.IsProcessed);
    }

    [Fact]
    public async Task A_round_takes_one_full_batch_and_the_next_starts_at_once()
    {
        await RunRoundAsync(20);
        Assert.Equal([16, 4], _roundSizes);
    }

    async Task<RoundBatch?[]> RunRoundAsync(int members)
    {
        var round = Task.WhenAll(
            Enumerable.Range(0, members).Select(_ => _runner.JoinAsync(new Member(), Cancellation))
        );
        await Until.TrueAsync("the round has run", TimeSpan.FromSeconds(30), () =>
        {
            _runner.EndLinger();
            return round.IsCompleted;
        });
        return await round;
    }

    Task IRoundProcessor.ProcessAsync(IReadOnlyList<RoundBatch> round, CancellationToken cancellationToken)
    {
        _roundSizes.Add(round.Count);
        foreach (var batch in round)
            batch.IsProcessed = _failure is null ? true : throw _failure;
        return Task.CompletedTask;
    }

    sealed class Member : IRoundMember
    {
        public double Fill { get; set; } = 1.0 / 16;

        public bool IsPaused { get; init; }

        public BusyTime Busy { get; } = new(TimeProvider.System);

        public RoundBatch? TryTake() => IsPaused ? null : new RoundBatch(null!, new RecordBatch([], 0, 1));
    }
}
