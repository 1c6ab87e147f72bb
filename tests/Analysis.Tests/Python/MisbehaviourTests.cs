using System.Text.Json;
using Pipeline.Analysis.Python;

namespace Pipeline.Analysis.Tests.Python;

/// <summary>
/// Runs misbehaving algorithms in real workers. Each returns a typed error within its deadline, its worker is replaced,
/// and other calls aren't affected.
/// </summary>
[Collection(PythonFolder.Collection)]
public sealed class MisbehaviourTests : IClassFixture<MisbehaviourTests.Running>
{
    static readonly TimeSpan LongTimeout = TimeSpan.FromSeconds(60),
        ShortTimeout = TimeSpan.FromSeconds(5);

    readonly Running _running;
    readonly PythonEngine _engine;

    public MisbehaviourTests(Running running)
    {
        (_running, _engine) = (running, running.Engine);
        PythonFolder.SkipIfUnavailable(_engine);
    }

    public sealed class Running : IAsyncLifetime
    {
        internal PythonFolder Folder { get; } = new();

        internal PythonEngine Engine { get; private set; } = null!;

        internal string[] SharedBefore { get; } = Directory.GetFileSystemEntries("/dev/shm");

        public async ValueTask InitializeAsync() => Engine = await Folder.StartAsync();

        public ValueTask DisposeAsync() => Folder.DisposeAsync();
    }

    [Theory]
    [InlineData("leaves_a_child", "LeftProcesses", "processes")]
    [InlineData("leaves_a_daemon", "LeftProcesses", "processes")]
    [InlineData("returns_twice", "LeftProcesses", "processes")]
    [InlineData("writes_garbage", "ProtocolError", "garbage")]
    [InlineData("closes_everything", "Crashed", "")]
    [InlineData("allocates_8_gb", "MemoryLimit", "")]
    [InlineData("allocates_bit_by_bit", "MemoryLimit", "")]
    [InlineData("exits", "Crashed", "exit code 3")]
    [InlineData("segfaults", "Crashed", "signal 11")]
    [InlineData("aborts", "Crashed", "signal")]
    [InlineData("raises_exit", "AlgorithmFailed", "SystemExit: 4")]
    [InlineData("recurses", "AlgorithmFailed", "RecursionError")]
    [InlineData("returns_a_number", "AlgorithmFailed", "int instead of dict")]
    [InlineData("returns_too_much", "ResultTooLarge", "75497472 bytes")]
    public async Task A_misbehaving_algorithm_returns_a_typed_error(string algorithm, string code, string expectedText)
    {
        await using var others = StartOtherCalls();
        var outcome = await CallAsync(algorithm, LongTimeout);
        Assert.Equal(code, outcome.Error?.Code.ToString());
        if (code != "ProtocolError")
            Assert.Contains(expectedText, outcome.Error!.Message, StringComparison.Ordinal);
        await WaitForReplacementAsync(
            outcome.Worker,
            workerSurvives: code is "ResultTooLarge" || algorithm is "recurses" or "returns_a_number"
        );
    }

    [Theory]
    [InlineData("sleeps", true)]
    [InlineData("sleeps_in_c", true)]
    [InlineData("spins", true)]
    [InlineData("blocks_the_alarm", false)]
    [InlineData("catches_everything", false)]
    public async Task A_hanging_algorithm_is_stopped_at_its_deadline(string algorithm, bool byAlarm)
    {
        await using var others = StartOtherCalls();
        var began = System.Diagnostics.Stopwatch.GetTimestamp();
        var outcome = await CallAsync(algorithm, ShortTimeout);
        var took = System.Diagnostics.Stopwatch.GetElapsedTime(began);
        Assert.Equal(PythonErrorCode.Timeout, outcome.Error?.Code);
        // After the alarm, the error has a traceback. On a very busy machine, the worker may be killed instead.
        if (!byAlarm)
            Assert.Contains("killed", outcome.Error!.Message, StringComparison.Ordinal);
        CurrentTest.Log($"ended after {took.TotalSeconds:F1} s; the deadline is {ShortTimeout.TotalSeconds} s");
        Assert.True(took >= ShortTimeout - TimeSpan.FromMilliseconds(300), "The call ended before its deadline.");
        await WaitForReplacementAsync(outcome.Worker);
    }

