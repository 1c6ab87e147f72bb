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
        // What was asked for is no log: a new key is told once.
        TellsKeys = arguments is ["keys", ..];
        // No setting ends a process of the product: the tests' own host has its processors and the switches besides.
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

    bool TellsKeys { get; }

    public int Id => _run.Id;

    /// <summary>A service of a host that runs inside the test process.</summary>
    public T Service<T>()
        where T : notnull => ((InProcessRun)_run).Services.GetRequiredService<T>();

    public Uri Url { get; private set; } = new("http://127.0.0.1/");

    public bool HasExited => _run.HasExited;

    /// <summary>Whether the kernel says that the process was stopped by a signal.</summary>
    public bool IsStopped => File.ReadAllText($"/proc/{_run.Id}/stat").Split(") ")[^1][0] == 'T';

    public async Task ListeningAsync()
    {
        var line = await PrintedAsync(Listening);
        Url = Address(line);
    }

    /// <summary>
    /// Where a processor with the role <c>engine</c> serves gRPC: it names that behind <see cref="Url"/>.
    /// </summary>
    public async Task<Uri> GrpcAsync()
    {
        await PrintedAsync("Application started");
        lock (_sync)
            return Address(_lines.Where(l => l.Contains(Listening, StringComparison.Ordinal)).ElementAt(1));
    }

    /// <summary>In a line of text, or of JSON.</summary>
    static Uri Address(string line) =>
        new(line[(line.IndexOf(Listening, StringComparison.Ordinal) + Listening.Length)..].Split('"')[0]);

    /// <summary>
    /// The first line with this text of a process that is starting, which takes as long as the machine is busy.
    /// </summary>
    async Task<string> PrintedAsync(string text)
    {
        await Until.DoneAsync(
            $"{Name} prints \"{text}\"",
            () => Task.FromResult(Find(text)),
            found => found is not null || HasExited,
            MovesAsync
        );
        return await LoggedAsync(text, TimeSpan.Zero);
    }

    /// <summary>How much it has printed: it moves with each line.</summary>
    public Task<string> MovesAsync()
    {
        lock (_sync)
            return Task.FromResult($"{Name}: {_lines.Count} lines");
    }

    /// <summary>The first line, already printed or still to come, that holds this text.</summary>
    public async Task<string> LoggedAsync(string text, TimeSpan usualTime)
    {
        var line = await Until.TrueAsync(
            $"{Name} prints \"{text}\"",
            usualTime,
            () => Task.FromResult(Find(text)),
            found => found is not null || HasExited
        );
        if (line is not null)
            return line;
        // What it printed last may arrive after its end is known.
        var code = await ExitAsync(Patience.OfWork.Still);
        return Find(text)
            ?? throw new InvalidOperationException(
                $"{Name} ended with exit code {code} without printing \"{text}\":\n{Tail(30)}"
            );
    }

    public string? Find(params string[] texts)
    {
        lock (_sync)
            return _lines.Find(l => texts.Any(t => l.Contains(t, StringComparison.Ordinal)));
    }

    public void Signal(int signal) => _run.Signal(signal);

    /// <summary>Waits for the end; 128 + n where signal n was its cause.</summary>
    public async Task<int> ExitAsync(TimeSpan within)
    {
        try
        {
            return await _run.Exited.WaitAsync(within);
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"{Name} has not ended within {within.TotalSeconds} s:\n{Tail(30)}");
        }
    }

    /// <summary>
    /// The same of a process that has work to do until then; it goes on while it prints, or <paramref name="moves"/>
    /// changes.
    /// </summary>
    public async Task<int> EndedAsync(Func<Task<string>>? moves = null)
    {
        await Until.DoneAsync(
            $"{Name} ends",
            () => Task.FromResult(HasExited),
            ended => ended,
            async () => await MovesAsync() + (moves is null ? "" : await moves())
        );
        return await ExitAsync(Patience.OfWork.Still);
    }

    public async Task<int> StopAsync(TimeSpan within)
    {
        Signal(SigTerm);
        return await ExitAsync(within);
    }

    public async Task KillAsync()
    {
        Signal(SigKill);
        await ExitAsync(Patience.OfWork.Still);
    }

    /// <summary>Ends it quickly, for tests that only need it to be gone. A child process is killed.</summary>
    public async Task AbortAsync()
    {
        _run.Abort();
        await ExitAsync(Patience.OfWork.Still);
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

    /// <summary>Ends it, and fails where it has printed a secret.</summary>
    public async ValueTask DisposeAsync()
    {
        await AbortAsync();
        _run.Dispose();
        if (!TellsKeys)
            Assert.Empty(LoggedSecrets.In(Output, _secrets));
    }

    void Add(string? line)
    {
        if (line is null)
            return;
        lock (_sync)
            _lines.Add($"{Stopwatch.GetElapsedTime(_started).TotalSeconds, 7:F2} {line}");
    }
}
