using System.Diagnostics;
using Pipeline.Analysis.Python;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Analysis.Tests.Python;

[Collection(PythonFolder.Collection)]
public sealed class DiscoveryTests
{
    static readonly TimeSpan LongTimeout = WaitLimits.Default.Total;

    static string Version(int n, string wait = "") =>
        $"import time\n\ndef versioned(data, params):\n    {(wait.Length > 0 ? wait : "pass")}\n    return {{'version': {n}}}\n";

    static async Task<int> CallAsync(PythonEngine engine, double value = 0) =>
        (await engine.CallAsync(PythonCall.Create("versioned", new[] { value }, LongTimeout), CancellationToken.None))
            is { Result: { } result }
            ? result.Json.GetProperty("version").GetInt32()
            : -1;

    [Fact]
    public async Task A_changed_file_is_reloaded_and_running_calls_finish_on_the_old_version()
    {
        await using var folder = new PythonFolder(misbehaving: false);
        // Opening a named pipe blocks until the other end is opened. So the test knows that the call is running, and
        // controls when it ends.
        var gate = Path.Combine(folder.Folder, ".gate");
        await Process.Start("mkfifo", gate).WaitForExitAsync();
        folder.Write("versioned.py", Version(1, $"data[0] and open('{gate}').read()"));
        var engine = await folder.StartOrSkipAsync(o => o.PythonWorkersMax = 2);
        var running = CallAsync(engine, value: 1);
        using (
            await Task.Run(() => File.OpenHandle(gate, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
                .WaitAsync(LongTimeout)
        )
        {
            folder.Write("versioned.py", Version(2));
            await Until.DoneAsync("the new version responds", () => CallAsync(engine), version => version == 2);
        }
        Assert.Equal(1, await running);
        folder.Write("another.py", "def another(data: list[float], params: dict) -> dict:\n    return {}\n");
        await Until.DoneAsync(
            "the new algorithm is loaded",
            () => Task.FromResult(engine.Catalogue.Entries.ContainsKey("another")),
            done => done
        );
        File.Delete(Path.Combine(folder.Folder, "another.py"));
        await Until.DoneAsync(
            "the deleted algorithm is unloaded",
            () => Task.FromResult(!engine.Catalogue.Entries.ContainsKey("another")),
            done => done
        );
    }

    [Fact]
    public async Task A_file_that_fails_to_load_is_reported_and_does_not_affect_other_files()
    {
        await using var folder = new PythonFolder(misbehaving: false);
        folder.Write("versioned.py", Version(1));
        folder.Write("broken.py", "x = 1\n\ndef broken(:\n");
        folder.Write("crashing.py", "import ctypes\nctypes.string_at(0)\n");
        folder.Write("missing.py", "import no_such_package\n");
        folder.Write("nothing.py", "x = 1\n");
        folder.Write(
            "wrong.py",
            "from pipeline_algorithms import algorithm\n\n@algorithm(version='1', name='Not A Name')\ndef f(given, params):\n    return {}\n"
        );
        folder.Write("zzz.py", Version(9));
        folder.Write("_shared.py", "this is no Python, and nobody imports it");
        var engine = await folder.StartOrSkipAsync(o => o.PythonWorkersMax = 1);
        Assert.Equal(1, await CallAsync(engine));
        var faults = engine.Catalogue.Faults.ToDictionary(f => f.File, f => f.Reason);
        Assert.Equal(
            ["broken.py", "crashing.py", "missing.py", "nothing.py", "wrong.py", "zzz.py"],
            faults.Keys.Order(StringComparer.Ordinal)
        );
        Assert.Contains("broken.py, line 3", faults["broken.py"], StringComparison.Ordinal);
        Assert.Contains("signal 11", faults["crashing.py"], StringComparison.Ordinal);
        Assert.Contains("no_such_package", faults["missing.py"], StringComparison.Ordinal);
        Assert.Contains("Not A Name", faults["wrong.py"], StringComparison.Ordinal);
        Assert.Contains("versioned.py", faults["zzz.py"], StringComparison.Ordinal);
        string RequestError(string algorithm) =>
            Assert
                .Throws<AnalysisException>(() =>
                    new AlgorithmRegistry(engine).Choose(
                        new AnalysisRequest(null, algorithm, null, default, null, new())
                    )
                )
                .Message;
        Assert.Matches("could not be loaded.*SyntaxError.*line 3", RequestError("broken"));
        Assert.Contains("no_such_package", RequestError("missing"), StringComparison.Ordinal);
        Assert.Contains("broken.py, crashing.py", RequestError("named_unlike_its_file"), StringComparison.Ordinal);
        var call = await engine.CallAsync(
            PythonCall.Create("broken", new[] { 1.0 }, LongTimeout),
            CancellationToken.None
        );
        Assert.Contains("SyntaxError", call.Error!.Message, StringComparison.Ordinal);
        folder.Write("broken.py", "def broken(data, params): return {}\n");
        await Until.DoneAsync(
            "the fixed file is loaded",
            () =>
                Task.FromResult(
                    engine.Catalogue.Entries.ContainsKey("broken")
                        && engine.Catalogue.Faults.All(f => f.File != "broken.py")
                ),
            done => done
        );
    }

    [Fact]
    public async Task A_shared_module_is_reloaded_when_it_changes()
    {
        await using var folder = new PythonFolder(misbehaving: false);
        folder.Write("_shared.py", "VERSION = 1\n");
        folder.Write(
            "versioned.py",
            "from _shared import VERSION\n\ndef versioned(data, params): return {'version': VERSION}\n"
        );
        var engine = await folder.StartOrSkipAsync(o => o.PythonWorkersMax = 2);
        Assert.Equal(1, await CallAsync(engine));
        var renewed = Renewed(engine);
        folder.Write("_shared.py", "VERSION = 22\n");
        // A worker that hadn't imported the module yet may get the new version earlier. After this wait, no worker has
        // the old one.
        await Until.DoneAsync(
            "the shared file's change is seen",
            () => Task.FromResult(Renewed(engine)),
            n => n > renewed
        );
        for (var i = 0; i < 10; i++)
            Assert.Equal(22, await CallAsync(engine));
    }

    [Fact]
    public async Task Python_is_ready_only_after_all_algorithms_are_loaded()
    {
        await using var folder = new PythonFolder(misbehaving: false);
        folder.Write("first.py", "import time\ntime.sleep(2)\n\ndef first(data, params): return {}\n");
        folder.Write("last.py", "def last(data, params): return {}\n");
        var engine = folder.Begin();
        var atReady = await Until.DoneAsync(
            "Python has started",
            () =>
                Task.FromResult(
                    (engine.State.Status, Names: engine.Catalogue.Entries.Keys.Order(StringComparer.Ordinal).ToList())
                ),
            s => s.Status is PythonStatus.Ready or PythonStatus.Unavailable
        );
        PythonFolder.SkipIfUnavailable(engine);
        var builtIn = Directory.EnumerateFiles(Path.Combine(Repository.Root, "python", "algorithms"), "*.py");
        string[] expected = ["first", "last", .. builtIn.Select(f => Path.GetFileNameWithoutExtension(f))];
        Assert.Equal(expected.Order(StringComparer.Ordinal), atReady.Names);
    }

    [Fact]
    public async Task An_import_that_timed_out_is_retried()
    {
        await using var folder = new PythonFolder(misbehaving: false);
        var go = Path.Combine(folder.Folder, ".go");
        folder.Write(
            "late.py",
            $"import os, time\n\nwhile not os.path.exists('{go}'):\n    time.sleep(0.01)\n\ndef late(data, params): return {{}}\n"
        );
        var engine = await folder.StartOrSkipAsync(o => o.PythonImportTimeout = TimeSpan.FromSeconds(5));
        Assert.Equal(["late.py"], engine.Catalogue.Faults.Select(f => f.File));
        File.WriteAllText(go, "");
        await Until.DoneAsync(
            "the algorithm is loaded",
            () => Task.FromResult(engine.Catalogue.Entries.ContainsKey("late") && engine.Catalogue.Faults.Count == 0),
            done => done
        );
    }

    static long Renewed(PythonEngine engine) => engine.Pool.Retired.GetValueOrDefault("renewed");
}
