using System.ComponentModel;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Pipeline.Support;

/// <summary>A server process that a test owns, with a port, a log and a temporary folder.</summary>
public sealed class OwnProcess : IAsyncDisposable
{
    public const int SigInt = 2,
        SigQuit = 3,
        SigKill = 9,
        SigTerm = 15;
    static readonly TimeSpan StopTimeout = TimeSpan.FromMinutes(1),
        CommandTimeout = TimeSpan.FromMinutes(3),
        RestartTimeout = TimeSpan.FromMinutes(2);

    /// <summary>The account that replaces root, chosen as in ./dev. Null if the tests don't run as root.</summary>
    static readonly Account? Unprivileged =
        Environment.UserName != "root"
            ? null
            : File.ReadLines("/etc/passwd")
                .Select(l => l.Split(':'))
                .Where(u => u[0] is "postgres" or "nobody")
                .OrderByDescending(u => u[0])
                .Select(u => new Account(u[0], u[3]))
                .First();

    readonly Account? _account;
    readonly int _stopSignal;
    Process? _process;

    OwnProcess(Account? account, int stopSignal)
    {
        (_account, _stopSignal) = (account, stopSignal);
        // Another account may have no access to root's temporary folder.
        var parent = account is null ? Path.GetTempPath() : "/var/tmp";
        Folder = Directory.CreateDirectory(Path.Combine(parent, $"pipeline-test-{Guid.NewGuid():N}")).FullName;
    }

    public string Folder { get; }

    public int Port { get; } = Ports.Free();

    public string Address => $"127.0.0.1:{Port}";

    public bool HasExited => _process is null or { HasExited: true };

    string Log => Folder + ".log";

    /// <summary>Prepares a server that never runs as root, which PostgreSQL and PgBouncer don't allow.</summary>
    /// <param name="stopSignal">The signal that stops the server even if clients are connected.</param>
    public static async Task<OwnProcess> NewAsync(int stopSignal = SigTerm)
    {
        var server = new OwnProcess(Unprivileged, stopSignal);
        await server.ChangeOwnerAsync(server.Folder);
        return server;
    }

    /// <summary>Prepares a server that can read the current user's files. Disposing it kills it.</summary>
    public static OwnProcess AsCurrentUser() => new(account: null, SigKill);

    /// <summary>Runs a command under the account of <see cref="NewAsync"/>.</summary>
    public static Task RunAsUserAsync(params string[] command) => RunAsync(Under(Unprivileged, command));

    /// <summary>Runs a command and returns its output. Throws if it fails.</summary>
    public static async Task<string> RunAsync(params string[] command)
    {
        var file = Path.GetTempFileName();
        using var process = Launch(command, file, "/");
        try
        {
            await process.WaitForExitAsync().WaitAsync(CommandTimeout);
            var output = await File.ReadAllTextAsync(file);
            return process.ExitCode == 0
                ? output
                : throw new InvalidOperationException(
                    $"{string.Join(' ', command)} exited with code {process.ExitCode}:\n{output}"
                );
        }
        finally
        {
            process.Kill();
            File.Delete(file);
        }
    }

    public void Start(params string[] command) => _process = Launch(Under(_account, command), Log, Folder);

    /// <summary>Starts the server unless it is running, and waits until it is ready.</summary>
    public async Task EnsureRunningAsync(string name, string[] command, Func<Task<bool>> isReady)
    {
        if (_process is null)
        {
            Start(command);
            await WaitUntilReadyAsync(name, isReady);
            return;
        }
        // A restart can fail at first. For example, the backends of a killed PostgreSQL still hold its shared memory.
        var started = Stopwatch.GetTimestamp();
        while (true)
        {
            if (HasExited)
                Start(command);
            if (await BecomesReadyAsync(name, isReady))
                return;
            if (Stopwatch.GetElapsedTime(started) > RestartTimeout)
                throw Exited(name);
            await Task.Delay(Until.PollInterval(started));
        }
    }

