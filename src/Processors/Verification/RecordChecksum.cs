using System.Buffers.Binary;
using System.Numerics;
using Confluent.Kafka;
using Pipeline.Processors.Consuming.Batches;

namespace Pipeline.Processors.Verification;

/// <summary>
/// Computes the CRC-32C of a record's timestamp, key, value and header values. Checksums are stored, so the algorithm
/// must never change.
/// </summary>
static class RecordChecksum
{
    public static int Compute(Message<byte[], byte[]> message)
    {
        var crc = BitOperations.Crc32C(uint.MaxValue, (ulong)message.Timestamp.UnixTimestampMs);
        crc = Add(Add(crc, message.Key), message.Value);
        for (var i = 0; i < message.Headers?.Count; i++)
            crc = Add(crc, message.Headers[i].GetValueBytes());
        return (int)~crc;
    }

    public static ChecksumRange Compute(RecordBatch batch)
    {
        var (offsets, checksums) = (new long[batch.Records.Count], new int[batch.Records.Count]);
        for (var i = 0; i < offsets.Length; i++)
            (offsets[i], checksums[i]) = batch.Records is QueuedRecord.Reader queued
                ? (queued.GetInPlace(i).Offset, queued.GetInPlace(i).Checksum)
                : (batch.Records[i].Offset.Value, Compute(batch.Records[i].Message));
        return new ChecksumRange(batch.From, batch.Next, offsets, checksums);
    }

    static uint Add(uint crc, ReadOnlySpan<byte> bytes)
    {
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        foreach (var value in bytes)
            crc = BitOperations.Crc32C(crc, value);
        return crc;
    }
}
