using System.Diagnostics;
using Pipeline.Analysis.Python;
using Pipeline.Support;

namespace Pipeline.Analysis.Tests.Python;

[Collection(PythonFolder.Collection)]
public sealed class PythonFaultTests
{
    static readonly TimeSpan LongTimeout = TimeSpan.FromMinutes(2);

    static Task<PythonOutcome> CallAsync(PythonEngine engine, string algorithm) =>
        engine.CallAsync(PythonCall.Create(algorithm, new double[] { 1, 2 }, LongTimeout), CancellationToken.None);

    [Fact]
    [Release]
    public async Task A_thousand_crashes_in_a_row_fail_only_their_own_calls_and_leak_nothing()
    {
        const int crashes = 1000;
        await using var folder = new PythonFolder();
        var engine = await folder.StartOrSkipAsync();
        Assert.Null((await CallAsync(engine, "echo")).Error);
        var began = Stopwatch.GetTimestamp();
        for (var i = 0; i < crashes; i++)
        {
            var error = (await CallAsync(engine, "segfaults")).Error;
            Assert.Equal((PythonErrorCode.Crashed, 11), (error?.Code, error?.Signal));
        }
        CurrentTest.Log($"{crashes} crashes took {Stopwatch.GetElapsedTime(began).TotalSeconds:F1} s");
        Assert.Null((await CallAsync(engine, "echo")).Error);
        Assert.Equal(0, engine.State.Restarts);
        await Until.TrueAsync("no process and no descriptor is left", TimeSpan.FromSeconds(30), () =>
            folder.Processes().Count <= 4 && CountSharedMemoryFiles() <= 2
        );
    }

    [Fact]
    [Release]
    public async Task A_killed_zygote_is_started_again_and_only_running_calls_are_lost()
    {
        await using var folder = new PythonFolder();
        var engine = await folder.StartOrSkipAsync();
        var before = folder.Processes();
        var running = CallAsync(engine, "sleeps_visibly");
        await folder.WaitForSleepingWorkerAsync();
        using (var outer = Process.GetProcessById(engine.State.Process!.Value))
            outer.Kill();
        Assert.Equal(PythonErrorCode.Crashed, (await running).Error?.Code);
        // This one waits for the next zygote.
        Assert.Null((await CallAsync(engine, "echo")).Error);
        await Until.TrueAsync("Python is ready", LongTimeout, () => engine.State.Status == PythonStatus.Ready);
        Assert.Equal((PythonStatus.Ready, 1), (engine.State.Status, engine.State.Restarts));
        await Until.TrueAsync("all processes of the first zygote have exited", TimeSpan.FromSeconds(10), () =>
            !folder.Processes().Intersect(before).Any()
        );
    }

    [Fact]
    [Release]
    [ChildProcess]
    public async Task A_killed_host_leaves_no_worker()
    {
        await using var folder = new PythonFolder();
        await folder.StartOrSkipAsync(o => o.PythonWorkersMax = 1);
        var own = folder.Processes().Count;
        await using var host = new HostProcess(
            "FailingProcessor",
            [],
            "--python",
            Path.Combine(Repository.Root, "python"),
            folder.Folder,
            "on"
        );
        await host.WaitForLogAsync("calls run", LongTimeout);
        Assert.InRange(folder.Processes().Count - own, 5, 8);
        var began = Stopwatch.GetTimestamp();
        await host.KillAsync();
        // The host's own command line names the folder too.
        await Until.TrueAsync("no worker is left", TimeSpan.FromSeconds(2), () => folder.Processes().Count <= own);
        CurrentTest.Log($"gone after {Stopwatch.GetElapsedTime(began).TotalMilliseconds:F0} ms");
    }

    static int CountSharedMemoryFiles() =>
        new DirectoryInfo("/proc/self/fd")
            .EnumerateFiles()
            .Count(f => f.LinkTarget?.Contains("memfd:pipeline-call", StringComparison.Ordinal) == true);
}
