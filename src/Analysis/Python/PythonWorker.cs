using System.Net.Sockets;
using System.Runtime.InteropServices;
using Pipeline.Hosting.Telemetry;

namespace Pipeline.Analysis.Python;

/// <summary>
/// A worker process, which handles one call at a time. If a call ends without a valid response, the worker must be
/// disposed of, which kills it.
/// </summary>
sealed class PythonWorker(int id, Socket socket, SharedMemory memory, IWorkerProcess process, TimeProvider clock)
    : IDisposable
{
    static readonly TimeSpan ExitStatusTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The maximum time between the soft deadline (SIGALRM in the worker) and the hard deadline.</summary>
    static readonly TimeSpan MaxGracePeriod = TimeSpan.FromMilliseconds(250);

    readonly FrameWriter _writer = new();
    readonly long _startTimestamp = clock.GetTimestamp();
    byte[] _buffer = new byte[80 * 1024];
    int _bufferedBytes;
    long _callCount;

    public int Id => id;

    public int? ProcessId => process.ProcessId;

    public long CallCount => _callCount;

    public TimeSpan Age => clock.GetElapsedTime(_startTimestamp);

    public long ResidentBytes { get; private set; }

    /// <summary>The <see cref="WorkerPool.Generation"/> in which the worker was started.</summary>
    public int Generation { get; set; }

    /// <summary>The versions of transforms that this worker has imported.</summary>
    public HashSet<TransformFile> ImportedTransforms { get; } = [];

    /// <summary>The reason why the worker must be replaced, or null if it can be reused.</summary>
    public string? RetireReason { get; set; }

    /// <summary>Whether the worker is reusable, is still running and has sent no unexpected data.</summary>
    public bool IsHealthy =>
        RetireReason is null
        && !process.Exit.IsCompleted
        && _bufferedBytes == 0
        && !socket.Poll(0, SelectMode.SelectRead);

    /// <summary>Reads an embedded worker's handshake. For forked workers, the zygote sends the handshake.</summary>
    public async Task<PythonHello> ReadHelloAsync(CancellationToken cancellationToken)
    {
        var prefix = await ReceiveAsync(cancellationToken);
        if (prefix.Type != FrameType.Hello || _bufferedBytes > prefix.TotalBytes)
            throw new FrameException($"the worker's first frame had the unexpected type {prefix.Type}");
        _bufferedBytes = 0;
        return JsonSerializer.Deserialize(
            _buffer.AsSpan(FramePrefix.Bytes, prefix.HeaderBytes),
            FrameJson.Default.PythonHello
        )!;
    }

    public Task<PythonOutcome> CallAsync(
        AlgorithmEntry entry,
        PythonCall call,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) => ExchangeAsync(timeout, cancellationToken, id =>
        {
            var (useSharedMemory, bytes) = (call.ArrayBytes >= FramePrefix.PayloadBytesMax, (int)call.ArrayBytes);
            var json = BeginFrame(FrameType.Call, id, entry.File, timeout);
            json.WriteString("digest", entry.Digest);
            json.WriteString("algorithm", call.Algorithm);
            json.WritePropertyName("parameters");
            if (call.Parameters.ValueKind == JsonValueKind.Undefined)
                json.WriteRawValue("{}"u8);
            else
                call.Parameters.WriteTo(json);
            json.WriteBoolean("shared", useSharedMemory);
            WriteArrays(json, call.Columns);
            if (call.Texts is { } texts)
            {
                json.WriteStartArray("texts");
                foreach (var text in texts)
                    json.WriteStringValue(text);
                json.WriteEndArray();
            }
            if (Traces.Parent() is { } trace)
                json.WriteString("traceparent", trace);
            _writer.EndHeader();
            var destination = useSharedMemory ? memory.GetRequestSpan(bytes) : _writer.ReservePayload(bytes);
            foreach (var column in call.Columns)
            {
                MemoryMarshal.AsBytes(column.Values.Span).CopyTo(destination);
                destination = destination[(column.Values.Length * 8)..];
            }
            return bytes;
        });

    /// <param name="parts">The records, each followed by its metadata if the function takes that.</param>
    /// <returns>The results, or null if the call failed. And how many records the worker has started.</returns>
    public async Task<(PythonOutcome Outcome, byte[]? Lines, long Started)> TransformAsync(
        TransformFile transform,
        List<ReadOnlyMemory<byte>> parts,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        byte[]? lines = null;
        var outcome = await ExchangeAsync(
            timeout,
            cancellationToken,
            id =>
            {
                var bytes = parts.Sum(part => part.Length + 1);
                var destination = memory.GetRequestSpan(bytes);
                foreach (var part in parts)
                {
                    part.Span.CopyTo(destination);
                    destination[part.Length] = 0;
                    destination = destination[(part.Length + 1)..];
                }
                memory.StartedRecords = 0;
                var json = BeginFrame(FrameType.Transform, id, transform.File, timeout);
                json.WriteString("digest", transform.Digest);
                json.WriteNumber("bytes", bytes);
                _writer.EndHeader();
                return bytes;
            },
            reply => lines = reply.Code is null ? memory.ReadResultBytes(reply.Bytes) : null
        );
        return (outcome, outcome.Error is null ? lines : null, memory.StartedRecords);
    }

    public Task<PythonOutcome> DiscoverAsync(
        string file,
        TimeSpan timeout,
        Action<Reply> onReply,
        CancellationToken cancellationToken
    ) =>
        ExchangeAsync(
            timeout,
            cancellationToken,
            id =>
            {
                BeginFrame(FrameType.Discover, id, file, timeout);
                _writer.EndHeader();
                return 0;
            },
            onReply
        );

    Utf8JsonWriter BeginFrame(FrameType type, long id, string file, TimeSpan timeout)
    {
        var softTimeout = timeout - (timeout / 5 < MaxGracePeriod ? timeout / 5 : MaxGracePeriod);
        var json = _writer.Begin(type);
        json.WriteNumber("call", id);
        json.WriteString("file", file);
        json.WriteNumber("soft_ms", softTimeout.TotalMilliseconds);
        return json;
    }

    static void WriteArrays(Utf8JsonWriter json, IReadOnlyList<PythonColumn> columns)
    {
        var offset = 0L;
        json.WriteStartArray("arrays");
        foreach (var column in columns)
        {
            json.WriteStartObject();
            json.WriteString("name", column.Name);
            json.WriteNumber("length", column.Values.Length);
            json.WriteNumber("at", offset);
            json.WriteEndObject();
            offset += 8L * column.Values.Length;
        }
        json.WriteEndArray();
    }

    /// <summary>
    /// Sends a request frame and waits for the response. If no valid response arrives, <see cref="RetireReason"/> is
    /// set, so that the pool replaces the worker.
    /// </summary>
    async Task<PythonOutcome> ExchangeAsync(
        TimeSpan timeout,
        CancellationToken cancellationToken,
        Func<long, int> writeRequest,
        Action<Reply>? onReply = null
    )
    {
        var id = ++_callCount;
        RetireReason = "call";
        using var deadline = new CancellationTokenSource(timeout, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        int requestBytes;
        ReadOnlyMemory<byte> frame;
        try
        {
            (requestBytes, frame) = (writeRequest(id), _writer.End());
        }
        catch (FrameException e)
        {
            // Nothing was sent, so the worker can be reused.
            RetireReason = null;
            return Failed(PythonErrorCode.InputTooLarge, e.Message);
        }
        try
        {
            while (frame.Length > 0)
                frame = frame[await socket.SendAsync(frame, linked.Token)..];
            return ParseResponse(await ReceiveAsync(linked.Token), id, requestBytes, onReply) with
            {
                Worker = ProcessId,
            };
        }
        catch (OperationCanceledException)
        {
            RetireReason = cancellationToken.IsCancellationRequested ? "cancelled" : "deadline";
            return cancellationToken.IsCancellationRequested
                ? Failed(PythonErrorCode.Cancelled, "the call was cancelled")
                : Failed(
                    PythonErrorCode.Timeout,
                    $"the algorithm did not finish within {timeout.TotalMilliseconds:N0} ms and could not be interrupted, so its worker was killed"
                );
        }
        catch (Exception e) when (e is FrameException or JsonException)
        {
            RetireReason = "protocol";
            return Failed(PythonErrorCode.ProtocolError, $"the worker sent an invalid response: {e.Message}");
        }
        catch (Exception e) when (e is SocketException or EndOfStreamException)
        {
            RetireReason = "crash";
            return await DescribeCrashAsync();
        }
    }

    async Task<FramePrefix> ReceiveAsync(CancellationToken cancellationToken)
    {
        FramePrefix? prefix = null;
        while (prefix is null || _bufferedBytes < prefix.Value.TotalBytes)
        {
            var requiredBytes = prefix?.TotalBytes ?? FramePrefix.Bytes;
            if (_buffer.Length < requiredBytes)
                Array.Resize(ref _buffer, requiredBytes);
            var read = await socket.ReceiveAsync(_buffer.AsMemory(_bufferedBytes), cancellationToken);
            if (read == 0)
                throw new EndOfStreamException();
            _bufferedBytes += read;
            if (prefix is null && _bufferedBytes >= FramePrefix.Bytes)
                prefix = FramePrefix.Read(_buffer);
        }
        return prefix.Value;
    }

    PythonOutcome ParseResponse(FramePrefix prefix, long id, long requestBytes, Action<Reply>? onReply)
    {
        if (prefix.Type is not (FrameType.Result or FrameType.Failure) || _bufferedBytes > prefix.TotalBytes)
            throw new FrameException(
                $"a frame of type {prefix.Type} is followed by {_bufferedBytes - prefix.TotalBytes} extra bytes"
            );
        var reply = JsonSerializer.Deserialize(
            _buffer.AsSpan(FramePrefix.Bytes, prefix.HeaderBytes),
            FrameJson.Default.Reply
        )!;
        if (reply.Call != id)
            throw new FrameException($"a response to call {reply.Call} instead of {id}");
        var outcome =
            prefix.Type == FrameType.Failure
                ? new PythonOutcome(null, ToError(reply))
                : new PythonOutcome(new PythonResult(reply.Result, ReadArrays(reply, prefix)), null);
        onReply?.Invoke(reply);
        memory.Trim(requestBytes, reply.Shared ? outcome.Result?.Arrays.Sum(a => 8L * a.Values.Length) ?? 0 : 0);
        (_bufferedBytes, RetireReason, ResidentBytes) = (0, reply.Retire, reply.Resident);
        if (_buffer.Length > 1024 * 1024)
            _buffer = new byte[80 * 1024];
        return outcome with { Elapsed = TimeSpan.FromMicroseconds(reply.ElapsedUs), Output = reply.Output };
    }

    List<PythonArray> ReadArrays(Reply reply, FramePrefix prefix)
    {
        var arrays = new List<PythonArray>();
        foreach (var (shape, offset) in reply.Arrays ?? [])
        {
            var count =
                shape is { Length: 1 or 2 } && shape.All(n => n >= 0)
                    ? shape.Aggregate(1L, (product, n) => product * n)
                    : throw new FrameException("an array has an unsupported shape");
            if (count > int.MaxValue / 8)
                throw new FrameException($"an array of {count} numbers");
            if (reply.Shared)
                arrays.Add(new PythonArray(shape, memory.ReadResultArray(offset, (int)count)));
            else if (offset >= 0 && offset <= prefix.PayloadBytes - (8 * count))
                arrays.Add(
                    new PythonArray(
                        shape,
                        MemoryMarshal
                            .Cast<byte, double>(
                                _buffer.AsSpan(FramePrefix.Bytes + prefix.HeaderBytes + (int)offset, (int)count * 8)
                            )
                            .ToArray()
                    )
                );
            else
                throw new FrameException($"an array of {count} numbers at offset {offset} lies outside the frame");
        }
        return arrays;
    }

    static PythonError ToError(Reply reply) =>
        new(
            reply.Code switch
            {
                "invalid_parameters" => PythonErrorCode.InvalidParameters,
                "invalid_input" => PythonErrorCode.InvalidInput,
                "too_few_values" => PythonErrorCode.TooFewValues,
                "timeout" => PythonErrorCode.Timeout,
                "memory_limit" => PythonErrorCode.MemoryLimit,
                "result_too_large" => PythonErrorCode.ResultTooLarge,
                "left_processes" => PythonErrorCode.LeftProcesses,
                "changed" => PythonErrorCode.Changed,
                "algorithm_failed" => PythonErrorCode.AlgorithmFailed,
                _ => throw new FrameException($"an error with the unknown code {reply.Code}"),
            },
            reply.Message ?? ""
        )
        {
            Path = reply.Path,
            Trace = reply.Trace,
            Line = reply.Line,
        };

    /// <summary>Builds the error for a closed socket. Waits for the exit status, which arrives separately.</summary>
    async Task<PythonOutcome> DescribeCrashAsync()
    {
        try
        {
            var exit = await process.Exit.WaitAsync(ExitStatusTimeout, clock);
            var cause =
                exit.Signal is { } signal ? $"signal {signal}"
                : exit.Code is { } code ? $"exit code {code}"
                : "its parent process (the zygote) exited too";
            return new PythonOutcome(
                null,
                new PythonError(PythonErrorCode.Crashed, $"the worker exited during the call: {cause}")
                {
                    Signal = exit.Signal,
                    ExitCode = exit.Code,
                    Output = exit.Output,
                }
            )
            {
                Worker = ProcessId,
            };
        }
        catch (TimeoutException)
        {
            return Failed(PythonErrorCode.Crashed, "the worker closed its socket during the call");
        }
    }

    /// <summary>Whether the worker started its latest call. If it didn't, another worker can run the call.</summary>
    public bool HasStartedLastCall => memory.LastStartedCall == _callCount;

    PythonOutcome Failed(PythonErrorCode code, string message) =>
        PythonOutcome.Failed(code, message) with
        {
            Worker = ProcessId,
        };

    public void Dispose()
    {
        process.Dispose();
        socket.Dispose();
        memory.Dispose();
    }
}
