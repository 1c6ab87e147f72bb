using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Analysis.Python;

namespace Pipeline.FailingProcessor;

/// <summary>
/// A host that runs only the Python engine, with a call in each worker, for a test to kill. The arguments are
/// <c>--python FOLDER ALGORITHMS on|embedded</c>.
/// </summary>
static class PythonHost
{
    public static async Task<int> RunAsync(string folder, string algorithms, string use)
    {
        var options = new PythonOptions
        {
            Python = Enum.Parse<PythonUse>(use, ignoreCase: true),
            PythonFolder = folder,
            PythonAlgorithms = algorithms,
            PythonWorkersMax = 2,
        };
        using var engine = new PythonEngine(options, TimeProvider.System, NullLogger<PythonEngine>.Instance);
        await engine.StartAsync(CancellationToken.None);
        await engine.Ready;
        var calls = Enumerable
            .Range(0, options.PythonWorkersMax)
            .Select(_ =>
                engine.CallAsync(
                    PythonCall.Create("blocks_the_alarm", new double[20_000], TimeSpan.FromMinutes(5)),
                    CancellationToken.None
                )
            )
            .ToList();
        while (engine.Pool.Idle > 0 || engine.Pool.WorkerCount < options.PythonWorkersMax)
            await Task.Delay(10);
        Console.WriteLine($"calls run: {engine.State}");
        foreach (var call in calls)
            Console.WriteLine(await call);
        return 0;
    }
}
