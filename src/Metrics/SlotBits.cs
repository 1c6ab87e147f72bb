using System.Buffers.Binary;

namespace Pipeline.Metrics;

/// <summary>
/// The occupied 10-second slots of a 15-minute bucket, as PostgreSQL's <c>bit(270)</c>. The bits start 30 minutes
/// before the bucket, so that all slots of most events fit into the row of the bucket in which the event ends.
/// </summary>
struct SlotBits
{
    public const int SlotsPerBucket = 90,
        SlotsBefore = 180,
        Count = SlotsBefore + SlotsPerBucket,
        Bytes = (Count + 7) / 8;

    const int Words64 = 5;

    Words _words;

    /// <summary>The slot of a Unix time in microseconds.</summary>
    public static long SlotOf(long unixUs) => Math.DivRem(unixUs, 10_000_000, out var rest) - (rest < 0 ? 1 : 0);

    /// <param name="first">Counted from the first bit. Both ends are included.</param>
    public void Set(int first, int last)
    {
        for (var i = first; i <= last; i = (i | 63) + 1)
            _words[i >> 6] |= (ulong.MaxValue >> (i & 63)) & (ulong.MaxValue << (63 - (Math.Min(last, i | 63) & 63)));
    }

    /// <summary>Writes the first slot to the highest bit of the first byte.</summary>
    public readonly void Write(Span<byte> bytes)
    {
        Span<byte> padded = stackalloc byte[Words64 * 8];
        for (var i = 0; i < Words64; i++)
            BinaryPrimitives.WriteUInt64BigEndian(padded[(i * 8)..], _words[i]);
        padded[..Bytes].CopyTo(bytes);
    }

    [System.Runtime.CompilerServices.InlineArray(Words64)]
    struct Words
    {
        ulong _first;
    }
}