    /// <summary>Writes a file that only the server can read, as servers require for private keys.</summary>
    /// <returns>Its path.</returns>
    public async Task<string> WriteAsync(string name, string text)
    {
        var path = Path.Combine(Folder, name);
        await File.WriteAllTextAsync(path, text);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        await ChangeOwnerAsync(path);
        return path;
    }

    /// <summary>Waits until the server is ready, and disposes it if that fails.</summary>
    public async Task WaitUntilReadyAsync(string name, Func<Task<bool>> isReady)
    {
        try
        {
            if (!await BecomesReadyAsync(name, isReady))
                throw Exited(name);
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    public Task<bool> IsListeningAsync() => RespondsToAsync([]);

    /// <summary>Whether the server accepts a connection and, unless the request is empty, responds to it.</summary>
    public async Task<bool> RespondsToAsync(byte[] request)
    {
        using var client = new TcpClient();
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(10));
        try
        {
            await client.ConnectAsync(IPAddress.Loopback, Port, deadline.Token);
            if (request.Length == 0)
                return true;
            await client.GetStream().WriteAsync(request, deadline.Token);
            return await client.GetStream().ReadAsync(new byte[4096], deadline.Token) > 0;
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException)
        {
            return false;
        }
    }

    public void Signal(int signal)
    {
        if (!HasExited)
            Signal(_process!.Id, signal);
    }

    public static void Signal(int processId, int signal) => _ = Kill(processId, signal);

    /// <summary>Sends the signal and waits for the exit. Like a service manager, it kills a server that hangs.</summary>
    public async Task StopAsync(int signal)
    {
        if (_process is not { HasExited: false } process)
            return;
        Signal(HostProcess.SigCont);
        Signal(signal);
        try
        {
            await process.WaitForExitAsync().WaitAsync(StopTimeout);
        }
        catch (TimeoutException) when (signal != SigKill)
        {
            CurrentTest.Log($"The server at {Address} didn't exit after signal {signal}, so it is killed.");
            await StopAsync(SigKill);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync(_stopSignal);
        await Until.TrueAsync($"{Folder} is deleted", StopTimeout, () =>
        {
            try
            {
                Directory.Delete(Folder, recursive: true);
            }
            catch (IOException)
            {
                // The folder is already gone, or the server's child processes are still writing to it.
            }
            return !Directory.Exists(Folder);
        });
        File.Delete(Log);
    }

    /// <returns>False if the server exited.</returns>
    async Task<bool> BecomesReadyAsync(string name, Func<Task<bool>> isReady)
    {
        await Until.DoneAsync(
            $"{name} is ready at {Address}",
            async () => HasExited || await isReady(),
            done => done,
            // Kafka and RabbitMQ use several seconds of CPU time without logging anything.
            () => Task.FromResult($"{Until.LogSize(Log)}, {CpuSeconds()} s of CPU time")
        );
        return !HasExited;
    }

    int CpuSeconds()
    {
        try
        {
            return (int)_process!.TotalProcessorTime.TotalSeconds;
        }
        catch (Exception e) when (e is InvalidOperationException or Win32Exception)
        {
            // The process has just exited.
            return 0;
        }
    }

    InvalidOperationException Exited(string name) =>
        new($"{name} exited:\n{string.Join('\n', File.ReadLines(Log).TakeLast(30))}");

    async Task ChangeOwnerAsync(string path)
    {
        if (_account is not null)
            await RunAsync("chown", $"{_account.Name}:{_account.Group}", path);
    }

    static string[] Under(Account? account, string[] command) =>
        account is null
            ? command
            : ["setpriv", "--reuid", account.Name, "--regid", account.Group, "--init-groups", "--", .. command];

    /// <summary>Output goes to a file, because a pipe would have to be read. exec keeps the id for signals.</summary>
    static Process Launch(string[] command, string outputFile, string folder) =>
        TestCosts.StartProcess(
            new ProcessStartInfo("bash", ["-c", "exec \"$@\" >>\"$0\" 2>&1 </dev/null", outputFile, .. command])
            {
                WorkingDirectory = folder,
            }
        );

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    static extern int Kill(int pid, int signal);

    sealed record Account(string Name, string Group);
}
