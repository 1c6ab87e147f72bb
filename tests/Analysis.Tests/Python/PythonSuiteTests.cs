using System.Diagnostics;
using Pipeline.Support;

namespace Pipeline.Analysis.Tests.Python;

/// <summary>Runs the Python code's own tests and type checks with Debian's pytest and mypy.</summary>
[Collection(PythonFolder.Collection)]
public sealed class PythonSuiteTests
{
    const string Interpreter = "/usr/bin/python3";

    [Fact]
    public async Task Pytest_passes()
    {
        await SkipWithoutModulesAsync("pytest", "numpy", "scipy", "sklearn", "statsmodels");
        var (exit, output) = await RunAsync("-B", "-m", "pytest", "-q");
        CurrentTest.Log(output.TrimEnd().Split('\n')[^1]);
        Assert.True(exit == 0, output);
    }

    [Fact]
    [Lint]
    public async Task Mypy_passes_in_strict_mode()
    {
        await SkipWithoutModulesAsync("mypy", "numpy", "pytest");
        var (exit, output) = await RunAsync("-m", "mypy", "--strict", "--cache-dir", "/dev/null");
        Assert.True(exit == 0, output);
    }

    [Fact]
    [Lint]
    public async Task Mypy_passes_in_strict_mode_on_the_client()
    {
        await SkipWithoutModulesAsync("mypy");
        var (exit, output) = await Bash.RunAsync(
            $"cd python/client && {Interpreter} -m mypy --cache-dir /dev/null",
            TimeSpan.FromMinutes(5)
        );
        Assert.True(exit == 0, output);
    }

    [Fact]
    public void The_build_output_has_the_worker_but_not_the_client()
    {
        var folder = Path.Combine(AppContext.BaseDirectory, "python");
        Assert.True(File.Exists(Path.Combine(folder, "worker.py")));
        Assert.False(Directory.Exists(Path.Combine(folder, "client")));
    }

    [Fact]
    public async Task The_wheel_builds_and_is_enough_to_load_and_call_an_algorithm()
    {
        await SkipWithoutModulesAsync("setuptools", "wheel", "numpy");
        var folder = Directory.CreateTempSubdirectory("pipeline-test-wheel-").FullName;
        try
        {
            // A copy, because setuptools writes into the source folder.
            var (exit, output) = await Bash.RunAsync(
                $$"""
                cp -r python {{folder}}/source && cd {{folder}}/source &&
                {{Interpreter}} -c 'from setuptools import build_meta; build_meta.build_wheel("..")' && cd .. &&
                printf '%s\n' 'def total(data, params):' '    return {"sum": sum(data)}' >total.py &&
                PYTHONPATH=$(echo *.whl) {{Interpreter}} -c '
                import numpy
                from pipeline_algorithms import Input
                from pipeline_runtime.modules import Modules
                print(Modules(".").load("total.py").algorithms["total"].function(Input(numpy.array([1.0, 2])), {}))'
                """,
                TimeSpan.FromMinutes(5)
            );
            Assert.True(exit == 0, output);
            Assert.Contains("{'sum': 3.0}", output, StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    static async Task SkipWithoutModulesAsync(params string[] modules)
    {
        var (exit, output) = File.Exists(Interpreter)
            ? await RunAsync("-c", "import " + string.Join(", ", modules))
            : (1, $"there is no {Interpreter}");
        Assert.SkipWhen(
            exit != 0,
            $"apt-get install python3-pytest mypy python3-setuptools python3-wheel python3-numpy python3-scipy python3-sklearn python3-statsmodels: {output.TrimEnd().Split('\n')[^1]}"
        );
    }

    static async Task<(int Exit, string Output)> RunAsync(params string[] arguments)
    {
        var start = new ProcessStartInfo(Interpreter, arguments)
        {
            WorkingDirectory = Path.Combine(Repository.Root, "python"),
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        // Use one core, because other tests run at the same time.
        start.Environment["OPENBLAS_NUM_THREADS"] = "1";
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        using var process = TestCosts.StartProcess(start);
        var (output, error) = (
            process.StandardOutput.ReadToEndAsync(deadline.Token),
            process.StandardError.ReadToEndAsync(deadline.Token)
        );
        await process.WaitForExitAsync(deadline.Token);
        return (process.ExitCode, await output + await error);
    }
}
