using System.Buffers.Binary;

namespace Pipeline.Ingest.Backlog;

/// <summary>
/// Maps a key to its partition with murmur2, like Kafka's Java client and librdkafka's <c>murmur2_random</c>.
/// </summary>
static class KeyPartitioner
{
    const uint Seed = 0x9747b28c,
        Factor = 0x5bd1e995;

    public static int GetPartition(ReadOnlySpan<byte> key, int partitions) =>
        (int)(Hash(key) & 0x7fffffff) % partitions;

    static uint Hash(ReadOnlySpan<byte> key)
    {
        var hash = Seed ^ (uint)key.Length;
        for (; key.Length >= 4; key = key[4..])
        {
            var block = BinaryPrimitives.ReadUInt32LittleEndian(key) * Factor;
            hash = (hash * Factor) ^ ((block ^ (block >> 24)) * Factor);
        }
        if (key.Length > 0)
        {
            for (var i = key.Length - 1; i >= 0; i--)
                hash ^= (uint)key[i] << (8 * i);
            hash *= Factor;
        }
        hash = (hash ^ (hash >> 13)) * Factor;
        return hash ^ (hash >> 15);
    }
}
