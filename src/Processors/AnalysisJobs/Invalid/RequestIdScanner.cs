using Pipeline.Sinks.Envelopes;

namespace Pipeline.Processors.AnalysisJobs.Invalid;

/// <summary>
/// Finds the <c>request_id</c> of an invalid request. It reads past NaN, comments and trailing commas, but stops at
/// any other syntax error, because a later <c>request_id</c> could be part of a nested object or a string.
/// </summary>
static class RequestIdScanner
{
    static readonly JsonReaderOptions Options = EventParser.ReaderOptions with
    {
        AllowTrailingCommas = true,
        CommentHandling = JsonCommentHandling.Skip,
    };

    /// <returns>The field's text, which may not be a valid id, or null.</returns>
    public static string? Find(byte[] value)
    {
        byte[] content = [.. Envelope.Open(value, []).Content];
        // An envelope that contains NaN can be opened only after this replacement.
        if (NonFinite.Replace(content).Count > 0)
            content = Envelope.Open(content, []).Content;
        return Scan(JsonMembers.TrimStart(content));
    }

    static string? Scan(ReadOnlySpan<byte> json)
    {
        // With isFinalBlock: false, the reader doesn't return a token that may have been truncated.
        var reader = new Utf8JsonReader(json, isFinalBlock: false, new JsonReaderState(Options));
        string? payloadName = null;
        try
        {
            reader.Read();
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                var name = reader.GetString();
                if (!reader.Read())
                    return null;
                if (name == "request_id")
                    return ReadId(ref reader, json[(int)reader.BytesConsumed..]);
                // Step into the payload of a damaged envelope, and skip all other values.
                if (name == payloadName && reader.TokenType == JsonTokenType.StartObject)
                    payloadName = null;
                else if (!reader.TrySkip())
                    return null;
                else if (name is "schema" or "specversion")
                    payloadName = name == "schema" ? "payload" : "data";
            }
            return null;
        }
        // GetString throws InvalidOperationException for invalid UTF-8 or an unpaired surrogate.
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    static string? ReadId(ref Utf8JsonReader reader, ReadOnlySpan<byte> rest) =>
        reader.TokenType switch
        {
            // If other text follows, an unescaped quote has cut the id short.
            JsonTokenType.String when rest.IsEmpty || ",} \t\r\n"u8.Contains(rest[0]) => reader.GetString(),
            JsonTokenType.Number when !reader.ValueSpan.ContainsAny(".eE"u8) => Encoding.ASCII.GetString(
                reader.ValueSpan
            ),
            _ => null,
        };
}
