using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Pipeline.Hosting.Http;

namespace Pipeline.Analysis.Grpc;

/// <summary>
/// Enforces the size limit, memory budget and timeout while the single message of a gRPC call is read. The body
/// consists of a one-byte compression flag, a four-byte big-endian length and the message.
/// </summary>
/// <param name="data">Null if the message isn't an <c>AnalyzeRequest</c>.</param>
sealed class IncomingMessage(
    PipeReader body,
    int bytesMax,
    InFlightBytes budget,
    TimeSpan timeout,
    DataFieldReader? data
) : PipeReader, IRequestBodyPipeFeature, IDisposable
{
    public const int PrefixBytes = 5;

    /// <summary>Smaller messages need no reservation, because they use no more memory than their connection.</summary>
    const int ReservationThresholdBytes = 64 * 1024;

    readonly CancellationTokenSource _deadline = new(timeout);
    long _wireBytes,
        _reservedBytes;
    bool _hasLength;

    public PipeReader Reader => this;

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            var read = await body.ReadAsync(_deadline.Token);
            if (_hasLength || read.Buffer.Length < PrefixBytes)
                return read;
            ReadLength(read.Buffer);
            var isUncompressed = read.Buffer.FirstSpan is [0, ..];
            if (data is null || !isUncompressed || _wireBytes <= ReservationThresholdBytes)
                return read;
            body.AdvanceTo(read.Buffer.Start, read.Buffer.GetPosition(PrefixBytes));
            body = await data.ExtractAsync(body, (int)_wireBytes, _deadline.Token);
            return await body.ReadAsync(_deadline.Token);
        }
        catch (OperationCanceledException) when (_deadline.IsCancellationRequested)
        {
            throw new RpcException(
                new Status(StatusCode.DeadlineExceeded, $"The message did not arrive within {timeout.TotalSeconds} s.")
            );
        }
    }

    /// <summary>Reads the length prefix, and rejects an oversized message before the rest is buffered.</summary>
    void ReadLength(in ReadOnlySequence<byte> buffer)
    {
        Span<byte> prefix = stackalloc byte[PrefixBytes];
        buffer.Slice(0, PrefixBytes).CopyTo(prefix);
        var length = BinaryPrimitives.ReadUInt32BigEndian(prefix[1..]);
        try
        {
            Reserve(length, length);
            (_wireBytes, _hasLength) = (length, true);
        }
        finally
        {
            if (!_hasLength)
                body.AdvanceTo(buffer.Start);
        }
    }

    /// <summary>Reserves memory for the total number of bytes that have been decompressed so far.</summary>
    public void ReserveDecompressed(long bytes) => Reserve(bytes, _wireBytes + bytes);

    /// <param name="messageBytes">The size of the message, either as sent or after decompression.</param>
    /// <param name="memoryBytes">The total memory that the message uses.</param>
    void Reserve(long messageBytes, long memoryBytes)
    {
        if (messageBytes > bytesMax)
            throw new RpcException(
                new Status(StatusCode.ResourceExhausted, $"The message is larger than the limit of {bytesMax} bytes.")
            );
        if (memoryBytes <= Math.Max(_reservedBytes, ReservationThresholdBytes))
            return;
        if (!budget.TryReserve(memoryBytes - _reservedBytes))
            throw RetryableStatus.CreateException(
                StatusCode.ResourceExhausted,
                $"The engine is already processing its limit of {budget.Max} bytes. Retry later."
            );
        _reservedBytes = memoryBytes;
    }

    public override bool TryRead(out ReadResult result) => body.TryRead(out result);

    public override void AdvanceTo(SequencePosition consumed) => body.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
        body.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => body.CancelPendingRead();

    public override void Complete(Exception? exception = null) => body.Complete(exception);

    public void Dispose()
    {
        budget.Release(_reservedBytes);
        _deadline.Dispose();
    }
}
