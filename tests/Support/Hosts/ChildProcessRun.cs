using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Pipeline.Support;

/// <summary>Runs a built program as a child process.</summary>
sealed class ChildProcessRun : IProgramRun
{
    readonly Process _process;

    public ChildProcessRun(
        string program,
        IReadOnlyDictionary<string, string> variables,
        string[] arguments,
        Action<string?> onLine
    )
    {
        // Tests that a shell runs in the background inherit an ignored SIGINT. The host under test must not ignore it.
        var start = new ProcessStartInfo(
            "env",
            ["--default-signal=INT", "dotnet", HostBuild.Program(program), .. arguments]
        )
        {
            WorkingDirectory = HostBuild.Folder(program),
        };
        // Most hosts live for seconds, and tiered recompilation would take a third of their CPU time. This delays it by
        // ten seconds (hexadecimal).
        start.Environment.TryAdd("DOTNET_TC_CallCountingDelayMs", "2710");
        _process = RedirectedProcess.Start(start, variables, onLine, TestCosts.StartProcess);
        Id = _process.Id;
        Exited = WaitAsync();
    }

    public int Id { get; }

    public bool HasExited => Exited.IsCompleted || _process.HasExited;

    public Task<int> Exited { get; }

    public void Signal(int signal)
    {
        if (!HasExited && Kill(Id, signal) != 0 && Marshal.GetLastPInvokeError() is var error && !HasExited)
            throw new InvalidOperationException($"Signal {signal} to process {Id} failed with errno {error}.");
    }

    public void Abort() => Signal(HostProcess.SigKill);

    public void Dispose() => _process.Dispose();

    async Task<int> WaitAsync()
    {
        await _process.WaitForExitAsync();
        return _process.ExitCode;
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    static extern int Kill(int pid, int signal);
}
