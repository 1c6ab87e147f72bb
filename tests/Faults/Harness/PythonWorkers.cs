using System.Diagnostics;
using Pipeline.Support;

namespace Pipeline.Faults.Harness;

/// <summary>Finds a host's Python processes in /proc: a zygote, and the workers that it forked.</summary>
static class PythonWorkers
{
    static readonly Lazy<bool> Installed = new(() => ((string[])["python3", "/usr/bin/python3"]).Any(HasPackages));

    /// <summary>Whether the product would find an interpreter.</summary>
    public static bool IsInstalled => Installed.Value;

    /// <summary>
    /// Returns the workers' process ids. Each worker is a session leader, and the zygote is not. The zygote may briefly
    /// have no workers.
    /// </summary>
    public static IReadOnlyList<int> Of(int host)
    {
        var processes = Processes();
        return [.. processes.Keys.Where(p => processes[p].Session == p && IsDescendant(p, host, processes))];
    }

    /// <returns>The number of workers that were killed.</returns>
    public static int Kill(int host)
    {
        var workers = Of(host);
        foreach (var worker in workers)
            OwnProcess.Signal(worker, OwnProcess.SigKill);
        return workers.Count;
    }

    static bool IsDescendant(int process, int host, Dictionary<int, (int Parent, int Session)> processes)
    {
        while (processes.TryGetValue(process, out var found) && process != host)
            process = found.Parent;
        return process == host;
    }

    static Dictionary<int, (int Parent, int Session)> Processes()
    {
        var processes = new Dictionary<int, (int, int)>();
        foreach (var folder in Directory.GetDirectories("/proc"))
            if (int.TryParse(Path.GetFileName(folder), out var id))
                try
                {
                    // The name in parentheses can contain spaces. It is followed by the state, parent, group and
                    // session.
                    var fields = File.ReadAllText($"{folder}/stat").Split(") ")[^1].Split(' ');
                    processes[id] = (Number(fields[1]), Number(fields[3]));
                }
                catch (IOException)
                {
                    // The process has just exited.
                }
        return processes;
    }

    static int Number(string text) => int.Parse(text, System.Globalization.CultureInfo.InvariantCulture);

    static bool HasPackages(string interpreter)
    {
        try
        {
            using var process = Process.Start(
                new ProcessStartInfo(interpreter, [Path.Combine(Repository.Root, "python", "worker.py"), "--check"])
                {
                    RedirectStandardOutput = true,
                    RedirectStandardError = true,
                }
            )!;
            process.WaitForExit();
            return process.ExitCode == 0;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return false;
        }
    }
}
