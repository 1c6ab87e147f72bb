using System.Text.Json;

namespace Pipeline.Analysis.Http;

/// <summary>
/// The size limit of a JSON request. A list of labels may exceed it, because its ids repeat and take little memory once
/// they are parsed.
/// </summary>
/// <param name="BytesMax">The limit of everything except <c>input.labels</c>.</param>
/// <param name="InFlightBytesMax">The limit of all bodies together.</param>
readonly record struct JsonBodyLimit(int BytesMax, long InFlightBytesMax)
{
    public int WithLabels => (int)Math.Clamp(InFlightBytesMax / 4 * 3, BytesMax, 3L * BytesMax);

    public string Message =>
        $"The body is larger than the limit of {BytesMax} bytes (counted after decompression). "
        + $"A single valid request with input.labels may have {WithLabels} bytes.";

    /// <param name="body">At most <see cref="WithLabels"/> bytes.</param>
    public bool Allows(ReadOnlySpan<byte> body) =>
        body.Length <= BytesMax || body.Length - LabelBytes(body) <= BytesMax;

    static long LabelBytes(ReadOnlySpan<byte> body)
    {
        var reader = new Utf8JsonReader(body);
        try
        {
            if (!reader.Read() || !TryEnter(ref reader, "input"u8) || !TryEnter(ref reader, "labels"u8))
                return 0;
            var start = reader.BytesConsumed;
            reader.Skip();
            return reader.BytesConsumed - start;
        }
        catch (JsonException)
        {
            return 0;
        }
    }

    /// <summary>Moves from the start of an object to the value of one of its fields.</summary>
    static bool TryEnter(ref Utf8JsonReader reader, ReadOnlySpan<byte> name)
    {
        if (reader.TokenType == JsonTokenType.StartObject)
            for (; reader.Read() && reader.TokenType == JsonTokenType.PropertyName; reader.Skip())
                if (reader.ValueSpan.SequenceEqual(name))
                    return reader.Read();
        return false;
    }
}
