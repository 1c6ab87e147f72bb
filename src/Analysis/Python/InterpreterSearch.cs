using System.ComponentModel;
using System.Diagnostics;

namespace Pipeline.Analysis.Python;

/// <summary>A usable Python interpreter, or the reason why none was found.</summary>
sealed record Interpreter(string? Path, string Reason)
{
    /// <summary>The shared library (libpython) that an embedded worker loads. Null for forked workers.</summary>
    public string? Library { get; init; }
}

/// <summary>
/// Finds an interpreter that has the required packages. Each candidate is tested, because the first <c>python3</c> on
/// PATH often belongs to a version manager or virtual environment that lacks the system's packages.
/// </summary>
static class InterpreterSearch
{
    static readonly TimeSpan AnswersWithin = TimeSpan.FromSeconds(20);
    static readonly string[] Names = OperatingSystem.IsWindows() ? ["python3.exe", "python.exe"] : ["python3"];

    public static async Task<Interpreter> FindAsync(
        PythonOptions options,
        string folder,
        TimeProvider clock,
        CancellationToken stop
    )
    {
        string[] candidates = options.PythonInterpreter is { Length: > 0 } configured
            ? [configured]
            : [.. Candidates().Distinct()];
        string[] check = options.Python == PythonUse.Embedded ? ["--check", "--embedded"] : ["--check"];
        var reasons = new List<string>();
        foreach (var candidate in candidates)
        {
            var answer = await AskAsync(candidate, [Path.Combine(folder, "worker.py"), .. check], clock, stop);
            if (answer.StartsWith("ok ", StringComparison.Ordinal))
                return new Interpreter(candidate, answer)
                {
                    Library = answer.Split('\n') is [_, var library] ? library.Trim() : null,
                };
            reasons.Add($"{candidate}: {answer}");
        }
        return new Interpreter(
            null,
            candidates.Length == 0
                ? "there is no python3 on PATH and no /usr/bin/python3"
                : $"no usable Python interpreter was found ({string.Join("; ", reasons)}). To install missing packages on Debian, run: apt-get install python3-numpy python3-scipy python3-sklearn python3-statsmodels"
        );
    }

    static IEnumerable<string> Candidates() =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .Append("/usr/bin")
            .SelectMany(_ => Names, Path.Combine)
            .Where(File.Exists);

    static async Task<string> AskAsync(
        string interpreter,
        string[] arguments,
        TimeProvider clock,
        CancellationToken stop
    )
    {
        var start = new ProcessStartInfo(interpreter, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var deadline = new CancellationTokenSource(AnswersWithin, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stop);
        try
        {
            using var process = Process.Start(start)!;
            try
            {
                var (output, error) = (
                    process.StandardOutput.ReadToEndAsync(either.Token),
                    process.StandardError.ReadToEndAsync(either.Token)
                );
                await process.WaitForExitAsync(either.Token);
                var (said, complained) = ((await output).Trim(), (await error).Trim());
                return said.Length > 0 ? said
                    : complained.Length > 0 ? complained.Split('\n')[^1]
                    : $"exited with code {process.ExitCode}";
            }
            finally
            {
                if (!process.HasExited)
                    process.Kill(entireProcessTree: true);
            }
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return $"did not respond within {AnswersWithin.TotalSeconds} s";
        }
        catch (Win32Exception e)
        {
            return e.Message;
        }
    }
}
