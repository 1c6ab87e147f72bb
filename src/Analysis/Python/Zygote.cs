using System.Collections.Concurrent;
using System.Net.Sockets;
using Microsoft.Win32.SafeHandles;

namespace Pipeline.Analysis.Python;

/// <summary>
/// The Python process that imports the libraries once and then forks workers. It connects to the host through an
/// abstract Unix socket, and sends three file descriptors for each worker: a socket, the shared memory and a pidfd. If
/// the host dies, the socket closes, and the zygote and its workers exit.
/// </summary>
sealed class Zygote : IWorkerSource
{
    static readonly TimeSpan ForkTimeout = TimeSpan.FromSeconds(10),
        ExitTimeout = TimeSpan.FromSeconds(2);

    readonly ChildProcess _process;
    readonly Socket _socket;
    readonly int _arrayBytes;
    readonly TimeProvider _clock;
    readonly ConcurrentDictionary<int, TaskCompletionSource<PythonWorker>> _pendingForks = new();
    readonly ConcurrentDictionary<int, TaskCompletionSource<WorkerExit>> _workerExits = new();
    readonly SemaphoreSlim _writeLock = new(1, 1);
    readonly Queue<int> _descriptors = new();
    readonly FrameWriter _writer = new();
    readonly CancellationTokenSource _shutdown = new();
    Task _readLoop = Task.CompletedTask;
    int _lastWorkerId;

    Zygote(ChildProcess process, Socket socket, int arrayBytes, TimeProvider clock) =>
        (_process, _socket, _arrayBytes, _clock) = (process, socket, arrayBytes, clock);

    public PythonHello Hello { get; private set; } = PythonHello.None;

    public int? ProcessId => _process.Process.Id;

    /// <summary>Completes when the zygote has exited. The result has any error and the zygote's last output.</summary>
    public Task<string> Completion => _completion.Task;

    public CancellationToken ExitToken => _exited.Token;

    readonly TaskCompletionSource<string> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly CancellationTokenSource _exited = new();

    /// <summary>Starts the zygote, and waits until it has imported the libraries.</summary>
    public static async Task<Zygote> StartAsync(
        string interpreter,
        string folder,
        PythonOptions options,
        TimeProvider clock,
        CancellationToken cancellationToken
    )
    {
        var socketName = $"pipeline-python-{Guid.NewGuid():N}";
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint("\0" + socketName));
        listener.Listen(1);
        var process = StartProcess(interpreter, folder, socketName, options);
        using var deadline = new CancellationTokenSource(options.PythonStartTimeout, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        Zygote? zygote = null;
        try
        {
            var acceptTask = listener.AcceptAsync(linked.Token).AsTask();
            if (
                await Task.WhenAny(acceptTask, process.Process.WaitForExitAsync(linked.Token)) != acceptTask
                && process.Process.HasExited
            )
                throw new InvalidOperationException($"it exited with code {process.Process.ExitCode}");
            var socket = await acceptTask;
            zygote = new Zygote(process, socket, options.PythonArrayBytesMax, clock);
            // Any local process can find the socket's name, so verify the peer.
            if (LinuxSyscalls.GetPeerProcessId(socket) != process.Process.Id)
                throw new FrameException("another process connected");
            var hello = new TaskCompletionSource<PythonHello>(TaskCreationOptions.RunContinuationsAsynchronously);
            zygote._readLoop = zygote.ReadLoopAsync(hello);
            zygote.Hello = await hello.Task.WaitAsync(linked.Token);
            return zygote;
        }
        catch (Exception e)
            when (e is OperationCanceledException or FrameException or SocketException or InvalidOperationException)
        {
            if (zygote is not null)
                await zygote.DisposeAsync();
            else
                process.Kill();
            cancellationToken.ThrowIfCancellationRequested();
            var reason =
                e is OperationCanceledException
                    ? $"it was not ready within {options.PythonStartTimeout.TotalSeconds} s"
                    : e.Message;
            throw new InvalidOperationException($"Python did not start: {reason}. {process.Output}".TrimEnd(), e);
        }
    }

    static ChildProcess StartProcess(string interpreter, string folder, string socketName, PythonOptions options) =>
        ChildProcess.Start(
            interpreter,
            [
                Path.Combine(folder, "worker.py"),
                "--socket",
                socketName,
                "--algorithms",
                Path.GetFullPath(options.AlgorithmsIn(folder)),
                "--array-bytes",
                $"{options.PythonArrayBytesMax}",
                "--memory-bytes",
                $"{options.PythonMemoryBytesMax}",
            ]
        );

