namespace Pipeline.Contracts.Analysis;

/// <summary>A record in the <c>analysis.results</c> topic.</summary>
/// <param name="State">Completed or abandoned. A cancelled job needs no result record.</param>
/// <param name="Result">A serialized JSON object, or null if the job failed.</param>
/// <param name="ErrorCode">An <see cref="AnalysisFault.Code"/>. A newer version may write unknown codes.</param>
/// <param name="Metadata">A serialized JSON object that describes how the result was computed.</param>
sealed record AnalysisResult(
    string RequestId,
    TaskState State,
    string? Result,
    string? ErrorCode,
    string? ErrorMessage,
    string? ErrorPath,
    string? Metadata
);

static class AnalysisResultReader
{
    /// <summary>Parses a Kafka record value. Invalid input doesn't throw.</summary>
    /// <returns>Null on success, or an error message.</returns>
    public static string? Read(ReadOnlyMemory<byte> json, out AnalysisResult? result)
    {
        result = null;
        try
        {
            using var document = JsonDocument.Parse(
                json,
                new JsonDocumentOptions { MaxDepth = AnalysisLimits.DepthMax }
            );
            if (
                document.RootElement is not { ValueKind: JsonValueKind.Object } root
                || GetString(root, "request_id") is not { Length: > 0 } id
                || id.EnumerateRunes().Count() > AnalysisLimits.RequestIdCharactersMax
            )
                return "A result must be an object with a request_id.";
            var state = GetString(root, "status") is { } status ? TaskStates.Parse(status) : TaskState.None;
            if (state is not (TaskState.Completed or TaskState.Abandoned))
                return "status must be completed or abandoned.";
            var (value, error) = (
                GetObjectJson(root, "result"),
                root.TryGetProperty("error", out var errorElement) && errorElement.ValueKind == JsonValueKind.Object
                    ? errorElement
                    : (JsonElement?)null
            );
            if (state == TaskState.Completed && value is null)
                return "A completed job must have a result.";
            if (state == TaskState.Abandoned && (error is null || GetString(error.Value, "code") is null))
                return "An abandoned job must have an error with a code.";
            result = new AnalysisResult(
                id,
                state,
                value,
                error is { } e ? GetString(e, "code") : null,
                error is { } m ? GetString(m, "message") ?? "" : null,
                error is { } p ? GetString(p, "path") ?? "" : null,
                ReadMetadata(root)
            );
            return null;
        }
        catch (JsonException e)
        {
            return $"The result is not valid JSON (line {e.LineNumber + 1}, byte {e.BytePositionInLine + 1}).";
        }
        catch (InvalidOperationException)
        {
            return "A string contains an unpaired surrogate.";
        }
    }

    /// <summary>
    /// Returns the metadata, or null if it would make statistics or erasure queries fail. The result is then stored
    /// without metadata.
    /// </summary>
    static string? ReadMetadata(JsonElement root) =>
        GetObjectJson(root, "metadata") is { } text
        && JsonStrings.HasOnlyScalarEscapes(System.Text.Encoding.UTF8.GetBytes(text))
        && HasFiniteNumbers(root.GetProperty("metadata"))
        && (
            !root.GetProperty("metadata").TryGetProperty("duration_ms", out var duration)
            || duration.ValueKind == JsonValueKind.Number
        )
            ? text
            : null;

    /// <summary>PostgreSQL's jsonb rejects numbers with more than 131,072 digits, such as 1e999999.</summary>
    static bool HasFiniteNumbers(JsonElement json) =>
        json.ValueKind switch
        {
            JsonValueKind.Number => json.TryGetDouble(out var number) && double.IsFinite(number),
            JsonValueKind.Array => json.EnumerateArray().All(HasFiniteNumbers),
            JsonValueKind.Object => json.EnumerateObject().All(p => HasFiniteNumbers(p.Value)),
            _ => true,
        };

    static string? GetString(JsonElement parent, string name) =>
        parent.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String
            ? value.GetString()
            : null;

    static string? GetObjectJson(JsonElement parent, string name) =>
        parent.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.Object
            ? value.GetRawText()
            : null;
}