    [Theory]
    [InlineData("prints")]
    [InlineData("kills_all_it_can")]
    [InlineData("forks_and_waits")]
    public async Task An_algorithm_that_prints_sends_signals_or_forks_still_returns_its_result(string algorithm)
    {
        await using var others = StartOtherCalls();
        var outcome = await CallAsync(algorithm, LongTimeout);
        Assert.Null(outcome.Error);
        Assert.NotNull(outcome.Result);
    }

    [Fact]
    public async Task A_call_returns_only_its_own_output()
    {
        await using var others = StartOtherCalls();
        // With three rounds and two workers, one worker runs the algorithms twice.
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal("buffered\n", (await CallAsync("replaces_stdout", LongTimeout)).Output);
            var failed = await CallAsync("talks", LongTimeout);
            Assert.Equal(PythonErrorCode.AlgorithmFailed, failed.Error?.Code);
            Assert.Matches(@"^out \\ud800\x00\n\uFFFD\nINFO:root:info\n.*UserWarning: careful\n", failed.Output);
        }
        Assert.Null((await CallAsync("prints_from_a_thread", LongTimeout)).Error);
        Assert.Null((await CallAsync("echo", LongTimeout)).Output);
    }

    [Fact]
    public async Task Output_that_exceeds_the_memory_limit_is_cut_to_its_last_8_KiB() =>
        Assert.Equal(
            $"[Earlier output was cut.]\n{new string('x', 8188)}end\n",
            (await CallAsync("prints_2_gb", LongTimeout)).Output
        );

    [Fact]
    public async Task A_call_that_times_out_returns_its_output()
    {
        var outcome = await CallAsync("prints_and_sleeps", TimeSpan.FromSeconds(2));
        Assert.Equal(PythonErrorCode.Timeout, outcome.Error?.Code);
        Assert.SkipWhen(
            outcome.Error!.Trace is null,
            "the machine is so busy that the worker missed its soft deadline"
        );
        Assert.Equal("waiting\n", outcome.Output);
    }

    [Fact]
    public async Task A_crash_error_includes_the_last_uncaptured_output_of_the_worker()
    {
        Assert.Contains(
            "about to read address 0",
            (await CallAsync("segfaults", LongTimeout)).Error!.Output,
            StringComparison.Ordinal
        );
        // The worker may also have printed output during earlier calls.
        var error = (await CallAsync("exits", LongTimeout)).Error!;
        Assert.Equal(("good bye", 3), (error.Output!.Trim().Split('\n')[^1], error.ExitCode));
        // The host may log this text, so it must not include what a call printed.
        Assert.DoesNotContain("captured", error.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_algorithm_cannot_open_sockets_or_modify_files()
    {
        Assert.SkipUnless(
            _engine.State.Isolation is { } level
                && level["files"] == "read_only"
                && level["system_calls"] == "filtered",
            "this kernel allows neither Landlock nor seccomp"
        );
        var error = (await CallAsync("opens_a_socket", LongTimeout)).Error!;
        Assert.Equal(PythonErrorCode.AlgorithmFailed, error.Code);
        Assert.Contains("PermissionError", error.Message, StringComparison.Ordinal);
        var here = Path.Combine(_running.Folder.Folder, "kept.txt");
        File.WriteAllText(here, "kept");
        foreach (
            var (algorithm, path) in new (string, string)[]
            {
                ("writes_a_file", "/tmp/pipeline-test-left"),
                ("writes_a_file", "/dev/shm/pipeline-test-left"),
                ("writes_a_file", here),
                ("removes_a_file", here),
            }
        )
        {
            error = (await CallAsync(algorithm, LongTimeout, JsonSerializer.Serialize(new { path }))).Error!;
            Assert.Equal(PythonErrorCode.AlgorithmFailed, error.Code);
            Assert.Contains("PermissionError", error.Message, StringComparison.Ordinal);
        }
        Assert.Equal("kept", File.ReadAllText(here));
        Assert.False(File.Exists("/tmp/pipeline-test-left") || File.Exists("/dev/shm/pipeline-test-left"));
        // Any shared memory that this run leaked would be visible now.
        Assert.DoesNotContain(Directory.GetFileSystemEntries("/dev/shm").Except(_running.SharedBefore), f =>
            f.Contains("pipeline", StringComparison.Ordinal)
            || Path.GetFileName(f).StartsWith("psm_", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task An_algorithm_cannot_see_the_PIPELINE_environment_variables()
    {
        var shown = (await CallAsync("shows_the_environment", LongTimeout))
            .Result!.Json.EnumerateObject()
            .Select(p => p.Name)
            .ToList();
        Assert.DoesNotContain(shown, n => n.StartsWith("PIPELINE", StringComparison.OrdinalIgnoreCase));
    }

    [Fact]
    public async Task Garbage_written_after_the_result_does_not_fail_later_calls()
    {
        Assert.Null((await CallAsync("writes_garbage_later", LongTimeout)).Error);
        // The algorithm left a thread running, so its worker is retired before the thread writes.
        for (var i = 0; i < 40; i++)
        {
            Assert.Null((await CallAsync("echo", LongTimeout)).Error);
            await Task.Delay(10);
        }
        Assert.True(_engine.Pool.Retired["threads"] > 0);
    }

    [Fact]
    public async Task A_crashed_worker_does_not_leak_shared_memory()
    {
        var large = new double[1024 * 1024];
        for (var i = 0; i < 3; i++)
            Assert.Equal(
                PythonErrorCode.Crashed,
                (await _engine.CallAsync(PythonCall.Create("segfaults", large, LongTimeout), CancellationToken.None))
                    .Error
                    ?.Code
            );
        await Until.TrueAsync("no mapping of a dead worker's memory is left", TimeSpan.FromSeconds(30), () =>
            File.ReadLines("/proc/self/maps").Count(l => l.Contains("memfd:pipeline-call", StringComparison.Ordinal))
            <= 2
        );
    }

    [Fact]
    public async Task A_cancelled_call_returns_Cancelled_and_its_worker_is_replaced()
    {
        using var cancellation = new CancellationTokenSource();
        var running = _engine.CallAsync(
            PythonCall.Create("sleeps_visibly", new double[] { 1 }, LongTimeout),
            cancellation.Token
        );
        await _running.Folder.WaitForSleepingWorkerAsync();
        await cancellation.CancelAsync();
        var outcome = await running;
        Assert.Equal(PythonErrorCode.Cancelled, outcome.Error?.Code);
        await WaitForReplacementAsync(outcome.Worker);
    }

    Task<PythonOutcome> CallAsync(string algorithm, TimeSpan deadline, string parameters = "{}") =>
        _engine.CallAsync(
            PythonCall.Create(algorithm, new double[] { 1, 2, 3 }, deadline, parameters),
            CancellationToken.None
        );

    /// <summary>
    /// Waits until the worker and its child processes have exited and the pool is back to its original size.
    /// </summary>
    async Task WaitForReplacementAsync(int? worker, bool workerSurvives = false)
    {
        Assert.NotNull(worker);
        await Until.TrueAsync("no process is left over", TimeSpan.FromSeconds(30), () =>
        {
            var processes = _running.Folder.Processes();
            // The four processes are the zygote, the process outside its namespace and two workers.
            return processes.Count <= 4
                && (workerSurvives || !processes.Contains(worker.Value))
                && _engine.Pool.WorkerCount == 2;
        });
    }

    /// <summary>Starts unrelated calls that keep running in the background and must all succeed.</summary>
    OtherCalls StartOtherCalls() => new(_engine);

    sealed class OtherCalls : IAsyncDisposable
    {
        readonly CancellationTokenSource _cancellation = new();
        readonly Task _calls;

        public OtherCalls(PythonEngine engine) =>
            _calls = Task.Run(async () =>
            {
                var wrong = new List<string>();
                for (var n = 0; n < 3 || !_cancellation.IsCancellationRequested; n++)
                {
                    var outcome = await engine.CallAsync(
                        PythonCall.Create("echo", new double[] { n, 1 }, LongTimeout),
                        CancellationToken.None
                    );
                    if (
                        outcome is not { Error: null, Output: null }
                        || outcome.Result!.Json.GetProperty("sum").GetDouble() != n + 1
                    )
                        wrong.Add($"{outcome.Error} {outcome.Output}");
                    await Task.Delay(5);
                }
                Assert.Empty(wrong);
            });

        public async ValueTask DisposeAsync()
        {
            await _cancellation.CancelAsync();
            await _calls;
            _cancellation.Dispose();
        }
    }
}
