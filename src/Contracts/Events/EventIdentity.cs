using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Pipeline.Contracts.Events;

/// <summary>
/// Computes event digests, and derives ids for events that have none. A derived id is a version 8 UUID (RFC 9562) based
/// on SHA-256. It is deterministic, so resent batches and replayed offsets are recognized as duplicates. In the
/// processors, <c>EventRecordReader</c> chooses which derivation applies to an event.
/// </summary>
public static class EventIdentity
{
    internal const int DigestBytes = 16;

    /// <summary>Reused because initializing OpenSSL's state takes longer than hashing an event.</summary>
    [ThreadStatic]
    static IncrementalHash? _sha256;

    static IncrementalHash Sha256 => _sha256 ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    /// <summary>Writes the first 16 bytes of the event's SHA-256 hash.</summary>
    internal static void Digest(ReadOnlySpan<byte> value, Span<byte> digest)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        var sha = Sha256;
        sha.AppendData(value);
        sha.GetHashAndReset(hash);
        hash[..DigestBytes].CopyTo(digest);
    }

    /// <summary>Derives an id from the batch id, the event's position in the batch and the event's bytes.</summary>
    internal static Guid FromBatch(string batchId, int position, ReadOnlySpan<byte> value) =>
        Derive(1, batchId, position, value);

    /// <summary>Derives an id from the Kafka topic id, partition and offset, for a record without a batch id.</summary>
    internal static Guid FromLog(string topicId, int partition, long offset)
    {
        Span<byte> offsetBytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(offsetBytes, offset);
        return Derive(2, topicId, partition, offsetBytes);
    }

    /// <summary>Derives an id from a mapped record's position, and the event's index in the transform's list.</summary>
    internal static Guid FromMappedRecord(string topicId, int partition, long offset, int index)
    {
        Span<byte> position = stackalloc byte[sizeof(long) + sizeof(int)];
        BinaryPrimitives.WriteInt64BigEndian(position, offset);
        BinaryPrimitives.WriteInt32BigEndian(position[sizeof(long)..], index);
        return Derive(5, topicId, partition, position);
    }

    /// <summary>Derives an id from the text that a mapped topic's transform has returned as <c>event_id</c>.</summary>
    internal static Guid FromMappedText(string topic, ReadOnlySpan<byte> text) => Derive(6, topic, 0, text);

    /// <summary>Derives an id from a CloudEvent's <c>source</c> and <c>id</c> attributes.</summary>
    public static Guid FromCloudEvent(string source, string id) => Derive(4, source, 0, Encoding.UTF8.GetBytes(id));

    /// <summary>
    /// Derives the id of an event imported from another tool, regardless of the import method. The id starts with the
    /// bytes "src", which marks it as imported. Such ids never expire from the ledger, and a second event with the same
    /// id is a duplicate even if its content differs.
    /// </summary>
    /// <param name="ownId">The event's id in the other tool.</param>
    internal static Guid OfSource(string source, string ownId)
    {
        Span<byte> id = stackalloc byte[16];
        Derive(3, source, 0, Encoding.UTF8.GetBytes(ownId)).TryWriteBytes(id, bigEndian: true, out _);
        ImportedIdPrefix.CopyTo(id);
        return new Guid(id, bigEndian: true);
    }

    /// <summary>Returns whether the id belongs to an imported event (see <see cref="OfSource"/>).</summary>
    internal static bool IsOfSource(Guid eventId)
    {
        Span<byte> id = stackalloc byte[16];
        eventId.TryWriteBytes(id, bigEndian: true, out _);
        return id.StartsWith(ImportedIdPrefix) && id[6] >> 4 == 8;
    }

    static ReadOnlySpan<byte> ImportedIdPrefix => "src"u8;

    static Guid Derive(byte kind, string name, int number, ReadOnlySpan<byte> value)
    {
        var nameBytes = Encoding.UTF8.GetBytes(name);
        Span<byte> prefix = stackalloc byte[9];
        prefix[0] = kind;
        BinaryPrimitives.WriteInt32BigEndian(prefix[1..], nameBytes.Length);
        BinaryPrimitives.WriteInt32BigEndian(prefix[5..], number);
        var sha = Sha256;
        sha.AppendData(prefix);
        sha.AppendData(nameBytes);
        sha.AppendData(value);
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        sha.GetHashAndReset(hash);
        hash[6] = (byte)((hash[6] & 0x0F) | 0x80);
        hash[8] = (byte)((hash[8] & 0x3F) | 0x80);
        return new Guid(hash[..16], bigEndian: true);
    }
}
