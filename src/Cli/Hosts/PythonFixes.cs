using Pipeline.Analysis;
using Pipeline.Analysis.Python;

namespace Pipeline.Cli.Hosts;

/// <summary>Explains what <see cref="PythonCheck"/> finds, and how to fix it.</summary>
static class PythonFixes
{
    const string SettingPrefix = $"{AnalysisSettings.Section}:Python",
        Guide = "docs/analyze/python.md",
        Packages = "numpy scipy scikit-learn statsmodels";

    public static PythonFinding RunAsRoot { get; } =
        new(
            "This check ran as root, which can read every file. The result may differ for the service user.",
            "Run it as the user of the processors, with their settings."
        );

    public static IEnumerable<PythonFinding> CheckFolders(PythonOptions options)
    {
        if (options.FindFolder() is not { } folder)
            return [new("worker.py was not found.", $"Set {SettingPrefix}Folder to the release's folder \"python\".")];
        var algorithms = options.AlgorithmsIn(folder);
        if ((FindUnreadable(folder, depth: 1) ?? FindUnreadable(algorithms, depth: 0)) is { } unreadable)
            return [unreadable];
        if (!File.Exists(Path.Combine(folder, "worker.py")))
            return
            [
                new($"{folder} does not contain worker.py.", $"Correct {SettingPrefix}Folder, or remove that setting."),
            ];
        return Directory.Exists(algorithms)
            ? []
            : [new($"The folder {algorithms} does not exist.", $"Create it, or correct {SettingPrefix}Algorithms.")];
    }

    public static PythonFinding StartFailed(PythonState state, PythonOptions options)
    {
        var interpreter = options.PythonInterpreter;
        if (Path.IsPathRooted(interpreter))
        {
            if (CheckInterpreterAccess(interpreter) is { } unreadable)
                return unreadable;
            if (!File.Exists(interpreter))
                return new(
                    $"The interpreter {interpreter} does not exist, or is not a file.",
                    $"Set {SettingPrefix}Interpreter to a Python program, such as /opt/pipeline-python/bin/python."
                );
        }
        var fix =
            state.Status != PythonStatus.Unavailable
                ? $"Check that the interpreter can import the libraries without PYTHONPATH and LD_LIBRARY_PATH, which workers don't get. On a slow machine, raise {SettingPrefix}StartTimeout."
            : interpreter.Length > 0 && state.Reason.Contains("missing: ", StringComparison.Ordinal)
                ? $"Install the packages for {interpreter}. In a virtual environment, run its pip: pip install {Packages}"
            : $"Install Python 3.10 or later with the packages {Packages}, and set {SettingPrefix}Interpreter if it isn't on PATH. To run without Python algorithms, set {SettingPrefix}=off.";
        return new($"Python can't be used: {state.Reason}", fix);
    }

    public static PythonFinding LoadFailed(AlgorithmFault fault, PythonState state) =>
        new(
            $"{fault.File} failed to load: {fault.Reason}",
            fault.Reason.Contains("ModuleNotFoundError", StringComparison.Ordinal)
                ? $"Install the missing package for {state.Interpreter}. See {Guide}, \"Choosing the interpreter\"."
                : "Correct or remove the file. If it is a shared module, start its name with _."
        );

    public static PythonFinding NoAlgorithms(string folder) =>
        new($"{folder} contains no algorithms.", $"Add algorithm files, or correct {SettingPrefix}Algorithms.");

    public static PythonFinding CallFailed(string algorithm, PythonError error) =>
        new(
            $"The test call of {algorithm} failed: {error.Message} {error.Output}".TrimEnd(),
            $"Check that the built-in algorithms are unchanged, and that the memory limits ({SettingPrefix}MemoryBytesMax and the service's own) leave room for a worker."
        );

    public static IEnumerable<PythonFinding> CheckIsolation(PythonState state, PythonOptions options)
    {
        if (options.Python == PythonUse.Embedded)
        {
            yield return new("Embedded workers are not isolated.", $"On Linux, set {SettingPrefix}=on.");
            yield break;
        }
        if (state.Isolation!["processes"] != "pid_namespace")
            yield return new(
                "Reduced isolation: workers have no process and network namespaces of their own.",
                $"Allow this user to create user namespaces. Containers usually forbid that. See {Guide}, \"Isolation\"."
            );
        if (state.Isolation["files"] != "read_only")
            yield return new(
                "Reduced isolation: Landlock is unavailable, so workers can create, empty and delete this user's files.",
                "Use Linux 5.13 or later with Landlock enabled, and allow its system calls."
            );
        if (state.Isolation["system_calls"] != "filtered")
            yield return new(
                "Reduced isolation: seccomp is unavailable, so the system calls of workers aren't filtered.",
                "Use a kernel with seccomp filters on x86-64 or ARM64, and allow the process to install one."
            );
    }

    /// <summary>
    /// Checks that the interpreter and its virtual environment are readable, because Python reports unreadable packages
    /// as missing.
    /// </summary>
    static PythonFinding? CheckInterpreterAccess(string interpreter)
    {
        var environment = Path.GetFullPath(Path.Combine(interpreter, "..", ".."));
        return FindUnreadable(interpreter, depth: 0)
            ?? (File.Exists(Path.Combine(environment, "pyvenv.cfg")) ? FindUnreadable(environment, depth: 4) : null);
    }

    /// <summary>Tries to open a file, or a folder's files down to <paramref name="depth"/> subfolder levels.</summary>
    static PythonFinding? FindUnreadable(string path, int depth)
    {
        try
        {
            if (!Directory.Exists(path))
            {
                File.OpenHandle(path).Dispose();
                return null;
            }
            return Directory
                .EnumerateFileSystemEntries(path)
                .Where(entry => Path.GetFileName(entry) is not (['.', ..] or "__pycache__"))
                .Where(entry => depth > 0 || !Directory.Exists(entry))
                .Select(entry => FindUnreadable(entry, depth - 1))
                .FirstOrDefault(finding => finding is not null);
        }
        catch (UnauthorizedAccessException)
        {
            return new(
                $"The user {Environment.UserName} can't read {path}.",
                "Give this user read access to it (chmod -R a+rX), and access to every folder above it and to the target of a link. Keep Python and the algorithms outside home folders, for example in /opt."
            );
        }
        catch (IOException)
        {
            // The caller reports a missing path.
            return null;
        }
    }
}
