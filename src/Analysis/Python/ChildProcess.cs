using System.ComponentModel;
using System.Diagnostics;

namespace Pipeline.Analysis.Python;

/// <summary>A Python child process. It gets a minimal environment, and the end of its output is captured.</summary>
sealed class ChildProcess : IDisposable
{
    const int OutputCharactersMax = 4096;

    /// <summary>Only these variables are passed on, because the host's environment may contain passwords.</summary>
    static readonly string[] InheritedVariables = OperatingSystem.IsWindows()
        ? ["PATH", "SystemRoot", "TEMP", "TMP", "USERPROFILE", "APPDATA", "TZ", "VIRTUAL_ENV"]
        : ["PATH", "HOME", "LANG", "TZ", "VIRTUAL_ENV"];

    readonly Lock _sync = new();
    string _tail = "";

    ChildProcess(Process process) => Process = process;

    public Process Process { get; }

    /// <summary>The end of the process's standard output and standard error.</summary>
    public string Output
    {
        get
        {
            lock (_sync)
                return _tail.TrimEnd();
        }
    }

    public static ChildProcess Start(
        string program,
        IEnumerable<string> arguments,
        params ReadOnlySpan<(string Name, string Value)> environment
    )
    {
        var startInfo = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = Path.GetPathRoot(AppContext.BaseDirectory),
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        startInfo.Environment.Clear();
        foreach (var variable in InheritedVariables)
            if (Environment.GetEnvironmentVariable(variable) is { } value)
                startInfo.Environment[variable] = value;
        foreach (var (name, value) in environment)
            startInfo.Environment[name] = value;
        var process = Process.Start(startInfo) ?? throw new InvalidOperationException($"{program} did not start");
        var child = new ChildProcess(process);
        process.OutputDataReceived += (_, e) => child.AppendOutput(e.Data);
        process.ErrorDataReceived += (_, e) => child.AppendOutput(e.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return child;
    }

    void AppendOutput(string? line)
    {
        if (line is null)
            return;
        lock (_sync)
            _tail =
                $"{_tail}{line}\n" is var all && all.Length > OutputCharactersMax ? all[^OutputCharactersMax..] : all;
    }

    /// <param name="entireProcessTree">Pass true if the OS won't kill the process's descendants.</param>
    public void Kill(bool entireProcessTree = false)
    {
        try
        {
            Process.Kill(entireProcessTree);
        }
        catch (Exception e) when (e is InvalidOperationException or Win32Exception or AggregateException)
        {
            // The process or one of its children has already exited.
        }
    }

    public void Dispose() => Process.Dispose();
}
