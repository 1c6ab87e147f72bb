using Pipeline.Analysis.Python;
using Pipeline.Support;

namespace Pipeline.Analysis.Tests.Python;

/// <summary>Tests workers that run as standalone programs, which is possible on every operating system.</summary>
[Collection(PythonFolder.Collection)]
[Release]
public sealed class EmbeddedWorkerTests
{
    static readonly TimeSpan LongTimeout = TimeSpan.FromMinutes(2),
        ShortTimeout = TimeSpan.FromSeconds(3);

    static Task<PythonOutcome> CallAsync(
        PythonEngine engine,
        string algorithm,
        double[] values,
        string parameters = "{}",
        TimeSpan? deadline = null
    ) =>
        engine.CallAsync(
            PythonCall.Create(algorithm, values, deadline ?? LongTimeout, parameters),
            CancellationToken.None
        );

    static void UseOneEmbeddedWorker(PythonOptions options) =>
        (options.Python, options.PythonWorkersMax) = (PythonUse.Embedded, 1);

    [Fact]
    public async Task An_embedded_worker_returns_the_same_result_as_a_forked_worker()
    {
        await using var folder = new PythonFolder(misbehaving: false);
        var forked = await folder.StartOrSkipAsync(o => o.PythonAlgorithms = "");
        var embedded = await folder.StartOrSkipAsync(o =>
        {
            UseOneEmbeddedWorker(o);
            o.PythonAlgorithms = "";
        });
        Assert.Equal(
            forked.Catalogue.Entries.Keys.Order(StringComparer.Ordinal),
            embedded.Catalogue.Entries.Keys.Order(StringComparer.Ordinal)
        );
        // The small input is sent in the frame, and the large one through shared memory.
        foreach (var n in (int[])[50, 20_000])
        {
            double[] values = [.. Enumerable.Range(0, n).Select(i => (i % 7) + (100.0 * (i % 3)))];
            var (one, other) = (
                await CallAsync(forked, "kmeans", values, """{"k": 3}"""),
                await CallAsync(embedded, "kmeans", values, """{"k": 3}""")
            );
            Assert.Null(other.Error);
            Assert.Equal(one.Result!.Json.GetRawText(), other.Result!.Json.GetRawText());
            Assert.Equal(one.Result.Arrays.Select(a => a.Values), other.Result.Arrays.Select(a => a.Values));
        }
        var error = (await CallAsync(embedded, "kmeans", [1, 2], """{"k": "two"}""")).Error!;
        Assert.Equal((PythonErrorCode.InvalidParameters, "/k"), (error.Code, error.Path));
        Assert.Equal("open", embedded.State.Isolation!["network"]);
    }

    [Fact]
    public async Task A_misbehaving_algorithm_fails_only_its_own_call()
    {
        await using var folder = new PythonFolder();
        var engine = await folder.StartOrSkipAsync(UseOneEmbeddedWorker);
        Assert.Matches("(?s)^out .*INFO:root:info.*careful", (await CallAsync(engine, "talks", [1])).Output);
        Assert.Null((await CallAsync(engine, "echo", [1])).Output);
        foreach (
            var (algorithm, code, exitCode) in ((string, PythonErrorCode, int?)[])
                [
                    ("spins", PythonErrorCode.Timeout, null),
                    // The alarm doesn't stop this algorithm, so the host kills the process.
                    ("blocks_the_alarm", PythonErrorCode.Timeout, null),
                    ("aborts", PythonErrorCode.Crashed, 128 + 6),
                    ("exits", PythonErrorCode.Crashed, 3),
                    ("allocates_8_gb", PythonErrorCode.MemoryLimit, null),
                ]
        )
        {
            var deadline = code == PythonErrorCode.Timeout ? ShortTimeout : LongTimeout;
            var outcome = await CallAsync(engine, algorithm, [1], deadline: deadline);
            Assert.Equal((code, exitCode), (outcome.Error!.Code, outcome.Error.ExitCode));
            var next = await CallAsync(engine, "echo", [1, 2]);
            Assert.Equal(3, next.Result!.Json.GetProperty("sum").GetDouble());
            Assert.NotEqual(outcome.Worker, next.Worker);
            Assert.DoesNotContain(outcome.Worker!.Value, folder.Processes());
        }
    }

    [Fact]
    [ChildProcess]
    public async Task Killing_the_host_also_stops_workers_that_are_in_an_endless_loop()
    {
        await using var folder = new PythonFolder();
        await using var host = new HostProcess(
            "FailingProcessor",
            [],
            "--python",
            Path.Combine(Repository.Root, "python"),
            folder.Folder,
            "embedded"
        );
        await host.WaitForLogAsync("calls run", LongTimeout);
        Assert.True(folder.Processes().Count > 2);
        await host.KillAsync();
        await Until.TrueAsync("no worker is left", TimeSpan.FromSeconds(10), () => folder.Processes().Count == 0);
    }

    [Fact]
    public async Task A_missing_interpreter_or_library_is_named_in_the_error()
    {
        await using var folder = new PythonFolder();
        var engine = await folder.StartAsync(o =>
        {
            UseOneEmbeddedWorker(o);
            o.PythonInterpreter = "/nowhere/python3";
        });
        var error = (await CallAsync(engine, "echo", [1])).Error!;
        Assert.Equal(PythonErrorCode.Unavailable, error.Code);
        Assert.Contains("/nowhere/python3", error.Message, StringComparison.Ordinal);
        // The interpreter passes the check, but the library that it reports can't be loaded.
        var fake = Path.Combine(folder.Folder, "python3");
        File.WriteAllText(fake, "#!/bin/sh\necho 'ok 3.11.2'\necho /nowhere/libpython3.so\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(fake, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        engine = await folder.StartAsync(o =>
        {
            UseOneEmbeddedWorker(o);
            o.PythonInterpreter = fake;
        });
        Assert.Equal(PythonStatus.Restarting, engine.State.Status);
        Assert.Contains("/nowhere/libpython3.so", engine.State.Reason, StringComparison.Ordinal);
    }
}
