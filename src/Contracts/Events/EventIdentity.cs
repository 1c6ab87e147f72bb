using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Pipeline.Contracts.Events;

/// <summary>
/// Ids of events that name none (the processors' <c>EventRecord.IdOf</c> decides which one an event gets), and digests.
/// A derived id is a UUID of version 8 (RFC 9562) over SHA-256, the same wherever and whenever it is computed, so that
/// a resent batch and a replayed offset are recognised.
/// </summary>
public static class EventIdentity
{
    public const int DigestBytes = 16;

    /// <summary>Setting up OpenSSL's state for each call takes longer than hashing an event.</summary>
    [ThreadStatic]
    static IncrementalHash? _sha256;

    static IncrementalHash Sha256 => _sha256 ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    /// <summary>The first 16 bytes of SHA-256 over the event's own bytes.</summary>
    public static void Digest(ReadOnlySpan<byte> value, Span<byte> digest)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        var sha = Sha256;
        sha.AppendData(value);
        sha.GetHashAndReset(hash);
        hash[..DigestBytes].CopyTo(digest);
    }

    /// <summary>
    /// The id of an event by its place in a batch: the same for the same batch id, position and bytes.
    /// </summary>
    public static Guid FromBatch(string batchId, int position, ReadOnlySpan<byte> value) =>
        Derive(1, batchId, position, value);

    /// <summary>The id of a record that belongs to no batch, by its place in the log.</summary>
    public static Guid FromLog(string topicId, int partition, long offset)
    {
        Span<byte> at = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(at, offset);
        return Derive(2, topicId, partition, at);
    }

    /// <summary>The id of an event in a CloudEvent, which is identified by its attributes source and id.</summary>
    public static Guid FromCloudEvent(string source, string id) => Derive(4, source, 0, Encoding.UTF8.GetBytes(id));

    /// <summary>
    /// The id of an event of another tool: the same whichever way the event comes. It begins with "src", so that it says
    /// of itself that the tool's own id is all that counts: a known one is a duplicate whatever else of the event
    /// differs, and it is remembered as long as the store lasts.
    /// </summary>
    /// <param name="ownId">What the tool knows the event by.</param>
    public static Guid OfSource(string source, string ownId)
    {
        Span<byte> id = stackalloc byte[16];
        Derive(3, source, 0, Encoding.UTF8.GetBytes(ownId)).TryWriteBytes(id, bigEndian: true, out _);
        SourceMark.CopyTo(id);
        return new Guid(id, bigEndian: true);
    }

    public static bool IsOfSource(Guid eventId)
    {
        Span<byte> id = stackalloc byte[16];
        eventId.TryWriteBytes(id, bigEndian: true, out _);
        return id.StartsWith(SourceMark) && id[6] >> 4 == 8;
    }

    static ReadOnlySpan<byte> SourceMark => "src"u8;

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
