using System.Collections;
using System.Runtime.InteropServices;
using Confluent.Kafka;
using Pipeline.Contracts;
using Pipeline.Processors.Verification;

namespace Pipeline.Processors.Consuming;

/// <summary>
/// A record that waits for its batch. The Kafka client makes ten objects of each record, and the garbage collector
/// would move all of them while they wait. So small records are copied into shared chunks, and rebuilt when read.
/// </summary>
readonly struct QueuedRecord
{
    readonly ConsumeResult<byte[], byte[]>? _large;
    readonly Chunk? _chunk;
    readonly int _start;

    QueuedRecord(ConsumeResult<byte[], byte[]> record, Chunk? chunk)
    {
        (_large, _chunk, _start) = (chunk is null ? record : null, chunk, chunk?.Length ?? 0);
        (Offset, Timestamp, ValueBytes) = (record.Offset, record.Message.Timestamp, record.Message.Value?.Length ?? 0);
        Checksum = RecordChecksum.Of(record.Message);
    }

    public long Offset { get; }

    public Timestamp Timestamp { get; }

    public int ValueBytes { get; }

    public int Checksum { get; }

    /// <summary>Each call makes new objects.</summary>
    public ConsumeResult<byte[], byte[]> Read()
    {
        if (_chunk is null)
            return _large!;
        ReadOnlySpan<byte> rest = _chunk.Bytes.AsSpan(_start);
        var message = new Message<byte[], byte[]>
        {
            Key = ReadArray(ref rest)!,
            Value = ReadArray(ref rest)!,
            Headers = [],
            Timestamp = Timestamp,
        };
        for (var headers = ReadInt(ref rest); headers > 0; headers--)
            message.Headers.Add(ReadName(ref rest), ReadArray(ref rest));
        return new ConsumeResult<byte[], byte[]>
        {
            Topic = _chunk.Topic,
            Partition = _chunk.Partition,
            Offset = Offset,
            Message = message,
        };
    }

    static int ReadInt(ref ReadOnlySpan<byte> rest) => MemoryMarshal.Read<int>(Take(ref rest, sizeof(int)));

    static byte[]? ReadArray(ref ReadOnlySpan<byte> rest) =>
        ReadInt(ref rest) is >= 0 and var length ? Take(ref rest, length).ToArray() : null;

    static string ReadName(ref ReadOnlySpan<byte> rest)
    {
        var length = ReadInt(ref rest);
        var name = MemoryMarshal.Cast<byte, char>(Take(ref rest, length));
        return name is Topics.IngestHeaderName ? Topics.IngestHeaderName : new string(name);
    }

    static ReadOnlySpan<byte> Take(ref ReadOnlySpan<byte> rest, int length)
    {
        var taken = rest[..length];
        rest = rest[length..];
        return taken;
    }

    /// <summary>Copies the records of one partition. Chunks are never reused, so a record stays valid.</summary>
    public sealed class Writer
    {
        const int RecordBytesMax = Chunk.Size / 8;

        Chunk? _chunk;

        public QueuedRecord Add(ConsumeResult<byte[], byte[]> record)
        {
            var (message, headers) = (record.Message, record.Message.Headers ?? []);
            var size = (3L * sizeof(int)) + (message.Key?.Length ?? 0) + (message.Value?.Length ?? 0);
            for (var i = 0; i < headers.Count; i++)
                size +=
                    (2 * sizeof(int))
                    + (headers[i].Key.Length * sizeof(char))
                    + (headers[i].GetValueBytes()?.Length ?? 0);
            if (size > RecordBytesMax)
                return new QueuedRecord(record, null);
            if (_chunk is null || _chunk.Length + size > Chunk.Size)
                _chunk = new Chunk(record.Topic, record.Partition);
            var queued = new QueuedRecord(record, _chunk);
            _chunk.Write(message.Key);
            _chunk.Write(message.Value);
            _chunk.Write(headers.Count);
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

        public ConsumeResult<byte[], byte[]> this[int index] => records[index].Read();

        public (long Offset, int Checksum) ChecksumAt(int index) => (records[index].Offset, records[index].Checksum);

        public IEnumerator<ConsumeResult<byte[], byte[]>> GetEnumerator() =>
            records.Select(record => record.Read()).GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }

    /// <summary>Byte strings, each after its length. The length of null is -1.</summary>
    sealed class Chunk(string topic, Partition partition)
    {
        /// <summary>Too small for the large object heap, which only a full collection frees.</summary>
        public const int Size = 32 * 1024;

        public string Topic => topic;

        public Partition Partition => partition;

        public byte[] Bytes { get; } = GC.AllocateUninitializedArray<byte>(Size);

        public int Length { get; private set; }

        public void Write(int number)
        {
            MemoryMarshal.Write(Bytes.AsSpan(Length), number);
            Length += sizeof(int);
        }

        public void Write(byte[]? bytes)
        {
            if (bytes is null)
                Write(-1);
            else
                Write(new ReadOnlySpan<byte>(bytes));
        }

        public void Write(ReadOnlySpan<byte> bytes)
        {
            Write(bytes.Length);
            bytes.CopyTo(Bytes.AsSpan(Length));
            Length += bytes.Length;
        }
    }
}
