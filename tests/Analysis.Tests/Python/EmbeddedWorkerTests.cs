using Pipeline.Analysis.Python;
using Pipeline.Support;

namespace Pipeline.Analysis.Tests.Python;

/// <summary>Workers that are programs of their own, as every system can have them.</summary>
[Collection(PythonFolder.Collection)]
[Slow]
public sealed class EmbeddedWorkerTests
{
    static readonly TimeSpan Plenty = TimeSpan.FromMinutes(2),
        Late = TimeSpan.FromSeconds(3);

    static Task<PythonOutcome> CallAsync(
        PythonEngine engine,
        string algorithm,
        double[] values,
        string parameters = "{}",
        TimeSpan? deadline = null
    ) => engine.CallAsync(PythonCall.Create(algorithm, values, deadline ?? Plenty, parameters), CancellationToken.None);

    static void One(PythonOptions options) => (options.Python, options.PythonWorkersMax) = (PythonUse.Embedded, 1);

    [Fact]
    public async Task An_algorithm_answers_the_same_as_in_a_forked_worker()
    {
        await using var folder = new PythonFolder(misbehaving: false);
        var forked = await folder.NeededAsync(o => o.PythonAlgorithms = "");
        var embedded = await folder.NeededAsync(o =>
        {
            One(o);
            o.PythonAlgorithms = "";
        });
        Assert.Equal(
            forked.Catalogue.Entries.Keys.Order(StringComparer.Ordinal),
            embedded.Catalogue.Entries.Keys.Order(StringComparer.Ordinal)
        );
        // In the frame, and through the memory that both sides share.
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
    public async Task What_misbehaves_costs_one_call()
    {
        await using var folder = new PythonFolder();
        var engine = await folder.NeededAsync(One);
        foreach (
            var (algorithm, code, exitCode) in ((string, PythonErrorCode, int?)[])
                [
                    ("spins", PythonErrorCode.Timeout, null),
                    // Its alarm does not end it: the host kills the process.
                    ("blocks_the_alarm", PythonErrorCode.Timeout, null),
                    ("aborts", PythonErrorCode.Crashed, 128 + 6),
                    ("exits", PythonErrorCode.Crashed, 3),
                    ("allocates_8_gb", PythonErrorCode.MemoryLimit, null),
                ]
        )
        {
            var deadline = code == PythonErrorCode.Timeout ? Late : Plenty;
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
    public async Task A_killed_host_leaves_no_worker_that_is_in_an_endless_loop()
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
        await host.LoggedAsync("calls run", Plenty);
        Assert.True(folder.Processes().Count > 2);
        await host.KillAsync();
        await Until.TrueAsync("no worker is left", TimeSpan.FromSeconds(10), () => folder.Processes().Count == 0);
    }

    [Fact]
    public async Task Without_an_interpreter_or_its_library_it_says_so()
    {
        await using var folder = new PythonFolder();
        var engine = await folder.StartAsync(o =>
        {
            One(o);
            o.PythonInterpreter = "/nowhere/python3";
        });
        var error = (await CallAsync(engine, "echo", [1])).Error!;
        Assert.Equal(PythonErrorCode.Unavailable, error.Code);
        Assert.Contains("/nowhere/python3", error.Message, StringComparison.Ordinal);
        // The interpreter answers, and the library that it names cannot be loaded.
        var fake = Path.Combine(folder.Folder, "python3");
        File.WriteAllText(fake, "#!/bin/sh\necho 'ok 3.11.2'\necho /nowhere/libpython3.so\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(fake, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        engine = await folder.StartAsync(o =>
        {
            One(o);
            o.PythonInterpreter = fake;
        });
        Assert.Equal(PythonStatus.Restarting, engine.State.Status);
        Assert.Contains("/nowhere/libpython3.so", engine.State.Reason, StringComparison.Ordinal);
    }
}
