using System.Diagnostics;
using System.IO.MemoryMappedFiles;
using System.Text;
using Python.Runtime;

// This process embeds a Python interpreter and serves the calls of one host (see python/README.md).
// EmbeddedProcess starts it, and python/pipeline_runtime/embedded.py handles the calls.
var options = args.Chunk(2).ToDictionary(pair => pair[0], pair => pair[1]);
var input = Console.OpenStandardInput();
var token = new byte[64];
input.ReadExactly(token);

// Standard input closes when the host exits. This thread then kills the process, even if Python is in an infinite loop.
new Thread(ExitWithHost) { IsBackground = true }.Start();

// Open the stream explicitly to set the sharing mode, because the host also writes the file and later deletes it.
using var file = new FileStream(
    options["--memory"],
    FileMode.Open,
    FileAccess.ReadWrite,
    FileShare.ReadWrite | FileShare.Delete
);
using var mappedFile = MemoryMappedFile.CreateFromFile(
    file,
    null,
    0,
    MemoryMappedFileAccess.ReadWrite,
    HandleInheritability.None,
    leaveOpen: false
);
using var view = mappedFile.CreateViewAccessor();

// The interpreter's path determines which virtual environment and packages Python uses.
Runtime.PythonDLL = options["--library"];
PythonEngine.ProgramName = options["--interpreter"];
PythonEngine.Initialize(setSysArgv: false, initSigs: false);
using (Py.GIL())
{
    using var path = Py.Import("sys").GetAttr("path");
    path.InvokeMethod("insert", 0.ToPython(), options["--runtime"].ToPython()).Dispose();
    // This call never returns. The process exits inside it.
    Py.Import("pipeline_runtime.embedded")
        .InvokeMethod(
            "serve",
            int.Parse(options["--port"]).ToPython(),
            Encoding.ASCII.GetString(token).ToPython(),
            options["--algorithms"].ToPython(),
            view.SafeMemoryMappedViewHandle.DangerousGetHandle().ToInt64().ToPython(),
            int.Parse(options["--array-bytes"]).ToPython(),
            long.Parse(options["--memory-bytes"]).ToPython(),
            new Func<long>(() => Environment.WorkingSet).ToPython()
        );
}

void ExitWithHost()
{
    while (input.ReadByte() >= 0) { }
    Process.GetCurrentProcess().Kill();
}
