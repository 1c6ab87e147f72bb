using System.Buffers.Binary;
using System.Net.Sockets;

namespace Pipeline.Processors.Servers;

/// <param name="Error">Kafka's error code, or 0 for no error.</param>
/// <param name="TotalBytes">The size of the directory's file system, or null if the broker doesn't know it.</param>
sealed record LogDirectory(string Path, short Error, long? TotalBytes, long? UsableBytes);

/// <summary>
/// Sends version 4 of Kafka's DescribeLogDirs request (Kafka 3.3 and later, KIP-827). The request lists no partitions,
/// because only the disk usage is needed. Integers are big-endian, and a length N is encoded as the varint N + 1.
/// </summary>
static class LogDirectories
{
    const short DescribeLogDirs = 35,
        Version = 4;

    const int MaxResponseBytes = 1 << 20;

    /// <summary>The size of a partition entry: index, size, offset lag and <c>is_future_key</c>.</summary>
    const int PartitionBytes = 4 + 8 + 8 + 1;

    static readonly byte[] ClientId = Encoding.ASCII.GetBytes("pipeline-processors");

    /// <exception cref="IOException">The broker rejects the request or doesn't support it.</exception>
    public static async Task<IReadOnlyList<LogDirectory>> ReadAsync(
        string host,
        int port,
        CancellationToken cancellationToken
    )
    {
        using var client = new TcpClient();
        await client.ConnectAsync(host, port, cancellationToken);
        var stream = client.GetStream();
        await stream.WriteAsync(BuildRequest(), cancellationToken);
        var lengthPrefix = new byte[4];
        try
        {
            await stream.ReadExactlyAsync(lengthPrefix, cancellationToken);
        }
        catch (EndOfStreamException)
        {
            throw new IOException("the broker does not report disk usage, which needs Kafka 3.3 or later");
        }
        var length = BinaryPrimitives.ReadInt32BigEndian(lengthPrefix);
        if (length is <= 0 or > MaxResponseBytes)
            throw new IOException($"the broker's response has an invalid length of {length} bytes");
        var response = new byte[length];
        await stream.ReadExactlyAsync(response, cancellationToken);
        return ParseResponse(new ResponseReader(response));
    }

    static byte[] BuildRequest()
    {
        // The fields are size, API key, version, correlation id, client id, header tags, an empty topic list and tags.
        var request = new byte[4 + 2 + 2 + 4 + 2 + ClientId.Length + 1 + 1 + 1];
        BinaryPrimitives.WriteInt32BigEndian(request, request.Length - 4);
        BinaryPrimitives.WriteInt16BigEndian(request.AsSpan(4), DescribeLogDirs);
        BinaryPrimitives.WriteInt16BigEndian(request.AsSpan(6), Version);
        BinaryPrimitives.WriteInt16BigEndian(request.AsSpan(12), (short)ClientId.Length);
        ClientId.CopyTo(request, 14);
        request[^2] = 1;
        return request;
    }

    static List<LogDirectory> ParseResponse(ResponseReader response)
    {
        // Skip the correlation id, the header's tagged fields and the throttle time.
        response.Skip(4);
        response.SkipTags();
        response.Skip(4);
        if (response.ReadInt16() is not 0 and var errorCode)
            throw new IOException(
                $"the broker rejected the request for disk usage with error {errorCode}. The user needs the Describe permission on the cluster"
            );
        var directories = new List<LogDirectory>();
        for (var remaining = response.ReadLength(); remaining > 0; remaining--)
        {
            var (error, path) = (response.ReadInt16(), response.ReadString());
            for (var topics = response.ReadLength(); topics > 0; topics--)
                SkipTopic(response);
            directories.Add(
                new LogDirectory(
                    path,
                    error,
                    NullIfNegative(response.ReadInt64()),
                    NullIfNegative(response.ReadInt64())
                )
            );
            response.SkipTags();
        }
        return directories;
    }

    static void SkipTopic(ResponseReader response)
    {
        _ = response.ReadString();
        for (var partitions = response.ReadLength(); partitions > 0; partitions--)
        {
            response.Skip(PartitionBytes);
            response.SkipTags();
        }
        response.SkipTags();
    }

    static long? NullIfNegative(long bytes) => bytes < 0 ? null : bytes;

    sealed class ResponseReader(byte[] bytes)
    {
        int _position;

        ReadOnlySpan<byte> Take(int count)
        {
            if (count < 0 || count > bytes.Length - _position)
                throw new IOException("the broker's response is truncated");
            _position += count;
            return bytes.AsSpan(_position - count, count);
        }

        public void Skip(int count) => Take(count);

        public short ReadInt16() => BinaryPrimitives.ReadInt16BigEndian(Take(2));

        public long ReadInt64() => BinaryPrimitives.ReadInt64BigEndian(Take(8));

        public int ReadLength() => ReadVarint() - 1;

        public string ReadString() => Encoding.UTF8.GetString(Take(ReadLength()));

        /// <summary>Skips the tagged fields. Each has a tag, a length and a value.</summary>
        public void SkipTags()
        {
            for (var remaining = ReadVarint(); remaining > 0; remaining--)
            {
                ReadVarint();
                Skip(ReadVarint());
            }
        }

        int ReadVarint()
        {
            var value = 0;
            for (var shift = 0; shift < 32; shift += 7)
            {
                var next = Take(1)[0];
                value |= (next & 0x7F) << shift;
                if (next < 0x80)
                    return value;
            }
            throw new IOException("the broker's response contains an invalid number");
        }
    }
}
