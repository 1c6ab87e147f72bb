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
    static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(20);
    static readonly string[] ExecutableNames = OperatingSystem.IsWindows()
        ? ["python3.exe", "python.exe"]
        : ["python3"];

    public static async Task<Interpreter> FindAsync(
        PythonOptions options,
        string folder,
        TimeProvider clock,
        CancellationToken cancellationToken
    )
    {
        string[] candidates = options.PythonInterpreter is { Length: > 0 } configured
            ? [configured]
            : [.. FindCandidates().Distinct()];
        string[] checkArguments = options.Python == PythonUse.Embedded ? ["--check", "--embedded"] : ["--check"];
        var reasons = new List<string>();
        foreach (var candidate in candidates)
        {
            var output = await ProbeAsync(
                candidate,
                [Path.Combine(folder, "worker.py"), .. checkArguments],
                clock,
                cancellationToken
            );
            if (output.StartsWith("ok ", StringComparison.Ordinal))
                return new Interpreter(candidate, output)
                {
                    Library = output.Split('\n') is [_, var library] ? library.Trim() : null,
                };
            reasons.Add($"{candidate}: {output}");
        }
        return new Interpreter(
            null,
            candidates.Length == 0
                ? "there is no python3 on PATH and no /usr/bin/python3"
                : $"no usable Python interpreter was found ({string.Join("; ", reasons)}). To install missing packages on Debian, run: apt-get install python3-numpy python3-scipy python3-sklearn python3-statsmodels"
        );
    }

    static IEnumerable<string> FindCandidates() =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .Append("/usr/bin")
            .SelectMany(_ => ExecutableNames, Path.Combine)
            .Where(File.Exists);

    static async Task<string> ProbeAsync(
        string interpreter,
        string[] arguments,
        TimeProvider clock,
        CancellationToken cancellationToken
    )
    {
        var startInfo = new ProcessStartInfo(interpreter, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var deadline = new CancellationTokenSource(ProbeTimeout, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            using var process = Process.Start(startInfo)!;
            try
            {
                var (output, error) = (
                    process.StandardOutput.ReadToEndAsync(linked.Token),
                    process.StandardError.ReadToEndAsync(linked.Token)
                );
                await process.WaitForExitAsync(linked.Token);
                var (outputText, errorText) = ((await output).Trim(), (await error).Trim());
                return outputText.Length > 0 ? outputText
                    : errorText.Length > 0 ? errorText.Split('\n')[^1]
                    : $"exited with code {process.ExitCode}";
            }
            finally
            {
                if (!process.HasExited)
                    process.Kill(entireProcessTree: true);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return $"did not respond within {ProbeTimeout.TotalSeconds} s";
        }
        catch (Win32Exception e)
        {
            return e.Message;
        }
    }
}
