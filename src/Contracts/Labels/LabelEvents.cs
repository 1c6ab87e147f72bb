namespace Pipeline.Contracts.Labels;

/// <summary>Recognizes label events without validating them.</summary>
public static class LabelEvents
{
    /// <summary>Checks only <c>event_type</c>, so it also works for oversized or invalid events.</summary>
    public static bool IsLabel(ReadOnlySpan<byte> json)
    {
        try
        {
            var reader = new Utf8JsonReader(json, isFinalBlock: false, new JsonReaderState(EventParser.ReaderOptions));
            while (reader.Read())
                if (
                    reader is { TokenType: JsonTokenType.PropertyName, CurrentDepth: 1 }
                    && reader.ValueTextEquals("event_type"u8)
                )
                    return reader.Read() && reader.TokenType == JsonTokenType.String && IsLabelType(ref reader);
            return false;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    static bool IsLabelType(ref Utf8JsonReader reader) =>
        EventTypes.Parse(reader.ValueSpan) is not EventType.None and var type
            ? type == EventType.Label
            : EventWords.Types.Find(reader.GetString()!) == EventType.Label.Name();
}
