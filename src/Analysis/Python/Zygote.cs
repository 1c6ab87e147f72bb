using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text.Json;
using Microsoft.Win32.SafeHandles;

namespace Pipeline.Analysis.Python;

/// <summary>
/// The Python process that imports the libraries once and then forks workers. It connects to the host through an
/// abstract Unix socket, and sends three file descriptors for each worker: a socket, the shared memory and a pidfd. If
/// the host dies, the socket closes, and the zygote and its workers exit.
/// </summary>
sealed class Zygote : IWorkerSource
{
    static readonly TimeSpan ForksWithin = TimeSpan.FromSeconds(10),
        EndsWithin = TimeSpan.FromSeconds(2);

    readonly ChildProcess _process;
    readonly Socket _socket;
    readonly int _arrayBytes;
    readonly TimeProvider _clock;
    readonly ConcurrentDictionary<int, TaskCompletionSource<PythonWorker>> _forking = new();
    readonly ConcurrentDictionary<int, TaskCompletionSource<WorkerExit>> _living = new();
    readonly SemaphoreSlim _writing = new(1, 1);
    readonly Queue<int> _descriptors = new();
    readonly FrameWriter _writer = new();
    readonly CancellationTokenSource _stop = new();
    Task _reading = Task.CompletedTask;
    int _workers;

    Zygote(ChildProcess process, Socket socket, int arrayBytes, TimeProvider clock) =>
        (_process, _socket, _arrayBytes, _clock) = (process, socket, arrayBytes, clock);

    public PythonHello Hello { get; private set; } = PythonHello.None;

    public int? ProcessId => _process.Process.Id;

    /// <summary>Completes when the zygote has exited, with any error and the end of its output.</summary>
    public Task<string> Ended => _ended.Task;

    public CancellationToken Gone => _gone.Token;

    readonly TaskCompletionSource<string> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly CancellationTokenSource _gone = new();

