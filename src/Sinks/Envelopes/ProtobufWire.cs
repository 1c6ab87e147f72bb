namespace Pipeline.Sinks.Envelopes;

/// <summary>Detects Protobuf for error messages. It checks the structure, as there are no magic bytes.</summary>
static class ProtobufWire
{
    const int MaxVarintBytes = 10;

    /// <summary>
    /// Checks whether the bytes are complete fields in field number order, as serializers write them. The first field
    /// number must be below 16, which rules out most other binary data.
    /// </summary>
    public static bool IsMessage(ReadOnlySpan<byte> bytes)
    {
        if (bytes is not [< 0x80, ..])
            return false;
        for (var previous = 1UL; !bytes.IsEmpty; )
        {
            if (ReadVarint(ref bytes) is not { } tag || tag >> 3 < previous)
                return false;
            previous = tag >> 3;
            ulong? length = (tag & 7) switch
            {
                0 => ReadVarint(ref bytes) is null ? null : 0UL,
                1 => sizeof(long),
                2 => ReadVarint(ref bytes),
                5 => sizeof(int),
                _ => null,
            };
            if (length is not { } skipped || skipped > (ulong)bytes.Length)
                return false;
            bytes = bytes[(int)skipped..];
        }
        return true;
    }

    /// <summary>
    /// Checks for a message after a prefix that identifies its type. Confluent's prefix is a zigzag-encoded count and
    /// that many indexes. Apicurio's is a length and another message, which parses as additional fields.
    /// </summary>
    public static bool IsPrefixedMessage(ReadOnlySpan<byte> bytes) =>
        bytes is [var first, .. var rest]
        && (IsMessage(rest) || (first / 2 < rest.Length && IsMessage(rest[(first / 2)..])));

    static ulong? ReadVarint(ref ReadOnlySpan<byte> bytes)
    {
        var value = 0UL;
        for (var i = 0; i < Math.Min(bytes.Length, MaxVarintBytes); i++)
        {
            value |= (ulong)(bytes[i] & 0x7F) << (7 * i);
            if (bytes[i] >= 0x80)
                continue;
            bytes = bytes[(i + 1)..];
            return value;
        }
        return null;
    }
}