    /// <summary>Forks a worker. If the worker arrives after a timeout or cancellation, it is killed.</summary>
    public async Task<PythonWorker> StartWorkerAsync(CancellationToken cancellationToken)
    {
        var id = Interlocked.Increment(ref _lastWorkerId);
        var forked = _pendingForks[id] = new TaskCompletionSource<PythonWorker>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        var isDelivered = false;
        try
        {
            await _writeLock.WaitAsync(cancellationToken);
            try
            {
                _writer.Begin(FrameType.Fork).WriteNumber("worker", id);
                _writer.EndHeader();
                await _socket.SendAsync(_writer.End(), cancellationToken);
            }
            finally
            {
                _writeLock.Release();
            }
            var worker = await forked.Task.WaitAsync(ForkTimeout, _clock, cancellationToken);
            isDelivered = true;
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
            if (!isDelivered && !_pendingForks.TryRemove(id, out _))
                _ = DisposeLateWorkerAsync(forked.Task);
        }

        static async Task DisposeLateWorkerAsync(Task<PythonWorker> lateWorker) => (await lateWorker).Dispose();
    }

    async Task ReadLoopAsync(TaskCompletionSource<PythonHello> hello)
    {
        var reason = "";
        var (buffer, buffered) = (new byte[64 * 1024], 0);
        try
        {
            while (true)
            {
                // The zero-byte read only waits for data. Then recvmsg reads the data with its file descriptors.
                await _socket.ReceiveAsync(Memory<byte>.Empty, _shutdown.Token);
                var read = LinuxSyscalls.Receive(_socket, buffer.AsSpan(buffered), _descriptors);
                if (read == 0)
                    break;
                buffered += Math.Max(0, read);
                var offset = 0;
                while (
                    buffered - offset >= FramePrefix.Bytes
                    && FramePrefix.Read(buffer.AsSpan(offset)) is var prefix
                    && prefix.TotalBytes <= buffered - offset
                )
                {
                    HandleFrame(prefix.Type, buffer.AsSpan(offset + FramePrefix.Bytes, prefix.HeaderBytes), hello);
                    offset += prefix.TotalBytes;
                }
                buffer.AsSpan(offset, buffered -= offset).CopyTo(buffer);
                if (buffered == buffer.Length)
                    throw new FrameException("a frame from the zygote is too large");
            }
        }
        catch (Exception e)
        {
            // After any error the zygote is unusable, and waiting callers must be notified.
            reason = e is OperationCanceledException or ObjectDisposedException ? "" : e.Message;
        }
        await ShutDownAsync(hello, reason);
    }

    void HandleFrame(FrameType type, ReadOnlySpan<byte> json, TaskCompletionSource<PythonHello> hello)
    {
        if (type == FrameType.Hello)
        {
            hello.TrySetResult(JsonSerializer.Deserialize(json, FrameJson.Default.PythonHello)!);
            return;
        }
        var notification = JsonSerializer.Deserialize(json, FrameJson.Default.ZygoteNotification)!;
        if (type == FrameType.Forked)
            OnWorkerForked(notification.Worker);
        else if (type == FrameType.Exited && _workerExits.TryRemove(notification.Worker, out var exit))
            exit.TrySetResult(new WorkerExit(notification.Code, notification.Signal, notification.Output ?? ""));
        else if (type != FrameType.Exited)
            throw new FrameException($"the zygote sent {type}");
    }

    void OnWorkerForked(int id)
    {
        if (_descriptors.Count < 3)
            throw new FrameException("the zygote sent a worker without its file descriptors");
        var (socket, memory, process) = (
            _descriptors.Dequeue(),
            new SafeFileHandle(_descriptors.Dequeue(), true),
            new SafeFileHandle(_descriptors.Dequeue(), true)
        );
        var exit = _workerExits[id] = new TaskCompletionSource<WorkerExit>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        var worker = new PythonWorker(
            id,
            new Socket(new SafeSocketHandle(socket, true)),
            new SharedMemory(new SealedMemory(memory, SharedMemory.GetTotalBytes(_arrayBytes)), _arrayBytes),
            new ForkedProcess(process, exit.Task),
            _clock
        );
        if (!_pendingForks.TryRemove(id, out var pendingFork) || !pendingFork.TrySetResult(worker))
            worker.Dispose();
    }

    async Task ShutDownAsync(TaskCompletionSource<PythonHello> hello, string reason)
    {
        // Stop the process first, so that its final output is available. Then complete all pending tasks.
        _socket.Dispose();
        try
        {
            await _process.Process.WaitForExitAsync(_shutdown.Token).WaitAsync(ExitTimeout, _clock);
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException)
        {
            _process.Kill();
        }
        while (_descriptors.TryDequeue(out var descriptor))
            LinuxSyscalls.Close(descriptor);
        reason = $"{reason} {_process.Output}".Trim();
        hello.TrySetException(new InvalidOperationException(reason.Length > 0 ? reason : "the zygote exited"));
        foreach (var pendingFork in _pendingForks.Values)
            pendingFork.TrySetException(new InvalidOperationException("the zygote exited"));
        foreach (var (_, exit) in _workerExits)
            exit.TrySetResult(new WorkerExit(null, null, ""));
        _completion.TrySetResult(reason);
        await _exited.CancelAsync();
    }

    public async ValueTask DisposeAsync()
    {
        // Closing the socket makes the zygote exit, and Linux then kills all processes in its PID namespace.
        await _shutdown.CancelAsync();
        await _readLoop;
        if (!_completion.Task.IsCompleted)
            _process.Kill();
        _socket.Dispose();
        _process.Dispose();
    }
}
