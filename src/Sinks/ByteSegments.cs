namespace Pipeline.Sinks;

/// <summary>Converts between nullable byte arrays and segments. The default segment represents null.</summary>
static class ByteSegments
{
    /// <summary>Returns the underlying array if the segment covers all of it, and otherwise a copy.</summary>
    public static byte[]? AsArray(this ArraySegment<byte> bytes) =>
        bytes.Array?.Length > bytes.Count ? bytes.AsSpan().ToArray() : bytes.Array;

    public static ArraySegment<byte> AsSegment(this byte[]? bytes) =>
        bytes is null ? default : new ArraySegment<byte>(bytes);
}
