using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Pipeline.Analysis.Python;

/// <summary>
/// Starts workers on systems that can't fork. Each worker is a separate program that imports the libraries itself,
/// connects to a loopback port, and shares memory through a temporary file. Workers aren't sandboxed.
/// </summary>
sealed class EmbeddedWorkers : IWorkerSource
{
    static readonly TimeSpan TokenWithin = TimeSpan.FromSeconds(2),
        OutputWithin = TimeSpan.FromSeconds(2);

    readonly Interpreter _interpreter;
    readonly string _folder;
    readonly PythonOptions _options;
    readonly TimeProvider _clock;
    readonly TaskCompletionSource<string> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    PythonWorker? _first;
    int _workers;

    EmbeddedWorkers(Interpreter interpreter, string folder, PythonOptions options, TimeProvider clock) =>
        (_interpreter, _folder, _options, _clock) = (interpreter, folder, options, clock);

    public PythonHello Hello { get; private set; } = PythonHello.None;

    public int? ProcessId => null;

    /// <summary>Completes only on disposal, because embedded workers have no common parent that could fail.</summary>
    public Task<string> Ended => _ended.Task;

    public CancellationToken Gone => CancellationToken.None;

    /// <summary>Starts the first worker, and waits until it has imported the libraries.</summary>
    public static async Task<EmbeddedWorkers> StartAsync(
        Interpreter interpreter,
        string folder,
        PythonOptions options,
        TimeProvider clock,
        CancellationToken stop
    )
    {
        var workers = new EmbeddedWorkers(interpreter, folder, options, clock);
        workers._first = await workers.StartOneAsync(stop);
        return workers;
    }

    public async Task<PythonWorker> StartWorkerAsync(CancellationToken stop) =>
        Interlocked.Exchange(ref _first, null) ?? await StartOneAsync(stop);

    async Task<PythonWorker> StartOneAsync(CancellationToken stop)
    {
        using var deadline = new CancellationTokenSource(_options.PythonStartTimeout, _clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stop);
        TemporaryMemory? memory = null;
        EmbeddedProcess? process = null;
        PythonWorker? worker = null;
        try
        {
            using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            listener.Listen();
            var token = RandomNumberGenerator.GetHexString(64);
            memory = new TemporaryMemory(SharedMemory.Bytes(_options.PythonArrayBytesMax));
            var port = ((IPEndPoint)listener.LocalEndPoint!).Port;
            process = EmbeddedProcess.Start(_interpreter, _folder, _options, memory.File, (port, token));
            worker = new PythonWorker(
                Interlocked.Increment(ref _workers),
                await AcceptAsync(listener, token, process, either.Token),
                new SharedMemory(memory, _options.PythonArrayBytesMax),
                process,
                _clock
            );
            Hello = await worker.GreetAsync(either.Token);
            memory.RemoveName();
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
            stop.ThrowIfCancellationRequested();
            if (!IsExpected(e))
                throw;
            throw new InvalidOperationException(
                $"Python did not start: {await ReasonAsync(e, process, either.Token)}",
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

    async Task<string> ReasonAsync(Exception e, EmbeddedProcess? process, CancellationToken deadline)
    {
        // The process was killed, but its output is complete only after it has exited.
        if (process is not null)
            await Task.WhenAny(process.Exit, Task.Delay(OutputWithin, _clock, CancellationToken.None));
        var why = deadline.IsCancellationRequested
            ? $"it was not ready within {_options.PythonStartTimeout.TotalSeconds} s"
            : e.Message;
        return $"{why}. {process?.Output}".TrimEnd();
    }

    /// <summary>Accepts the first connection that sends the token. Any local program can connect to the port.</summary>
    async Task<Socket> AcceptAsync(Socket listener, string token, EmbeddedProcess process, CancellationToken stop)
    {
        while (true)
        {
            var accepting = listener.AcceptAsync(stop).AsTask();
            if (await Task.WhenAny(accepting, process.Exit) != accepting)
                throw new InvalidOperationException($"its process exited with code {(await process.Exit).Code}");
            var socket = await accepting;
            if (await BeginsWithAsync(socket, token, stop))
            {
                socket.NoDelay = true;
                return socket;
            }
            socket.Dispose();
        }
    }

    async Task<bool> BeginsWithAsync(Socket socket, string token, CancellationToken stop)
    {
        using var deadline = new CancellationTokenSource(TokenWithin, _clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stop);
        var (said, held) = (new byte[token.Length], 0);
        try
        {
            while (
                held < said.Length && await socket.ReceiveAsync(said.AsMemory(held), either.Token) is var read and > 0
            )
                held += read;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException && !stop.IsCancellationRequested)
        {
            return false;
        }
        return held == said.Length && CryptographicOperations.FixedTimeEquals(said, Encoding.ASCII.GetBytes(token));
    }

    public ValueTask DisposeAsync()
    {
        Interlocked.Exchange(ref _first, null)?.Dispose();
        _ended.TrySetResult("the host is stopping");
        return ValueTask.CompletedTask;
    }
}
