using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Analysis.Python;

namespace Pipeline.Analysis.Tests.Python;

/// <summary>A folder of algorithms that a test may change, and engines that run them in real processes.</summary>
sealed class PythonFolder : IAsyncDisposable
{
    /// <summary>Tests that start Python run sequentially, because each needs one or two cores.</summary>
    public const string Collection = "Python";

    static readonly TimeSpan ReadyWithin = TimeSpan.FromMinutes(2);

    readonly List<PythonEngine> _engines = [];

    /// <param name="misbehaving">Whether the folder begins with tests/Fixtures/python/misbehaving.py.</param>
    public PythonFolder(bool misbehaving = true)
    {
        if (misbehaving)
            File.Copy(Repository.Fixture("python/misbehaving.py"), Path.Combine(Folder, "misbehaving.py"));
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("pipeline-test-python-").FullName;

    public void Write(string file, string text)
    {
        // Rename the file into place, as editors do, so that the engine never reads a partial file.
        var next = Path.Combine(Folder, "." + file);
        File.WriteAllText(next, text);
        File.Move(next, Path.Combine(Folder, file), overwrite: true);
    }

    public async Task<PythonEngine> StartAsync(Action<PythonOptions>? set = null)
    {
        var engine = Begin(set);
        await engine.Ready.WaitAsync(ReadyWithin);
        return engine;
    }

    /// <summary>Starts an engine without waiting until it is ready.</summary>
    public PythonEngine Begin(Action<PythonOptions>? set = null)
    {
        var options = new PythonOptions
        {
            PythonFolder = Path.Combine(Repository.Root, "python"),
            PythonAlgorithms = Folder,
            PythonWorkersMax = 2,
            PythonStartTimeout = TimeSpan.FromMinutes(2),
            PythonImportTimeout = TimeSpan.FromMinutes(2),
            PythonWatchInterval = TimeSpan.FromMilliseconds(200),
        };
        set?.Invoke(options);
        var engine = new PythonEngine(options, TimeProvider.System, NullLogger<PythonEngine>.Instance);
        _engines.Add(engine);
        // ExecuteAsync yields immediately, so there is nothing to wait for.
        _ = engine.StartAsync(CancellationToken.None);
        return engine;
    }

    /// <summary>Skips the test if Python or its packages are missing.</summary>
    public static void SkipIfUnavailable(PythonEngine engine) =>
        Assert.SkipWhen(engine.State.Status == PythonStatus.Unavailable, engine.State.Reason);

    /// <summary>Starts an engine, or skips the test if Python is unavailable.</summary>
    public async Task<PythonEngine> StartOrSkipAsync(Action<PythonOptions>? set = null)
    {
        var engine = await StartAsync(set);
        SkipIfUnavailable(engine);
        return engine;
    }

    /// <summary>
    /// Lists the process ids of this folder's zygotes and workers. A forked process keeps its parent's command line.
    /// </summary>
    public List<int> Processes() =>
        [
            .. from process in Directory.EnumerateDirectories("/proc")
            let name = Path.GetFileName(process)
            where char.IsAsciiDigit(name[0]) && Read(process, "cmdline").Contains(Folder, StringComparison.Ordinal)
            select int.Parse(name, System.Globalization.CultureInfo.InvariantCulture),
        ];

    /// <summary>
    /// Waits until a worker runs <c>sleeps_visibly</c>. A busy pool does not prove that: the worker may not have read
    /// the call yet, and if it dies then, the engine retries the call on another worker.
    /// </summary>
    public Task WaitForSleepingWorkerAsync() =>
        Until.TrueAsync("a worker has started the call", ReadyWithin, () =>
            Processes().Any(id => Read($"/proc/{id}", "comm") == "sleeping\n")
        );

    static string Read(string process, string file)
    {
        try
        {
            // A zombie process has an empty command line.
            return File.ReadAllText(Path.Combine(process, file));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var engine in _engines)
        {
            await engine.StopAsync(CancellationToken.None);
            engine.Dispose();
        }
        try
        {
            await Until.TrueAsync("all Python processes have exited", TimeSpan.FromSeconds(10), () =>
                Processes().Count == 0
            );
        }
        finally
        {
            Directory.Delete(Folder, recursive: true);
        }
    }
}