    /// <summary>Starts the zygote, and waits until it has imported the libraries.</summary>
    public static async Task<Zygote> StartAsync(
        string interpreter,
        string folder,
        PythonOptions options,
        TimeProvider clock,
        CancellationToken stop
    )
    {
        var name = $"pipeline-python-{Guid.NewGuid():N}";
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint("\0" + name));
        listener.Listen(1);
        var process = StartProcess(interpreter, folder, name, options);
        using var deadline = new CancellationTokenSource(options.PythonStartTimeout, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stop);
        Zygote? zygote = null;
        try
        {
            var accepting = listener.AcceptAsync(either.Token).AsTask();
            if (
                await Task.WhenAny(accepting, process.Process.WaitForExitAsync(either.Token)) != accepting
                && process.Process.HasExited
            )
                throw new InvalidOperationException($"it exited with code {process.Process.ExitCode}");
            var socket = await accepting;
            zygote = new Zygote(process, socket, options.PythonArrayBytesMax, clock);
            // Any local process can find the socket's name, so verify the peer.
            if (Kernel.PeerProcess(socket) != process.Process.Id)
                throw new FrameException("another process connected");
            var hello = new TaskCompletionSource<PythonHello>(TaskCreationOptions.RunContinuationsAsynchronously);
            zygote._reading = zygote.ReadAsync(hello);
            zygote.Hello = await hello.Task.WaitAsync(either.Token);
            return zygote;
        }
        catch (Exception e)
            when (e is OperationCanceledException or FrameException or SocketException or InvalidOperationException)
        {
            if (zygote is not null)
                await zygote.DisposeAsync();
            else
                process.Kill();
            stop.ThrowIfCancellationRequested();
            var why =
                e is OperationCanceledException
                    ? $"it was not ready within {options.PythonStartTimeout.TotalSeconds} s"
                    : e.Message;
            throw new InvalidOperationException($"Python did not start: {why}. {process.Output}".TrimEnd(), e);
        }
    }

    static ChildProcess StartProcess(string interpreter, string folder, string name, PythonOptions options) =>
        ChildProcess.Start(
            interpreter,
            [
                Path.Combine(folder, "worker.py"),
                "--socket",
                name,
                "--algorithms",
                options.AlgorithmsIn(folder),
                "--array-bytes",
                $"{options.PythonArrayBytesMax}",
                "--memory-bytes",
                $"{options.PythonMemoryBytesMax}",
            ]
        );

    /// <summary>Forks a worker. If the worker arrives after a timeout or cancellation, it is killed.</summary>
    public async Task<PythonWorker> StartWorkerAsync(CancellationToken stop)
    {
        var id = Interlocked.Increment(ref _workers);
        var forked = _forking[id] = new TaskCompletionSource<PythonWorker>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        var taken = false;
        try
        {
            await _writing.WaitAsync(stop);
            try
            {
                _writer.Begin(FrameType.Fork).WriteNumber("worker", id);
                _writer.EndHeader();
                await _socket.SendAsync(_writer.End(), stop);
            }
            finally
            {
                _writing.Release();
            }
            var worker = await forked.Task.WaitAsync(ForksWithin, _clock, stop);
            taken = true;
            return worker;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            throw new InvalidOperationException($"a worker could not be forked: {e.Message}", e);
        }
        finally
        {
            // If the read loop has already removed the entry, dispose of the worker that it delivers. Otherwise, the
            // read loop will find no entry and dispose of the worker itself.
            if (!taken && !_forking.TryRemove(id, out _))
                _ = DisposeAsync(forked.Task);
        }

        static async Task DisposeAsync(Task<PythonWorker> late) => (await late).Dispose();
    }

    async Task ReadAsync(TaskCompletionSource<PythonHello> hello)
    {
        var why = "";
        var (buffer, held) = (new byte[64 * 1024], 0);
        try
        {
            while (true)
            {
                // The zero-byte read only waits for data. Then recvmsg reads the data with its file descriptors.
                await _socket.ReceiveAsync(Memory<byte>.Empty, _stop.Token);
                var read = Kernel.Receive(_socket, buffer.AsSpan(held), _descriptors);
                if (read == 0)
                    break;
                held += Math.Max(0, read);
                var at = 0;
                while (
                    held - at >= FrameHead.Bytes
                    && FrameHead.Read(buffer.AsSpan(at)) is var head
                    && head.Total <= held - at
                )
                {
                    Take(head.Type, buffer.AsSpan(at + FrameHead.Bytes, head.HeaderBytes), hello);
                    at += head.Total;
                }
                buffer.AsSpan(at, held -= at).CopyTo(buffer);
                if (held == buffer.Length)
                    throw new FrameException("a frame from the zygote is too large");
            }
        }
        catch (Exception e)
        {
            // After any error the zygote is unusable, and waiting callers must be notified.
            why = e is OperationCanceledException or ObjectDisposedException ? "" : e.Message;
        }
        await EndAsync(hello, why);
    }

    void Take(FrameType type, ReadOnlySpan<byte> json, TaskCompletionSource<PythonHello> hello)
    {
        if (type == FrameType.Hello)
        {
            hello.TrySetResult(JsonSerializer.Deserialize(json, FrameJson.Default.PythonHello)!);
            return;
        }
        var news = JsonSerializer.Deserialize(json, FrameJson.Default.ZygoteNews)!;
        if (type == FrameType.Forked)
            Forked(news.Worker);
        else if (type == FrameType.Exited && _living.TryRemove(news.Worker, out var exit))
            exit.TrySetResult(new WorkerExit(news.Code, news.Signal, news.Output ?? ""));
        else if (type != FrameType.Exited)
            throw new FrameException($"the zygote sent {type}");
    }

    void Forked(int id)
    {
        if (_descriptors.Count < 3)
            throw new FrameException("the zygote sent a worker without its file descriptors");
        var (socket, memory, process) = (
            _descriptors.Dequeue(),
            new SafeFileHandle(_descriptors.Dequeue(), true),
            new SafeFileHandle(_descriptors.Dequeue(), true)
        );
        var exit = _living[id] = new TaskCompletionSource<WorkerExit>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        var worker = new PythonWorker(
            id,
            new Socket(new SafeSocketHandle(socket, true)),
            new SharedMemory(new SealedMemory(memory, SharedMemory.Bytes(_arrayBytes)), _arrayBytes),
            new ForkedProcess(process, exit.Task),
            _clock
        );
        if (!_forking.TryRemove(id, out var forking) || !forking.TrySetResult(worker))
            worker.Dispose();
    }

    async Task EndAsync(TaskCompletionSource<PythonHello> hello, string why)
    {
        // Stop the process first, so that its final output is available. Then complete all pending tasks.
        _socket.Dispose();
        try
        {
            await _process.Process.WaitForExitAsync(_stop.Token).WaitAsync(EndsWithin, _clock);
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException)
        {
            _process.Kill();
        }
        while (_descriptors.TryDequeue(out var descriptor))
            Kernel.Close(descriptor);
        why = $"{why} {_process.Output}".Trim();
        hello.TrySetException(new InvalidOperationException(why.Length > 0 ? why : "the zygote exited"));
        foreach (var forking in _forking.Values)
            forking.TrySetException(new InvalidOperationException("the zygote exited"));
        foreach (var (_, exit) in _living)
            exit.TrySetResult(new WorkerExit(null, null, ""));
        _ended.TrySetResult(why);
        await _gone.CancelAsync();
    }

    public async ValueTask DisposeAsync()
    {
        // Closing the socket makes the zygote exit, and Linux then kills all processes in its PID namespace.
        await _stop.CancelAsync();
        await _reading;
        if (!_ended.Task.IsCompleted)
            _process.Kill();
        _socket.Dispose();
        _process.Dispose();
    }
}
