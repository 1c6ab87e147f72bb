namespace Pipeline.Sinks;

/// <summary>For segments that replace a nullable array. The default segment, which has no array, stands for null.</summary>
static class ByteSegments
{
    /// <summary>The segment's array if the segment covers all of it, and otherwise a copy of the segment.</summary>
    public static byte[]? AsArray(this ArraySegment<byte> bytes) =>
        bytes.Array?.Length > bytes.Count ? bytes.AsSpan().ToArray() : bytes.Array;

    public static ArraySegment<byte> AsSegment(this byte[]? bytes) =>
        bytes is null ? default : new ArraySegment<byte>(bytes);
}
