using System.Buffers;
using System.Text.Json.Serialization;

namespace Pipeline.Analysis.Transforms;

/// <summary>What a transform is called with.</summary>
/// <param name="Record">The JSON of the record. The runner reports other bytes as that record's error.</param>
/// <param name="Meta">From <see cref="EncodeMeta"/>. It may be empty if the function doesn't take it.</param>
readonly record struct TransformInput(ReadOnlyMemory<byte> Record, ReadOnlyMemory<byte> Meta)
{
    /// <summary>Bytes that aren't UTF-8 become U+FFFD. Of headers with the same name, the last one counts.</summary>
    public static byte[] EncodeMeta(byte[]? key, IEnumerable<KeyValuePair<string, byte[]?>> headers, DateTime time)
    {
        var buffer = new ArrayBufferWriter<byte>(128);
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteString("key", Decode(key));
            json.WriteStartObject("headers");
            foreach (var (name, value) in headers)
                json.WriteString(name, Decode(value));
            json.WriteEndObject();
            json.WriteString("time", time.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture));
            json.WriteEndObject();
        }
        return buffer.WrittenSpan.ToArray();

        static string? Decode(byte[]? bytes) => bytes is null ? null : Encoding.UTF8.GetString(bytes);
    }
}

/// <summary>Why a record has no result.</summary>
/// <param name="Type">The exception's class, or a name such as InvalidRecord, InvalidEvent, Timeout or Crash.</param>
/// <param name="Message">The details, which may quote the record.</param>
/// <param name="Line">The line of the transform's file, if the error passed one.</param>
sealed record TransformError(string Type, string Message, int? Line = null)
{
    public const string InvalidRecord = "InvalidRecord",
        InvalidEvent = "InvalidEvent",
        TooLarge = "TooLarge";

    /// <summary>The error without anything from the record.</summary>
    [JsonIgnore]
    public string Summary => Line is null ? Type : $"{Type} at line {Line}";

    public override string ToString() => $"{Summary}: {Message}";
}

/// <summary>What a transform did with one record.</summary>
/// <param name="Line">The worker's line for the record, in the format of python/README.md.</param>
readonly record struct TransformResult(ReadOnlyMemory<byte> Line, TransformError? Error = null)
{
    [JsonIgnore]
    public bool IsList => Line.Span is [(byte)'[', ..];

    /// <summary>The JSON of the events, separated by tabs. An empty part stands for None.</summary>
    [JsonIgnore]
    public ReadOnlyMemory<byte> Events => IsList ? Line[1..] : Line;
}

/// <summary>The results of a batch's first records, at least one.</summary>
/// <param name="Output">The end of what the function printed.</param>
sealed record TransformResults(List<TransformResult> Results, string? Output);

/// <summary>A transform can't run now, and no record is to blame. The message says why.</summary>
sealed class TransformUnavailableException(string message) : Exception(message);
