using System.Buffers;
using System.Buffers.Binary;
using System.Text.Json.Serialization;
using Pipeline.Numerics;

namespace Pipeline.Analysis.Python;

enum FrameType : ushort
{
    Hello = 1,
    Refused = 2,
    Fork = 3,
    Forked = 4,
    Exited = 5,
    Call = 6,
    Result = 7,
    Failure = 8,
    Discover = 9,
    Transform = 10,
}

/// <summary>
/// The first 16 bytes of a frame (see python/README.md). Its lengths are validated before memory is allocated.
/// </summary>
readonly record struct FramePrefix(FrameType Type, int HeaderBytes, int PayloadBytes)
{
    public const int Bytes = 16,
        HeaderBytesMax = 16 * 1024 * 1024,
        PayloadBytesMax = 64 * 1024;
    public const ushort Version = 1;

    static ReadOnlySpan<byte> Magic => "PLPY"u8;

    public int TotalBytes => Bytes + HeaderBytes + PayloadBytes;

    public static FramePrefix Read(ReadOnlySpan<byte> bytes)
    {
        if (!bytes.StartsWith(Magic))
            throw new FrameException($"a frame starts with the invalid bytes {Convert.ToHexString(bytes[..4])}");
        if (BinaryPrimitives.ReadUInt16LittleEndian(bytes[4..]) is var version && version != Version)
            throw new FrameException($"the worker uses protocol version {version}, but this host uses {Version}");
        var type = (FrameType)BinaryPrimitives.ReadUInt16LittleEndian(bytes[6..]);
        var (header, payload) = (
            BinaryPrimitives.ReadUInt32LittleEndian(bytes[8..]),
            BinaryPrimitives.ReadUInt32LittleEndian(bytes[12..])
        );
        if (!Enum.IsDefined(type) || header > HeaderBytesMax || payload > PayloadBytesMax)
            throw new FrameException(
                $"a frame has an unknown type or is too large: type {(int)type}, header {header} bytes, payload {payload} bytes"
            );
        return new FramePrefix(type, (int)header, (int)payload);
    }

    public void Write(Span<byte> destination)
    {
        Magic.CopyTo(destination);
        BinaryPrimitives.WriteUInt16LittleEndian(destination[4..], Version);
        BinaryPrimitives.WriteUInt16LittleEndian(destination[6..], (ushort)Type);
        BinaryPrimitives.WriteInt32LittleEndian(destination[8..], HeaderBytes);
        BinaryPrimitives.WriteInt32LittleEndian(destination[12..], PayloadBytes);
    }
}

/// <summary>Thrown if a frame violates the worker protocol.</summary>
sealed class FrameException(string message) : Exception(message);

/// <summary>Builds frames one at a time in a reusable buffer.</summary>
sealed class FrameWriter
{
    readonly ArrayBufferWriter<byte> _frame = new(4096);
    readonly Utf8JsonWriter _json;
    FrameType _type;
    int _headerBytes;

    public FrameWriter() => _json = new Utf8JsonWriter(_frame, new JsonWriterOptions { SkipValidation = true });

    /// <summary>Starts a frame. Write the header to the returned writer, then call <see cref="EndHeader"/>.</summary>
    public Utf8JsonWriter Begin(FrameType type)
    {
        _frame.ResetWrittenCount();
        _frame.Advance(FramePrefix.Bytes);
        _type = type;
        _json.Reset();
        _json.WriteStartObject();
        return _json;
    }

    public void EndHeader()
    {
        _json.WriteEndObject();
        _json.Flush();
        _headerBytes = _frame.WrittenCount - FramePrefix.Bytes;
    }

    public Span<byte> ReservePayload(int bytes)
    {
        var span = _frame.GetSpan(bytes)[..bytes];
        _frame.Advance(bytes);
        return span;
    }

    public ReadOnlyMemory<byte> End()
    {
        var frame = System.Runtime.InteropServices.MemoryMarshal.AsMemory(_frame.WrittenMemory);
        var prefix = new FramePrefix(_type, _headerBytes, frame.Length - FramePrefix.Bytes - _headerBytes);
        if (prefix.HeaderBytes > FramePrefix.HeaderBytesMax)
            throw new FrameException(
                $"the header has {prefix.HeaderBytes} bytes, but the limit is {FramePrefix.HeaderBytesMax}"
            );
        prefix.Write(frame.Span);
        return frame;
    }
}

/// <summary>The JSON header of a worker's result or failure frame. Each frame type uses only some fields.</summary>
sealed record Reply
{
    public long Call { get; init; }

    public JsonElement Result { get; init; }

    public ReplyArray[]? Arrays { get; init; }

    public bool Shared { get; init; }

    public long ElapsedUs { get; init; }

    /// <summary>The worker's resident memory, in bytes.</summary>
    public long Resident { get; init; }

    /// <summary>Why the worker asks to be replaced.</summary>
    public string? Retire { get; init; }

    public string? Code { get; init; }

    public string? Message { get; init; }

    public string? Path { get; init; }

    public string? Trace { get; init; }

    public string? Output { get; init; }

    public string? Digest { get; init; }

    public AlgorithmDescription[]? Algorithms { get; init; }

    /// <summary>Null if the file has no transform.</summary>
    public bool? TransformTakesMeta { get; init; }

    /// <summary>The length of a transform's results in the shared memory.</summary>
    public int Bytes { get; init; }

    public int? Line { get; init; }
}

/// <param name="At">The byte offset in the payload, or in the result region of the shared memory.</param>
sealed record ReplyArray(int[] Shape, long At);

/// <summary>The zygote's report that a worker was forked or has exited. An exit has a code or a signal.</summary>
sealed record ZygoteNotification(int Worker, int? Code, int? Signal, string? Output);

/// <summary>The handshake message of the zygote or an embedded worker.</summary>
sealed record PythonHello(
    string Python,
    IReadOnlyDictionary<string, string> Libraries,
    IReadOnlyDictionary<string, string> Isolation
)
{
    public static PythonHello None { get; } =
        new("", new Dictionary<string, string>(), new Dictionary<string, string>());
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(Reply))]
[JsonSerializable(typeof(ZygoteNotification))]
[JsonSerializable(typeof(PythonHello))]
sealed partial class FrameJson : JsonSerializerContext;
