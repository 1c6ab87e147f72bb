using System.Buffers;
using System.Runtime.InteropServices;
using Confluent.Kafka;

namespace Pipeline.Processors.Consuming.Batches;

/// <summary>A pooled buffer of length-prefixed byte strings. A length of -1 means null.</summary>
sealed class RecordChunk(string topic, Partition partition)
{
    public const int Size = 32 * 1024;

    /// <summary>A pool of up to 16 MiB. With few cores, the shared pool is too small for one batch.</summary>
    static readonly ArrayPool<byte> Pool = ArrayPool<byte>.Create(Size, maxArraysPerBucket: 512);

    byte[]? _bytes = Pool.Rent(Size);

    public string Topic => topic;

    public Partition Partition => partition;

    byte[] Bytes => _bytes ?? throw new ObjectDisposedException(nameof(QueuedRecord));

    public int Length { get; private set; }

    public void Release()
    {
        // Clear the array, so that a use after release fails tests even if the array isn't reused.
        Pool.Return(Bytes, clearArray: true);
        _bytes = null;
    }

    public ArraySegment<byte> ReadBytes(ref int position)
    {
        var length = MemoryMarshal.Read<int>(Bytes.AsSpan(position));
        position += sizeof(int);
        if (length < 0)
            return default;
        position += length;
        return new ArraySegment<byte>(Bytes, position - length, length);
    }

    void Write(int number)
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
