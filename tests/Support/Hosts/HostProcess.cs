using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;

namespace Pipeline.Support;

/// <summary>
/// A running host or command, with everything it printed. It runs inside the test process, unless the test has
/// <see cref="ChildProcessAttribute"/> or sets a variable that applies to a whole process.
/// </summary>
public sealed class HostProcess : IAsyncDisposable
{
    public const int SigKill = 9,
        SigTerm = 15,
        SigCont = 18,
        SigStop = 19;
    const string Listening = "Now listening on: ";

    readonly IProgramRun _run;
    readonly string[] _secrets;
    readonly Lock _sync = new();
    readonly List<string> _lines = [];
    readonly long _started = Stopwatch.GetTimestamp();

    public HostProcess(string host, IEnumerable<KeyValuePair<string, string>> settings, params string[] arguments)
    {
        var given = settings.ToList();
        _secrets = LoggedSecrets.Of(given);
        // The keys command is meant to print a new key once, so its output isn't checked for secrets.
        PrintsKeys = arguments is ["keys", ..];
        // The product has no setting that crashes it. The test host runs the same processors and adds failpoints.
        if (host == "Processors" && given.Exists(s => s.Key.StartsWith("PIPELINE_ARMED", StringComparison.Ordinal)))
            host = "FailingProcessor";
        var variables = new Dictionary<string, string> { ["ASPNETCORE_URLS"] = "http://127.0.0.1:0" };
        if (host is "Processors" or "FailingProcessor")
            variables["Pipeline__Analysis__GrpcAddress"] = "127.0.0.1:0";
        foreach (var (name, value) in given)
            variables[name] = value;
        _run =
            InProcessRun.Supports(host, variables.Keys) && !ChildProcessAttribute.AppliesTo(host)
                ? new InProcessRun(host, variables, arguments, new LineWriter(Add), new LineWriter(Add))
                : new ChildProcessRun(host, variables, arguments, Add);
        Name = $"{host}:{_run.Id}";
    }

    public string Name { get; }

    bool PrintsKeys { get; }

    public int Id => _run.Id;

    /// <summary>A service of a host that runs inside the test process.</summary>
    public T Service<T>()
        where T : notnull => ((InProcessRun)_run).Services.GetRequiredService<T>();

    public Uri Url { get; private set; } = new("http://127.0.0.1/");

    public bool HasExited => _run.HasExited;

    /// <summary>Whether the process is suspended by a signal, according to the kernel.</summary>
    public bool IsSuspended => File.ReadAllText($"/proc/{_run.Id}/stat").Split(") ")[^1][0] == 'T';

    public async Task WaitUntilListeningAsync()
    {
        var line = await WaitForStartupLineAsync(Listening);
        Url = Address(line);
    }

    /// <summary>
    /// Returns the gRPC address of a processor with the role <c>engine</c>, which logs it after <see cref="Url"/>.
    /// </summary>
    public async Task<Uri> WaitForGrpcAddressAsync()
    {
        await WaitForStartupLineAsync("Application started");
        lock (_sync)
            return Address(_lines.Where(l => l.Contains(Listening, StringComparison.Ordinal)).ElementAt(1));
    }

    /// <summary>Extracts the address from a log line in text or JSON format.</summary>
    static Uri Address(string line) =>
        new(line[(line.IndexOf(Listening, StringComparison.Ordinal) + Listening.Length)..].Split('"')[0]);

    /// <summary>
    /// Waits for the first line that contains the text. Startup takes longer on a busy machine, so the wait lasts as
    /// long as the process keeps printing.
    /// </summary>
    async Task<string> WaitForStartupLineAsync(string text)
    {
        await Until.DoneAsync(
            $"{Name} prints \"{text}\"",
            () => Task.FromResult(Find(text)),
            found => found is not null || HasExited,
            ProgressAsync
        );
        return await WaitForLogAsync(text, TimeSpan.Zero);
    }

    /// <summary>A progress marker for <see cref="Until"/> that changes with each line printed.</summary>
    public Task<string> ProgressAsync()
    {
        lock (_sync)
            return Task.FromResult($"{Name}: {_lines.Count} lines");
    }

    /// <summary>Waits for the first line that contains the text. The line may have been printed already.</summary>
    public async Task<string> WaitForLogAsync(string text, TimeSpan usualTime)
    {
        var line = await Until.TrueAsync(
            $"{Name} prints \"{text}\"",
            usualTime,
            () => Task.FromResult(Find(text)),
            found => found is not null || HasExited
        );
        if (line is not null)
            return line;
        // The last output can arrive after the exit is detected.
        var code = await WaitForExitAsync(WaitLimits.Default.WithoutProgress);
        return Find(text)
            ?? throw new InvalidOperationException(
                $"{Name} exited with code {code} without printing \"{text}\":\n{Tail(30)}"
            );
    }

    public string? Find(params string[] texts)
    {
        lock (_sync)
            return _lines.Find(l => texts.Any(t => l.Contains(t, StringComparison.Ordinal)));
    }

    public void Signal(int signal) => _run.Signal(signal);

    /// <summary>Waits for the exit code, which is 128 + n if signal n killed the process.</summary>
    public async Task<int> WaitForExitAsync(TimeSpan timeout)
    {
        try
        {
            return await _run.Exited.WaitAsync(timeout);
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"{Name} didn't exit within {timeout.TotalSeconds} s:\n{Tail(30)}");
        }
    }

    /// <summary>
    /// Waits for the exit code of a process that still has work to do. The wait lasts as long as the process prints or
    /// <paramref name="progress"/> changes.
    /// </summary>
    public async Task<int> WaitForCompletionAsync(Func<Task<string>>? progress = null)
    {
        await Until.DoneAsync(
            $"{Name} exits",
            () => Task.FromResult(HasExited),
            exited => exited,
            async () => await ProgressAsync() + (progress is null ? "" : await progress())
        );
        return await WaitForExitAsync(WaitLimits.Default.WithoutProgress);
    }

    public async Task<int> StopAsync(TimeSpan timeout)
    {
        Signal(SigTerm);
        return await WaitForExitAsync(timeout);
    }

    public async Task KillAsync()
    {
        Signal(SigKill);
        await WaitForExitAsync(WaitLimits.Default.WithoutProgress);
    }

    /// <summary>Stops the run quickly, for tests that only need it to be gone. A child process is killed.</summary>
    public async Task AbortAsync()
    {
        _run.Abort();
        await WaitForExitAsync(WaitLimits.Default.WithoutProgress);
    }

    public string Output
    {
        get
        {
            lock (_sync)
                return string.Join('\n', _lines);
        }
    }

    public string Tail(int lines)
    {
        lock (_sync)
            return string.Join('\n', _lines.TakeLast(lines));
    }

    /// <summary>Aborts the run, and fails if it printed a secret.</summary>
    public async ValueTask DisposeAsync()
    {
        await AbortAsync();
        _run.Dispose();
        if (!PrintsKeys)
            Assert.Empty(LoggedSecrets.FindIn(Output, _secrets));
    }

    void Add(string? line)
    {
        if (line is null)
            return;
        lock (_sync)
            _lines.Add($"{Stopwatch.GetElapsedTime(_started).TotalSeconds, 7:F2} {line}");
    }
}
