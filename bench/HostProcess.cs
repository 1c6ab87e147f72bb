using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Benchmarks;

/// <summary>A process under measurement: ours or the peer's. Its CPU time and memory are read from /proc.</summary>
sealed partial class HostProcess : IAsyncDisposable
{
    readonly Process _process;
    readonly TaskCompletionSource<Uri> _listening = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly Queue<string> _lastLines = new();
    bool _disposed;

    public HostProcess(string file, IEnumerable<string> arguments, IReadOnlyDictionary<string, string> environment) =>
        _process = RedirectedProcess.Start(new(file, arguments), environment, OnLine, Process.Start);

    public static HostProcess Ours(Servers servers, string host, Dictionary<string, string> settings)
    {
        settings.TryAdd("ASPNETCORE_URLS", "http://127.0.0.1:0");
        settings["Pipeline__Kafka__BootstrapServers"] = servers.Kafka;
        if (host == "Processors")
            settings.TryAdd("Pipeline__Analysis__GrpcAddress", "127.0.0.1:0");
        return new HostProcess("dotnet", [$"{FindBuild(servers.Repository, host)}/Pipeline.{host}.dll"], settings);
    }

    /// <summary>The folder of a project's build. An earlier release has another target framework.</summary>
    public static string FindBuild(string clone, string project) =>
        Directory.GetDirectories($"{clone}/src/{project}/bin/Release").Max()!;

    /// <param name="configuration">A file in the toolbox, or the full path of one for Redpanda Connect.</param>
    /// <param name="overrides">Changes to a configuration of Redpanda Connect, each as <c>path=value</c>.</param>
    public static HostProcess? Peer(
        Servers servers,
        string configuration,
        Dictionary<string, string> settings,
        params string[] overrides
    )
    {
        if (servers.Toolbox is null)
            return null;
        var folder = Path.Combine(servers.Toolbox, "peers");
        if (overrides is [] && !Path.IsPathRooted(configuration))
            return new HostProcess($"{folder}/peer", ["run", configuration], settings);
        const string Script = "exec \"$(\"$0\" path redpanda-connect)\" run \"$@\"";
        return new HostProcess(
            "sh",
            [
                "-c",
                Script,
                $"{folder}/peer",
                .. overrides.Select(o => $"--set={o}"),
                Path.Combine(folder, configuration),
            ],
            settings
        );
    }

    public Task<Uri> ListeningAsync() => _listening.Task.WaitAsync(TimeSpan.FromSeconds(30));

    public string LastLines => string.Join('\n', _lastLines);

    public TimeSpan Cpu
    {
        get
        {
            _process.Refresh();
            return _process.TotalProcessorTime;
        }
    }

    public double ResidentMiB => StatusMiB("VmRSS");

    public double PeakResidentMiB => StatusMiB("VmHWM");

    double StatusMiB(string name)
    {
        var line = File.ReadLines($"/proc/{_process.Id}/status")
            .First(l => l.StartsWith(name, StringComparison.Ordinal));
        return double.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture)
            / 1024;
    }

    public int Id => _process.Id;

    /// <summary>
    /// Sets the priority of a process: of each of its threads, and threads to come have that of whoever starts them.
    /// </summary>
    /// <returns>False where that is not allowed.</returns>
    public static bool SetNice(int process, int nice)
    {
        var threads = Directory.EnumerateDirectories($"/proc/{process}/task").Select(t => Path.GetFileName(t));
        using var renice = Process.Start(
            new ProcessStartInfo("renice", ["-n", nice.ToString(CultureInfo.InvariantCulture), "-p", .. threads])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        Task.WaitAll(renice.StandardOutput.ReadToEndAsync(), renice.StandardError.ReadToEndAsync());
        renice.WaitForExit();
        // Its exit code also tells of threads that have just ended. After the name in brackets stands the state, and
        // sixteen fields on the nice value.
        var stat = File.ReadAllText($"/proc/{process}/stat");
        return int.Parse(stat[(stat.LastIndexOf(')') + 2)..].Split(' ')[16], CultureInfo.InvariantCulture) == nice;
    }

    /// <summary>Keeps a process on one core, so that what loads it takes nothing from it.</summary>
    public static void KeepOn(int process, int core)
    {
        using var taskset = Process.Start(
            new ProcessStartInfo("taskset", ["-a", "-c", "-p", $"{core}", $"{process}"])
            {
                RedirectStandardOutput = true,
            }
        )!;
        taskset.StandardOutput.ReadToEnd();
        taskset.WaitForExit();
        if (taskset.ExitCode != 0)
            throw new InvalidOperationException($"taskset ended with {taskset.ExitCode}");
    }

    void OnLine(string? line)
    {
        if (line is null)
            return;
        lock (_lastLines)
        {
            _lastLines.Enqueue(line);
            if (_lastLines.Count > 20)
                _lastLines.Dequeue();
        }
        if (Listening().Match(line) is { Success: true } match)
            _listening.TrySetResult(new Uri(match.Groups[1].Value));
    }

    public async ValueTask DisposeAsync()
    {
        if (_disposed)
            return;
        _disposed = true;
        if (!_process.HasExited)
            _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    [GeneratedRegex(@"Now listening on: (http://\S+)")]
    private static partial Regex Listening();
}
