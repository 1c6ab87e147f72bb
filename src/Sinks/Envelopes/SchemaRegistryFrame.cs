namespace Pipeline.Sinks.Envelopes;

/// <summary>
/// The prefix that a schema registry's serializer writes: a magic byte and the schema's id. JSON can be read without
/// its schema, so the id is skipped.
/// </summary>
static class SchemaRegistryFrame
{
    const int Int32FrameBytes = 5,
        Int64FrameBytes = 9,
        GuidFrameBytes = 17,
        GlueFrameBytes = 18;

    public static bool HasMagicByte(ReadOnlySpan<byte> value) => value is [0 or 1 or 3, ..];

    /// <summary>In AWS Glue's frame, the second byte is 5 for zlib and 0 for no compression.</summary>
    public static bool IsCompressedGlue(ReadOnlySpan<byte> value) =>
        value is [3, 5, ..] && value.Length > GlueFrameBytes;

    /// <returns>The frame's length in bytes, or null if the value has none.</returns>
    public static int? GetLength(ReadOnlySpan<byte> value) =>
        value switch
        {
            // Apicurio 2. Ids start at 1, so four zero bytes are the upper half of an eight-byte id.
            [0, 0, 0, 0, 0, not (byte)'{', _, _, _, ..] => Int64FrameBytes,
            // Big-endian UTF-16 text also starts with a zero byte.
            [0, not 0, 0, not 0, 0, _, 0, ..] => null,
            // Confluent, and Apicurio 3.
            [0, _, _, _, _, ..] => Int32FrameBytes,
            // Confluent's version 1.
            [1, ..] when value.Length >= GuidFrameBytes => GuidFrameBytes,
            [3, 0, ..] when value.Length >= GlueFrameBytes => GlueFrameBytes,
            _ => null,
        };
}
