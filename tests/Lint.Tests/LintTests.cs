using System.ComponentModel;
using System.Diagnostics;

namespace Pipeline.Lint.Tests;

/// <summary>
/// Runs the formatters and linters on all sources, including tests. The compiler's analyzers run in every build.
/// </summary>
public sealed class LintTests
{
    const string Python = "/usr/bin/python3";

    [Fact]
    public async Task CSharp_files_are_formatted_with_CSharpier()
    {
        await RunAsync("dotnet", "tool", "restore");
        Pass(await RunAsync("dotnet", "csharpier", "check", "src", "tests", "bench", "tools", "examples"));
    }

    [Fact]
    public async Task Python_files_are_formatted_with_Black() =>
        Pass(await PythonAsync("black", "--check", "--quiet", "--diff", "--config", "python/pyproject.toml"));

    [Fact]
    public async Task Flake8_finds_nothing() => Pass(await PythonAsync("flake8"));

    [Fact]
    public async Task The_chart_shows_the_recorded_benchmark_results()
    {
        var run = await RunAsync(Python, "bench/results/draw_chart.py");
        Pass(run);
        GeneratedFile.AssertCurrent("docs/pictures/comparisons.svg", run!.Value.Output, "Lint");
    }

    [Fact]
    public async Task Shellcheck_finds_nothing()
    {
        var scripts = SourceTree
            .Files(["tools", "tests", "compose", "deploy"], "")
            .Where(f => f.Path.EndsWith(".sh", StringComparison.Ordinal) || IsBashProgram(f))
            .Select(f => f.Path);
        Pass(await RunAsync("shellcheck", ["-x", "dev", ".ci/run", .. scripts]));
    }

    static bool IsBashProgram(SourceFile file) =>
        !Path.HasExtension(file.Path) && file.Text.StartsWith("#!/usr/bin/env bash", StringComparison.Ordinal);

    static Task<(int Exit, string Output)?> PythonAsync(string module, params string[] arguments) =>
        RunAsync(
            Python,
            [
                "-m",
                module,
                .. arguments,
                .. SourceTree
                    .Files(["python", "tests", "tools", "examples", "bench/Jobs", "bench/results"], ".py")
                    .Select(f => f.Path),
            ]
        );

    static void Pass((int Exit, string Output)? run)
    {
        Assert.SkipWhen(
            run is null || run.Value.Output.Contains("No module named", StringComparison.Ordinal),
            "apt-get install black python3-flake8 shellcheck"
        );
        Assert.True(run!.Value.Exit == 0, run.Value.Output);
    }

    /// <returns>Null if the program isn't installed.</returns>
    static async Task<(int Exit, string Output)?> RunAsync(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = Repository.Root,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(15));
        try
        {
            using var process = TestCosts.StartProcess(start);
            var (output, error) = (
                process.StandardOutput.ReadToEndAsync(deadline.Token),
                process.StandardError.ReadToEndAsync(deadline.Token)
            );
            await process.WaitForExitAsync(deadline.Token);
            return (process.ExitCode, await output + await error);
        }
        catch (Win32Exception)
        {
            return null;
        }
    }
}
