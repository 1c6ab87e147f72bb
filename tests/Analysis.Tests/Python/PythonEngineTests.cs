using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Analysis.Python;
using Pipeline.Support;

namespace Pipeline.Analysis.Tests.Python;

[Collection(PythonFolder.Collection)]
public sealed class PythonEngineTests
{
    static readonly TimeSpan LongTimeout = TimeSpan.FromSeconds(60);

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

    [Fact]
    public async Task The_algorithms_of_this_repository_are_found_and_run()
    {
        await using var folder = new PythonFolder(misbehaving: false);
        var engine = await folder.StartOrSkipAsync(o => o.PythonAlgorithms = "");
        Assert.Equal(
            [
                "anomaly_detection",
                "arima",
                "dbscan",
                "kmeans",
                "linear_regression",
                "pca",
                "random_forest",
                "sentiment_analysis",
            ],
            engine.Catalogue.Entries.Keys.Order(StringComparer.Ordinal)
        );
        Assert.Empty(engine.Catalogue.Faults);
        Assert.All(engine.Catalogue.Entries.Values, e =>
            Assert.Equal("object", e.Algorithm.Parameters.GetProperty("type").GetString())
        );
        var outcome = await CallAsync(engine, "kmeans", [1, 2, 3, 4, 5], """{"k": 2}""");
        Assert.Equal(2.5, outcome.Result!.Json.GetProperty("inertia").GetDouble(), 1e-12);
        Assert.Equal("1.3", outcome.Version);
        outcome = await engine.CallAsync(
            new PythonCall
            {
                Algorithm = "sentiment_analysis",
                Texts = ["VADER is smart, handsome, and funny!", "naïve “quotes” 😀 \u0000"],
                Timeout = LongTimeout,
            },
            CancellationToken.None
        );
        Assert.Equal(0.8439, outcome.Result!.Json.GetProperty("scores")[0].GetProperty("compound").GetDouble());
        double[] x = [1, 2, 3, 4],
            y = [3, 5, 7, 9.5];
        outcome = await engine.CallAsync(
            new PythonCall
            {
                Algorithm = "linear_regression",
                Columns = [new("x", x), new("y", y)],
                Timeout = LongTimeout,
            },
            CancellationToken.None
        );
        Assert.Equal("x", outcome.Result!.Json.GetProperty("coefficients")[1].GetProperty("name").GetString());
        outcome = await CallAsync(engine, "kmeans", [1, 2], """{"k": "two"}""");
        Assert.Equal((PythonErrorCode.InvalidParameters, "/k"), (outcome.Error!.Code, outcome.Error.Path));
        outcome = await CallAsync(engine, "kmeans", [1, double.NaN], """{"k": 1}""");
        Assert.Equal(PythonErrorCode.InvalidInput, outcome.Error!.Code);
        outcome = await CallAsync(engine, "kmean", [1]);
        Assert.Equal(PythonErrorCode.UnknownAlgorithm, outcome.Error!.Code);
        Assert.Contains("Did you mean kmeans", outcome.Error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Arrays_of_any_size_up_to_the_limit_are_transferred_unchanged()
    {
        await using var folder = new PythonFolder();
        var engine = await folder.StartOrSkipAsync(o => o.PythonArrayBytesMax = 16 * 1024 * 1024);
        // The sizes are below and above the threshold for shared memory, and go up to the limit.
        foreach (var n in (int[])[0, 1, 8191, 8192, 100_000, 2 * 1024 * 1024])
        {
            var outcome = await CallAsync(engine, "echo", [.. Enumerable.Range(0, n).Select(i => (double)i)]);
            Assert.Null(outcome.Error);
            Assert.Equal(
                (n, (double)n * (n - 1) / 2),
                (outcome.Result!.Json.GetProperty("n").GetInt32(), outcome.Result.Json.GetProperty("sum").GetDouble())
            );
        }
        foreach (var n in (int[])[10, 64, 8191, 8192, 2 * 1024 * 1024])
        {
            var result = (await CallAsync(engine, "returns_an_array", [1], $$"""{"n": {{n}}}""")).Result!;
            var numbers =
                n < 64
                    ? [.. result.Json.GetProperty("x").EnumerateArray().Select(e => e.GetDouble())]
                    : result.Arrays[result.Json.GetProperty("x").GetProperty("$array").GetInt32()].Values;
            Assert.Equal(Enumerable.Range(0, n).Select(i => (double)i), numbers);
        }
        Assert.Equal(
            PythonErrorCode.InputTooLarge,
            (await CallAsync(engine, "echo", new double[(2 * 1024 * 1024) + 1])).Error?.Code
        );
        Assert.Equal(
            """{"x":null,"y":[null]}""",
            (await CallAsync(engine, "returns_nan", [1])).Result!.Json.GetRawText()
        );
    }

    [Fact]
    public async Task The_wait_queue_is_bounded_and_a_waiting_call_fails_at_its_deadline()
    {
        await using var folder = new PythonFolder();
        var engine = await folder.StartOrSkipAsync(o => (o.PythonWorkersMax, o.PythonWaitersMax) = (1, 1));
        var running = CallAsync(engine, "sleeps", [1], """{"s": 10}""");
        await Until.TrueAsync("the first call is running", LongTimeout, () => engine.Pool.Idle == 0);
        var waiting = CallAsync(engine, "echo", [1], deadline: TimeSpan.FromSeconds(5));
        await Until.TrueAsync("the second call is waiting", LongTimeout, () =>
            engine.Pool.Waiting == 1 || waiting.IsCompleted
        );
        if (!waiting.IsCompleted)
            Assert.Equal(PythonErrorCode.Busy, (await CallAsync(engine, "echo", [1])).Error?.Code);
        Assert.Equal(PythonErrorCode.Busy, (await waiting).Error?.Code);
        Assert.Equal(
            PythonErrorCode.Timeout,
            (await CallAsync(engine, "echo", [1], deadline: TimeSpan.FromSeconds(-1))).Error?.Code
        );
        Assert.Null((await running).Error);
        Assert.Null((await CallAsync(engine, "echo", [1])).Error);
    }

    [Fact]
    public async Task A_worker_is_replaced_after_the_maximum_number_of_calls()
    {
        await using var folder = new PythonFolder();
        var engine = await folder.StartOrSkipAsync(o => (o.PythonWorkersMax, o.PythonWorkerCallsMax) = (1, 5));
        var workers = new List<int?>();
        for (var i = 0; i < 12; i++)
            workers.Add((await CallAsync(engine, "ticks", [1])).Worker);
        Assert.InRange(workers.Distinct().Count(), 3, 4);
        Assert.All(workers.GroupBy(w => w), w => Assert.InRange(w.Count(), 1, 5));
    }

    [Fact]
    public async Task Python_is_unavailable_without_an_interpreter_and_a_missing_package_is_named()
    {
        await using var folder = new PythonFolder();
        var fake = Path.Combine(folder.Folder, "python3");
        File.WriteAllText(fake, "#!/bin/sh\necho 'missing: statsmodels'\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(fake, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var engine = await folder.StartAsync(o => o.PythonInterpreter = fake);
        var error = (await CallAsync(engine, "echo", [1])).Error!;
        Assert.Equal(PythonErrorCode.Unavailable, error.Code);
        Assert.Contains("missing: statsmodels", error.Message, StringComparison.Ordinal);
        engine = await folder.StartAsync(o => o.PythonInterpreter = "/nowhere/python3");
        Assert.Equal(PythonStatus.Unavailable, engine.State.Status);
    }

    [Fact]
    public async Task Algorithms_run_on_a_Python_that_lacks_memfd_create_and_pidfd_open_as_condas_does()
    {
        await using var folder = new PythonFolder();
        await SkipWithoutDebiansPackagesAsync();
        var interpreter = InterpreterWithout(folder, "memfd_create", "pidfd_open", "MFD_CLOEXEC", "MFD_ALLOW_SEALING");

        var engine = await folder.StartAsync(o => o.PythonInterpreter = interpreter);

        Assert.Null((await CallAsync(engine, "echo", [1])).Error);
    }

    [Fact]
    public async Task An_interpreter_that_cannot_start_a_worker_is_rejected_with_the_reason()
    {
        await using var folder = new PythonFolder();
        await SkipWithoutDebiansPackagesAsync();

        var engine = await folder.StartAsync(o => o.PythonInterpreter = InterpreterWithout(folder, "fork"));

        Assert.Equal(PythonStatus.Unavailable, engine.State.Status);
        Assert.Contains("has no attribute 'fork'", engine.State.Reason, StringComparison.Ordinal);
    }

    static async Task SkipWithoutDebiansPackagesAsync()
    {
        var (_, output) = await Bash.RunAsync("/usr/bin/python3 -B python/worker.py --check", LongTimeout);
        Assert.SkipWhen(
            !File.Exists("/usr/bin/python3") || output.StartsWith("missing: ", StringComparison.Ordinal),
            "apt-get install python3-numpy python3-scipy python3-sklearn python3-statsmodels"
        );
    }

    /// <summary>Debian's Python with some names removed from the module <c>os</c>.</summary>
    static string InterpreterWithout(PythonFolder folder, params string[] names)
    {
        var home = Directory.CreateDirectory(Path.Combine(folder.Folder, "interpreter")).FullName;
        File.WriteAllLines(Path.Combine(home, "sitecustomize.py"), ["import os", .. names.Select(n => $"del os.{n}")]);
        var interpreter = Path.Combine(home, "python3");
        File.WriteAllText(interpreter, $"#!/bin/sh\nPYTHONPATH='{home}' exec /usr/bin/python3 \"$@\"\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(interpreter, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return interpreter;
    }

    [Fact]
    public async Task A_worker_with_another_protocol_version_is_rejected_and_both_versions_are_named()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/python3"), "This test needs /usr/bin/python3: apt-get install python3");
        await using var folder = new PythonFolder();
        folder.Write(
            "worker.py",
            """
            import socket, struct, sys, time
            if "--check" in sys.argv:
                sys.exit(print("ok 3"))
            s = socket.socket(socket.AF_UNIX)
            s.connect(b"\0" + sys.argv[2].encode())
            s.sendall(struct.pack("<4sHHII", b"PLPY", 9, 1, 2, 0) + b"{}")
            time.sleep(60)
            """
        );
        var engine = await folder.StartAsync(o =>
            (o.PythonFolder, o.PythonInterpreter) = (folder.Folder, "/usr/bin/python3")
        );
        Assert.Equal(PythonStatus.Restarting, engine.State.Status);
        Assert.Contains("protocol version 9, but this host uses 1", engine.State.Reason, StringComparison.Ordinal);
        Assert.Equal(PythonErrorCode.UnknownAlgorithm, (await CallAsync(engine, "echo", [1])).Error?.Code);
    }

    [Fact]
    public async Task Calls_return_Unavailable_while_Python_is_off()
    {
        using var engine = new PythonEngine(
            new PythonOptions { Python = PythonUse.Off },
            TimeProvider.System,
            NullLogger<PythonEngine>.Instance
        );
        await engine.StartAsync(CancellationToken.None);
        await engine.Ready;
        Assert.Equal(
            (PythonStatus.Off, PythonErrorCode.Unavailable),
            (engine.State.Status, (await CallAsync(engine, "kmeans", [1])).Error!.Code)
        );
    }

    [Fact]
    public void Validation_names_each_invalid_option()
    {
        var options = new PythonOptions
        {
            PythonFolder = "/nowhere",
            PythonAlgorithms = "/nowhere",
            PythonArrayBytesMax = 65_537,
        };
        Assert.Equal(
            ["PythonFolder", "PythonAlgorithms", "PythonArrayBytesMax"],
            options.Validate(new ValidationContext(options)).Select(r => r.MemberNames.Single())
        );
    }
}
