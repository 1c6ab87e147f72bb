using System.Collections;
using System.Runtime.InteropServices;
using Confluent.Kafka;
using Pipeline.Processors.Verification;
using Pipeline.Sinks;

namespace Pipeline.Processors.Consuming.Batches;

/// <summary>
/// A record in a partition's queue. The Kafka client allocates ten objects per record, and the garbage collector would
/// have to move them while they are queued. Small records are therefore copied into pooled chunks and read in place.
/// </summary>
/// <remarks>The returned array segments are valid only until the record's batch has been processed.</remarks>
readonly struct QueuedRecord
{
    readonly RecordChunk? _chunk;
    readonly int _start;

    /// <summary>Wraps a record without copying it.</summary>
    public QueuedRecord(ConsumeResult<byte[], byte[]> record)
        : this(record, null, checksum: 0) { }

    QueuedRecord(ConsumeResult<byte[], byte[]> record, RecordChunk? chunk, int checksum)
    {
        (Original, _chunk, _start) = (chunk is null ? record : null, chunk, chunk?.Length ?? 0);
        (Offset, Timestamp, ValueBytes) = (record.Offset, record.Message.Timestamp, record.Message.Value?.Length ?? 0);
        (HeaderCount, Checksum) = (record.Message.Headers?.Count ?? 0, checksum);
    }

    /// <summary>Null if the record was copied into a chunk.</summary>
    public ConsumeResult<byte[], byte[]>? Original { get; }

    public Partition Partition => _chunk?.Partition ?? Original!.Partition;

    public long Offset { get; }

    public Timestamp Timestamp { get; }

    public int ValueBytes { get; }

    public int HeaderCount { get; }

    /// <summary>Set only by the <see cref="Writer"/>.</summary>
    public int Checksum { get; }

    public ArraySegment<byte> Value => _chunk is null ? Original!.Message.Value.AsSegment() : BytesAt(_start);

    public ArraySegment<byte> Key => _chunk is null ? Original!.Message.Key.AsSegment() : BytesAt(KeyStart);

    int KeyStart => _start + sizeof(int) + ValueBytes;

    int HeadersStart => KeyStart + sizeof(int) + Key.Count;

    /// <returns>The value of the last header with this name, or null if there is no such header.</returns>
    public ArraySegment<byte>? FindHeader(string name)
    {
        ArraySegment<byte>? found = null;
        if (_chunk is null)
        {
            if (HeaderCount > 0 && Original!.Message.Headers.TryGetLastBytes(name, out var bytes))
                found = bytes.AsSegment();
            return found;
        }
        for (int i = 0, position = HeadersStart; i < HeaderCount; i++)
        {
            var isMatch = DecodeName(_chunk.ReadBytes(ref position)).SequenceEqual(name);
            var value = _chunk.ReadBytes(ref position);
            if (isMatch)
                found = value;
        }
        return found;
    }

    /// <summary>Rebuilds the client's objects, which stay valid after the record is released.</summary>
    /// <exception cref="ObjectDisposedException">The record's chunk was released.</exception>
    public ConsumeResult<byte[], byte[]> ToConsumeResult()
    {
        if (_chunk is null)
            return Original!;
        var message = new Message<byte[], byte[]>
        {
            Key = Key.AsArray()!,
            Value = Value.AsArray()!,
            Headers = [],
            Timestamp = Timestamp,
        };
        for (int i = 0, position = HeadersStart; i < HeaderCount; i++)
        {
            var name = DecodeName(_chunk.ReadBytes(ref position));
            message.Headers.Add(
                name is Topics.IngestHeaderName ? Topics.IngestHeaderName : new string(name),
                _chunk.ReadBytes(ref position).AsArray()
            );
        }
        return new ConsumeResult<byte[], byte[]>
        {
            Topic = _chunk.Topic,
            Partition = _chunk.Partition,
            Offset = Offset,
            Message = message,
        };
    }

    ArraySegment<byte> BytesAt(int position) => _chunk!.ReadBytes(ref position);

    static ReadOnlySpan<char> DecodeName(ReadOnlySpan<byte> bytes) => MemoryMarshal.Cast<byte, char>(bytes);

    /// <summary>Copies the records of one partition into chunks.</summary>
    public sealed class Writer
    {
        const int MaxCopiedBytes = RecordChunk.Size / 8;

        /// <summary>The full chunks, oldest first, each with its exclusive end offset.</summary>
        readonly Queue<(RecordChunk Chunk, long End)> _fullChunks = new();
        RecordChunk? _chunk;

        /// <summary>Returns a full chunk to the pool if all its records are before this offset.</summary>
        public void Release(long offset)
        {
            while (_fullChunks.TryPeek(out var oldest) && oldest.End <= offset)
                _fullChunks.Dequeue().Chunk.Release();
        }

        public QueuedRecord Add(ConsumeResult<byte[], byte[]> record)
        {
            var (message, headers) = (record.Message, record.Message.Headers ?? []);
            var size = (2L * sizeof(int)) + (message.Key?.Length ?? 0) + (message.Value?.Length ?? 0);
            for (var i = 0; i < headers.Count; i++)
                size +=
                    (2 * sizeof(int))
                    + (headers[i].Key.Length * sizeof(char))
                    + (headers[i].GetValueBytes()?.Length ?? 0);
            var checksum = RecordChecksum.Compute(message);
            if (size > MaxCopiedBytes)
                return new QueuedRecord(record, null, checksum);
            if (_chunk is null || _chunk.Length + size > RecordChunk.Size)
            {
                if (_chunk is not null)
                    _fullChunks.Enqueue((_chunk, record.Offset));
                _chunk = new RecordChunk(record.Topic, record.Partition);
            }
            var queued = new QueuedRecord(record, _chunk, checksum);
            _chunk.Write(message.Value);
            _chunk.Write(message.Key);
            for (var i = 0; i < headers.Count; i++)
            {
                _chunk.Write(MemoryMarshal.AsBytes(headers[i].Key.AsSpan()));
                _chunk.Write(headers[i].GetValueBytes());
            }
            return queued;
        }
    }

    /// <summary>Rebuilds a record each time it is read, so that its objects are short-lived.</summary>
    public sealed class Reader(List<QueuedRecord> records) : IReadOnlyList<ConsumeResult<byte[], byte[]>>
    {
        public int Count => records.Count;

        public ConsumeResult<byte[], byte[]> this[int index] => records[index].ToConsumeResult();

        public QueuedRecord GetInPlace(int index) => records[index];

        public IEnumerator<ConsumeResult<byte[], byte[]>> GetEnumerator() =>
            records.Select(record => record.ToConsumeResult()).GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
