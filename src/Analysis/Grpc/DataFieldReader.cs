using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Grpc.Core;
using Pipeline.Processors.Analysis.Grpc.Messages;
using static Google.Protobuf.WireFormat;
using static Pipeline.Analysis.Grpc.IncomingMessage;

namespace Pipeline.Analysis.Grpc;

/// <summary>
/// Moves the field <c>data</c> of a large <see cref="AnalyzeRequest"/> into a pooled array while the message arrives.
/// The generated parser would allocate a large array for each call, which causes full garbage collections.
/// </summary>
sealed class DataFieldReader
{
    /// <summary>Serializers write fields in order, so only the id and the algorithm's name precede the data.</summary>
    const int SearchBytes = 1024;

    ArraySegment<double> _values;

    /// <summary>The values that were removed from the message. They precede any that remain in it.</summary>
    public ReadOnlyMemory<double> Values => _values;

    /// <param name="body">The call's body, starting with the prefix of an uncompressed message.</param>
    /// <returns>The body without the field, or the unread body if the field is small or isn't near its start.</returns>
    public async Task<PipeReader> ExtractAsync(PipeReader body, int messageBytes, CancellationToken cancellationToken)
    {
        var buffer = (await body.ReadAtLeastAsync(SearchBytes, cancellationToken)).Buffer;
        var head = buffer.Slice(0, Math.Min(SearchBytes, buffer.Length)).ToArray();
        // HTTP/2 flow control counts examined bytes, so this position must never move back.
        var examined = buffer.GetPosition(head.Length);
        if (FindField(head, PrefixBytes + messageBytes) is not var (tagOffset, valuesOffset, valuesBytes))
        {
            body.AdvanceTo(buffer.Start, examined);
            return body;
        }
        body.AdvanceTo(buffer.GetPosition(valuesOffset), examined);
        await ReadValuesAsync(body, valuesBytes / sizeof(double), cancellationToken);

        var restBytes = messageBytes - (valuesOffset - tagOffset) - valuesBytes;
        BinaryPrimitives.WriteInt32BigEndian(head.AsSpan(1), restBytes);
        // Read past the message's end, so that gRPC can reject a body that is too long.
        var tail = (await body.ReadAtLeastAsync(PrefixBytes + restBytes - tagOffset + 1, cancellationToken)).Buffer;
        var rest = new byte[tagOffset + tail.Length];
        head.AsSpan(0, tagOffset).CopyTo(rest);
        tail.CopyTo(rest.AsSpan(tagOffset));
        body.AdvanceTo(tail.End);
        return PipeReader.Create(new ReadOnlySequence<byte>(rest));
    }

    /// <summary>Lets later calls reuse the array. Otherwise, it is left to the garbage collector.</summary>
    public void ReturnToPool()
    {
        if (_values.Array is { } array)
            ArrayPool<double>.Shared.Return(array);
        _values = default;
    }

    static (int TagOffset, int ValuesOffset, int ValuesBytes)? FindField(byte[] head, int bodyBytes)
    {
        using var input = new CodedInputStream(head, PrefixBytes, head.Length - PrefixBytes);
        try
        {
            while (true)
            {
                var (tagOffset, tag) = ((int)input.Position, input.ReadTag());
                if (
                    GetTagWireType(tag) != WireType.LengthDelimited
                    || GetTagFieldNumber(tag) > AnalyzeRequest.DataFieldNumber
                )
                    return null;
                if (GetTagFieldNumber(tag) == AnalyzeRequest.DataFieldNumber)
                {
                    var (bytes, offset) = (input.ReadLength(), (int)input.Position);
                    return bytes >= SearchBytes && bytes % sizeof(double) == 0 && bytes <= bodyBytes - offset
                        ? (tagOffset, offset, bytes)
                        : null;
                }
                input.SkipLastField();
            }
        }
        catch (InvalidProtocolBufferException)
        {
            // A field is invalid or ends after the head. The generated parser handles both.
            return null;
        }
    }

    async Task ReadValuesAsync(PipeReader body, int count, CancellationToken cancellationToken)
    {
        var values = new ArraySegment<double>(ArrayPool<double>.Shared.Rent(count), 0, count);
        for (var missingBytes = count * sizeof(double); missingBytes > 0; )
        {
            var read = await body.ReadAsync(cancellationToken);
            var chunk = read.Buffer.Slice(0, Math.Min(missingBytes, read.Buffer.Length));
            chunk.CopyTo(MemoryMarshal.AsBytes(values.AsSpan())[^missingBytes..]);
            missingBytes -= (int)chunk.Length;
            body.AdvanceTo(chunk.End);
            if (missingBytes > 0 && (read.IsCompleted || read.IsCanceled))
                throw new RpcException(new Status(StatusCode.Internal, "Incomplete message."));
        }
        _values = values;
    }
}
