using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace Pipeline.Analysis.Python;

/// <summary>
/// Starts workers on systems that can't fork. Each worker is a separate program that imports the libraries itself,
/// connects to a loopback port, and shares memory through a temporary file. Workers aren't sandboxed.
/// </summary>
sealed class EmbeddedWorkers : IWorkerSource
{
    static readonly TimeSpan TokenTimeout = TimeSpan.FromSeconds(2),
        OutputTimeout = TimeSpan.FromSeconds(2);

    readonly Interpreter _interpreter;
    readonly string _folder;
    readonly PythonOptions _options;
    readonly TimeProvider _clock;
    readonly TaskCompletionSource<string> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    PythonWorker? _firstWorker;
    int _lastWorkerId;

    EmbeddedWorkers(Interpreter interpreter, string folder, PythonOptions options, TimeProvider clock) =>
        (_interpreter, _folder, _options, _clock) = (interpreter, folder, options, clock);

    public PythonHello Hello { get; private set; } = PythonHello.None;

    public int? ProcessId => null;

    /// <summary>Completes only on disposal, because embedded workers have no common parent that could fail.</summary>
    public Task<string> Completion => _completion.Task;

    public CancellationToken ExitToken => CancellationToken.None;

    /// <summary>Starts the first worker, and waits until it has imported the libraries.</summary>
    public static async Task<EmbeddedWorkers> StartAsync(
        Interpreter interpreter,
        string folder,
        PythonOptions options,
        TimeProvider clock,
        CancellationToken cancellationToken
    )
    {
        var workers = new EmbeddedWorkers(interpreter, folder, options, clock);
        workers._firstWorker = await workers.LaunchWorkerAsync(cancellationToken);
        return workers;
    }

    public async Task<PythonWorker> StartWorkerAsync(CancellationToken cancellationToken) =>
        Interlocked.Exchange(ref _firstWorker, null) ?? await LaunchWorkerAsync(cancellationToken);

    async Task<PythonWorker> LaunchWorkerAsync(CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(_options.PythonStartTimeout, _clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        TemporaryMemory? memory = null;
        EmbeddedProcess? process = null;
        PythonWorker? worker = null;
        try
        {
            using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            listener.Listen();
            var token = RandomNumberGenerator.GetHexString(64);
            memory = new TemporaryMemory(SharedMemory.GetTotalBytes(_options.PythonArrayBytesMax));
            var port = ((IPEndPoint)listener.LocalEndPoint!).Port;
            process = EmbeddedProcess.Start(_interpreter, _folder, _options, memory.FilePath, (port, token));
            worker = new PythonWorker(
                Interlocked.Increment(ref _lastWorkerId),
                await AcceptAsync(listener, token, process, linked.Token),
                new SharedMemory(memory, _options.PythonArrayBytesMax),
                process,
                _clock
            );
            Hello = await worker.ReadHelloAsync(linked.Token);
            memory.Unlink();
            return worker;
        }
        catch (Exception e)
        {
            if (worker is not null)
                worker.Dispose();
            else
            {
                process?.Dispose();
                memory?.Dispose();
            }
            cancellationToken.ThrowIfCancellationRequested();
            if (!IsExpected(e))
                throw;
            throw new InvalidOperationException(
                $"Python did not start: {await DescribeFailureAsync(e, process, linked.Token)}",
                e
            );
        }
    }

    static bool IsExpected(Exception e) =>
        e
            is OperationCanceledException
                or InvalidOperationException
                or IOException
                or UnauthorizedAccessException
                or SocketException
                or Win32Exception
                or FrameException
                or JsonException;

    async Task<string> DescribeFailureAsync(Exception e, EmbeddedProcess? process, CancellationToken deadline)
    {
        // The process was killed, but its output is complete only after it has exited.
        if (process is not null)
            await Task.WhenAny(process.Exit, Task.Delay(OutputTimeout, _clock, CancellationToken.None));
        var reason = deadline.IsCancellationRequested
            ? $"it was not ready within {_options.PythonStartTimeout.TotalSeconds} s"
            : e.Message;
        return $"{reason}. {process?.Output}".TrimEnd();
    }

    /// <summary>Accepts the first connection that sends the token. Any local program can connect to the port.</summary>
    async Task<Socket> AcceptAsync(
        Socket listener,
        string token,
        EmbeddedProcess process,
        CancellationToken cancellationToken
    )
    {
        while (true)
        {
            var acceptTask = listener.AcceptAsync(cancellationToken).AsTask();
            if (await Task.WhenAny(acceptTask, process.Exit) != acceptTask)
                throw new InvalidOperationException($"its process exited with code {(await process.Exit).Code}");
            var socket = await acceptTask;
            if (await VerifyTokenAsync(socket, token, cancellationToken))
            {
                socket.NoDelay = true;
                return socket;
            }
            socket.Dispose();
        }
    }

    async Task<bool> VerifyTokenAsync(Socket socket, string token, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(TokenTimeout, _clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var (buffer, received) = (new byte[token.Length], 0);
        try
        {
            while (
                received < buffer.Length
                && await socket.ReceiveAsync(buffer.AsMemory(received), linked.Token) is var read and > 0
            )
                received += read;
        }
        catch (Exception e)
            when (e is SocketException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return false;
        }
        return received == buffer.Length
            && CryptographicOperations.FixedTimeEquals(buffer, Encoding.ASCII.GetBytes(token));
    }

    public ValueTask DisposeAsync()
    {
        Interlocked.Exchange(ref _firstWorker, null)?.Dispose();
        _completion.TrySetResult("the host is stopping");
        return ValueTask.CompletedTask;
    }
}
