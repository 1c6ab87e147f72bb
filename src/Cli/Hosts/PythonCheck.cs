using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Analysis.Python;

namespace Pipeline.Cli.Hosts;

sealed record PythonFinding(string Finding, string Fix);

/// <summary>
/// The result of <c>pipeline doctor --python</c>. Problems keep algorithms from running; warnings don't.
/// </summary>
sealed class PythonReport
{
    public string User { get; } = Environment.UserName;
    public required string Mode { get; init; }
    public string? Interpreter { get; set; }
    public string? Version { get; set; }
    public IReadOnlyDictionary<string, string>? Libraries { get; set; }
    public IReadOnlyDictionary<string, string>? Isolation { get; set; }
    public string? AlgorithmsFolder { get; set; }
    public List<string> Algorithms { get; } = [];

    /// <summary>The algorithm of the test call, if that call succeeded.</summary>
    public string? TestCall { get; set; }
    public List<PythonFinding> Problems { get; } = [];
    public List<PythonFinding> Warnings { get; } = [];
}

/// <summary>Starts the Python engine as a processor would, loads every algorithm file and runs a test call.</summary>
static class PythonCheck
{
    const string TestAlgorithm = "linear_regression";

    public static async Task<PythonReport> RunAsync(PythonOptions options, CancellationToken cancellationToken)
    {
        var report = new PythonReport { Mode = $"{options.Python}".ToLowerInvariant() };
        if (options.Python == PythonUse.Off)
            return report;
        if (Environment.IsPrivilegedProcess && !OperatingSystem.IsWindows())
            report.Warnings.Add(PythonFixes.RunAsRoot);
        // Check the folders first, because the engine would wait forever for an unreadable folder.
        report.Problems.AddRange(PythonFixes.CheckFolders(options));
        if (report.Problems.Count > 0)
            return report;
        options.PythonWorkersMax = 1;
        var isTestAlgorithmOverridden = false;
        await WithEngineAsync(async engine =>
        {
            FillReport(engine, options, report);
            isTestAlgorithmOverridden = options.PythonAlgorithms.Length > 0 && engine.Catalogue.Claims(TestAlgorithm);
            if (!isTestAlgorithmOverridden)
                await CallAsync(engine);
        });
        if (isTestAlgorithmOverridden)
        {
            // Only a built-in algorithm is known to accept the test input.
            options.PythonAlgorithms = "";
            await WithEngineAsync(CallAsync);
        }
        return report;

        async Task WithEngineAsync(Func<PythonEngine, Task> use)
        {
            using var engine = new PythonEngine(options, TimeProvider.System, NullLogger<PythonEngine>.Instance);
            await engine.StartAsync(cancellationToken);
            try
            {
                // Also wait for ExecuteTask, because Ready never completes if the engine fails unexpectedly.
                await await Task.WhenAny(engine.Ready, engine.ExecuteTask!).WaitAsync(cancellationToken);
                if (engine.State.Status == PythonStatus.Ready)
                    await use(engine);
                else
                    report.Problems.Add(PythonFixes.StartFailed(engine.State, options));
            }
            finally
            {
                await engine.StopAsync(CancellationToken.None);
            }
        }

        async Task CallAsync(PythonEngine engine)
        {
            double[] values = [1, 3, 4, 7, 9];
            var call = PythonCall.Create(TestAlgorithm, values, options.PythonStartTimeout);
            if ((await engine.CallAsync(call, cancellationToken)).Error is { } error)
                report.Problems.Add(PythonFixes.CallFailed(TestAlgorithm, error));
            else
                report.TestCall = TestAlgorithm;
        }
    }

    static void FillReport(PythonEngine engine, PythonOptions options, PythonReport report)
    {
        var state = engine.State;
        (report.Interpreter, report.Version) = (state.Interpreter, state.Version);
        (report.Libraries, report.Isolation) = (state.Libraries, state.Isolation);
        report.AlgorithmsFolder = options.AlgorithmsIn(options.FindFolder()!);
        report.Algorithms.AddRange(engine.Catalogue.Entries.Keys.Order(StringComparer.Ordinal));
        report.Problems.AddRange(engine.Catalogue.Faults.Select(fault => PythonFixes.LoadFailed(fault, state)));
        if (engine.Catalogue.Entries.Values.All(e => AlgorithmFiles.IsFallback(e.File)) && report.Problems.Count == 0)
            report.Problems.Add(PythonFixes.NoAlgorithms(report.AlgorithmsFolder));
        report.Warnings.AddRange(PythonFixes.CheckIsolation(state, options));
    }
}
