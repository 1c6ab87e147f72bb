namespace Pipeline.Contracts.Analysis;

/// <summary>
/// Splits a batch, <c>{"requests": [ … ]}</c>, into requests without validating them, so that each request can be
/// accepted or rejected separately.
/// </summary>
static class AnalysisBatchReader
{
    public const int RequestsMax = 1000;

    /// <param name="requests">The byte range of each request.</param>
    /// <returns>Null on success, or the error that invalidates the whole batch.</returns>
    public static AnalysisFault? Read(ReadOnlySpan<byte> json, out List<Range> requests)
    {
        requests = [];
        try
        {
            var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = AnalysisLimits.DepthMax + 2 });
            reader.Read();
            if (reader.TokenType != JsonTokenType.StartObject)
                return Invalid("A batch must be an object with the field requests.");
            while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
            {
                if (!JsonStrings.IsNamed(ref reader, "requests"u8) || requests.Count > 0)
                    return Invalid("A batch must have exactly one field, named requests.");
                reader.Read();
                if (reader.TokenType != JsonTokenType.StartArray)
                    return Invalid("requests must be an array.", "/requests");
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                {
                    if (requests.Count == RequestsMax)
                        return new AnalysisFault(
                            AnalysisFaultCode.TooLarge,
                            $"A batch is limited to {RequestsMax} requests.",
                            "/requests"
                        );
                    var start = (int)reader.TokenStartIndex;
                    reader.Skip();
                    requests.Add(start..(int)reader.BytesConsumed);
                }
            }
            if (reader.Read())
                return new AnalysisFault(
                    AnalysisFaultCode.MalformedRequest,
                    "There is extra content after the batch's JSON object."
                );
            return requests.Count > 0 ? null : Invalid("requests must contain at least one request.", "/requests");
        }
        catch (JsonException e)
        {
            return new AnalysisFault(
                AnalysisFaultCode.MalformedRequest,
                $"The batch is not valid JSON (line {e.LineNumber + 1}, byte {e.BytePositionInLine + 1}), or is nested too deeply."
            );
        }
    }

    static AnalysisFault Invalid(string message, string path = "") =>
        new(AnalysisFaultCode.InvalidRequest, message, path);
}
