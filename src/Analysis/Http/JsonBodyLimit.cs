namespace Pipeline.Analysis.Http;

/// <summary>
/// The size limit of a JSON request. Requests with labels may be larger, because the ids in labels repeat and take
/// little memory after parsing.
/// </summary>
/// <param name="BytesMax">The limit of everything except <c>input.labels</c>.</param>
/// <param name="InFlightBytesMax">The limit of all bodies together.</param>
readonly record struct JsonBodyLimit(int BytesMax, long InFlightBytesMax)
{
    public int BytesMaxWithLabels => (int)Math.Clamp(InFlightBytesMax / 4 * 3, BytesMax, 3L * BytesMax);

    public string Message =>
        $"The body is larger than the limit of {BytesMax} bytes (counted after decompression). "
        + $"A single valid request with input.labels may have {BytesMaxWithLabels} bytes.";

    /// <param name="body">At most <see cref="BytesMaxWithLabels"/> bytes.</param>
    public bool Allows(ReadOnlySpan<byte> body) =>
        body.Length <= BytesMax || HasLabelsOfAtLeast(body, body.Length - BytesMax);

    static bool HasLabelsOfAtLeast(ReadOnlySpan<byte> body, int minBytes)
    {
        var reader = new Utf8JsonReader(body);
        try
        {
            if (
                !reader.Read()
                || !TryMoveToProperty(ref reader, "input"u8)
                || !TryMoveToProperty(ref reader, "labels"u8)
            )
                return false;
            var (end, depth) = (reader.BytesConsumed + minBytes, reader.CurrentDepth);
            while (reader.Read() && reader.CurrentDepth > depth)
                if (reader.BytesConsumed >= end)
                    return true;
            return false;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>Moves from the start of an object to the value of one of its fields.</summary>
    static bool TryMoveToProperty(ref Utf8JsonReader reader, ReadOnlySpan<byte> name)
    {
        if (reader.TokenType == JsonTokenType.StartObject)
            for (; reader.Read() && reader.TokenType == JsonTokenType.PropertyName; reader.Skip())
                if (reader.ValueSpan.SequenceEqual(name))
                    return reader.Read();
        return false;
    }
}
