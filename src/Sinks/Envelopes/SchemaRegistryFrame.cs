namespace Pipeline.Sinks.Envelopes;

/// <summary>
/// The prefix that a schema registry's serializer writes: a magic byte and the schema's id. JSON can be read without
/// its schema, so the id is skipped.
/// </summary>
static class SchemaRegistryFrame
{
    const int WithInt32 = 5,
        WithInt64 = 9,
        WithGuid = 17,
        Glue = 18;

    public static bool HasMagicByte(ReadOnlySpan<byte> value) => value is [0 or 1 or 3, ..];

    /// <summary>In AWS Glue's frame, the second byte is 5 for zlib and 0 for no compression.</summary>
    public static bool IsCompressedGlue(ReadOnlySpan<byte> value) => value is [3, 5, ..] && value.Length > Glue;

    /// <returns>The frame's length in bytes, or null if the value has none.</returns>
    public static int? LengthOf(ReadOnlySpan<byte> value) =>
        value switch
        {
            // Apicurio 2. Ids start at 1, so four zero bytes are the upper half of an eight-byte id.
            [0, 0, 0, 0, 0, not (byte)'{', _, _, _, ..] => WithInt64,
            // Big-endian UTF-16 text also starts with a zero byte.
            [0, not 0, 0, not 0, 0, _, 0, ..] => null,
            // Confluent, and Apicurio 3.
            [0, _, _, _, _, ..] => WithInt32,
            // Confluent's version 1.
            [1, ..] when value.Length >= WithGuid => WithGuid,
            [3, 0, ..] when value.Length >= Glue => Glue,
            _ => null,
        };
}
