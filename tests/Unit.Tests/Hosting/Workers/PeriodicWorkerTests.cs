using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Hosting.Workers;

namespace Pipeline.Unit.Tests.Hosting.Workers;

public sealed class PeriodicWorkerTests
{
    /// <summary>A fake clock's timestamps are so large that converting them loses some microseconds.</summary>
    static readonly TimeSpan Rounding = TimeSpan.FromMicroseconds(100);

    /// <summary>Each run takes the next step of the script: null succeeds, and a text is the error it fails with.</summary>
    sealed class Scripted(ILogger log, params string?[] script) : PeriodicWorker(TimeProvider.System, log)
    {
        readonly Queue<string?> _script = new(script);

        public TaskCompletionSource Prepared { get; } = new();

        public TaskCompletionSource ScriptEnded { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public List<int> Failures { get; } = [];

        public int Finished { get; private set; }

        protected override TimeSpan Interval => TimeSpan.FromMilliseconds(1);

        protected override string FailureMessage => "The work failed.";

        protected override Task PrepareAsync(CancellationToken cancellationToken) =>
            Prepared.Task.WaitAsync(cancellationToken);

        protected override async Task RunOnceAsync(CancellationToken cancellationToken)
        {
            if (_script.TryDequeue(out var error))
            {
                if (error is not null)
                    throw new TimeoutException(error);
                return;
            }
            ScriptEnded.SetResult();
            await Task.Delay(Timeout.Infinite, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new IOException("The connection was closed.");
        }

        protected override TimeSpan NextDelay(TimeSpan elapsed, int failures)
        {
            Failures.Add(failures);
            return base.NextDelay(elapsed, failures);
        }

        protected override Task FinishAsync()
        {
            Finished++;
            return Task.CompletedTask;
        }
    }

    sealed class Timed(TimeProvider clock, TimeSpan interval) : PeriodicWorker(clock, NullLogger.Instance)
    {
        protected override TimeSpan Interval => interval;

        protected override string FailureMessage => "The work failed.";

        public TimeSpan DelayAfter(TimeSpan elapsed) => NextDelay(elapsed, 0);

        protected override Task RunOnceAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    [Theory]
    [InlineData(1, 900)]
    [InlineData(3, 1)]
    [InlineData(60, 500)]
    public void Runs_move_to_whole_seconds_by_slightly_shorter_intervals(int seconds, int firstRunAtMs)
    {
        var (clock, interval, work) = (
            new FakeTimeProvider(),
            TimeSpan.FromSeconds(seconds),
            TimeSpan.FromSeconds(0.1)
        );
        using var worker = new Timed(clock, interval);
        clock.Advance(TimeSpan.FromMilliseconds(firstRunAtMs));

        for (var run = 0; run < 20; run++)
        {
            clock.Advance(work);
            var delay = worker.DelayAfter(work);
            Assert.InRange(work + delay, 0.95 * interval, interval + Rounding);
            clock.Advance(delay);
        }

        Assert.Equal(0, (clock.GetUtcNow() + Rounding).Millisecond);
    }

    [Theory]
    [InlineData(1000, 995, 1005)]
    [InlineData(250, 100, 250)]
    public void An_early_timer_is_corrected_and_a_short_interval_is_kept(int intervalMs, int runAtMs, int delayMs)
    {
        var (clock, interval) = (new FakeTimeProvider(), TimeSpan.FromMilliseconds(intervalMs));
        using var worker = new Timed(clock, interval);
        clock.Advance(TimeSpan.FromMilliseconds(runAtMs));

        Assert.Equal(delayMs, worker.DelayAfter(TimeSpan.Zero).TotalMilliseconds, Rounding.TotalMilliseconds);
    }

    [Fact]
    public async Task A_worker_survives_failures_and_logs_each_error_once_per_outage()
    {
        var log = new CollectingLogger<Scripted>();
        using var worker = new Scripted(log, "down", "down", "denied", null, "denied");
        await worker.StartAsync(default);
        worker.Prepared.SetResult();
        await worker.ScriptEnded.Task.WaitAsync(TimeSpan.FromMinutes(1));
        await worker.StopAsync(default);

        Assert.Equal([1, 2, 3, 0, 1], worker.Failures);
        Assert.Equal(["down", "denied", "denied"], log.Lines.Select(line => line.Split(' ')[^1]));
        Assert.True(worker.ExecuteTask!.IsCompletedSuccessfully);
        Assert.Equal(1, worker.Finished);
    }

    [Fact]
    public async Task A_failed_preparation_faults_the_worker_before_its_first_run()
    {
        using var worker = new Scripted(new CollectingLogger<Scripted>(), [null]);
        await worker.StartAsync(default);
        worker.Prepared.SetException(new InvalidDataException());

        await Assert.ThrowsAsync<InvalidDataException>(() => worker.ExecuteTask!);
        Assert.Empty(worker.Failures);
    }

    [Fact]
    public async Task A_blocking_cancellation_callback_does_not_delay_the_host_past_its_shutdown_timeout()
    {
        var running = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var hostStopped = new TaskCompletionSource();
        var hostStoppedFirst = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var worker = new PeriodicLoop(TimeSpan.Zero, "", RunAsync, TimeProvider.System, NullLogger.Instance);
        await worker.StartAsync(CancellationToken.None);
        await running.Task;

        await worker.StopAsync(new CancellationToken(canceled: true));
        hostStopped.SetResult();

        Assert.True(await hostStoppedFirst.Task);

        async Task RunAsync(CancellationToken cancellationToken)
        {
            await using var _ = cancellationToken.Register(() =>
                hostStoppedFirst.SetResult(hostStopped.Task.Wait(TimeSpan.FromSeconds(30)))
            );
            running.SetResult();
            await hostStoppedFirst.Task;
        }
    }
}
