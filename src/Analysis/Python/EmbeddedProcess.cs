using System.Runtime.InteropServices;

namespace Pipeline.Analysis.Python;

/// <summary>A process that runs src/PythonWorker, a .NET program with an embedded Python interpreter.</summary>
sealed class EmbeddedProcess : IWorkerProcess
{
    readonly ChildProcess _child;

    EmbeddedProcess(ChildProcess child)
    {
        _child = child;
        ProcessId = child.Process.Id;
        Exit = WaitForExitAsync();
    }

    public int? ProcessId { get; }

    public Task<WorkerExit> Exit { get; }

    public string Output => _child.Output;

    /// <param name="host">The port that the worker connects to, and its 64-character authentication token.</param>
    public static EmbeddedProcess Start(
        Interpreter interpreter,
        string folder,
        PythonOptions options,
        string sharedMemoryPath,
        (int Port, string Token) host
    )
    {
        var program = Path.Combine(AppContext.BaseDirectory, "Pipeline.PythonWorker.dll");
        if (!File.Exists(program))
            throw new InvalidOperationException($"{program} is missing; it is built and published with the host");
        var child = ChildProcess.Start(
            FindDotNet(),
            [
                program,
                "--interpreter",
                interpreter.Path!,
                "--library",
                interpreter.Library!,
                "--runtime",
                folder,
                "--algorithms",
                Path.GetFullPath(options.AlgorithmsIn(folder)),
                "--memory",
                sharedMemoryPath,
                "--port",
                host.Port.ToString(CultureInfo.InvariantCulture),
                "--array-bytes",
                options.PythonArrayBytesMax.ToString(CultureInfo.InvariantCulture),
                "--memory-bytes",
                options.PythonMemoryBytesMax.ToString(CultureInfo.InvariantCulture),
            ],
            // A killed process would leave the debugger's sockets in the temporary folder.
            ("DOTNET_EnableDiagnostics", "0")
        );
        // Send the token through standard input, because every local user can read command-line arguments. Keep the
        // stream open, because closing it makes the worker exit.
        child.Process.StandardInput.Write(host.Token);
        child.Process.StandardInput.Flush();
        return new EmbeddedProcess(child);
    }

    /// <summary>Finds the <c>dotnet</c> executable, three folders above this host's runtime directory.</summary>
    static string FindDotNet()
    {
        var name = OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet";
        var file = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", name));
        return File.Exists(file) ? file : name;
    }

    async Task<WorkerExit> WaitForExitAsync()
    {
        using (_child)
        {
            await _child.Process.WaitForExitAsync();
            return new WorkerExit(_child.Process.ExitCode, null, _child.Output);
        }
    }

    public void Dispose() => _child.Kill(entireProcessTree: true);
}
