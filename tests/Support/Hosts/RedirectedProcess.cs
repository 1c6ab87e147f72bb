using System.Diagnostics;

namespace Pipeline.Support;

/// <summary>The benchmarks link this file, so it can't use the rest of this project.</summary>
static class RedirectedProcess
{
    /// <summary>Starts a process and passes each line that it prints to <paramref name="onLine"/>.</summary>
    public static Process Start(
        ProcessStartInfo start,
        IReadOnlyDictionary<string, string> variables,
        Action<string?> onLine,
        Func<ProcessStartInfo, Process?> launch
    )
    {
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        foreach (var (name, value) in variables)
            start.Environment[name] = value;
        var process = launch(start)!;
        process.OutputDataReceived += (_, e) => onLine(e.Data);
        process.ErrorDataReceived += (_, e) => onLine(e.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }
}
