using System.Security.Cryptography;
using System.Text.Unicode;

namespace Pipeline.Ingest.Events;

/// <summary>
/// Parses batch-level fields such as <c>batch_id</c> and <c>sent_at</c>, from the body or the query string. An invalid
/// value in an informational field causes only a warning.
/// </summary>
static class BatchFields
{
    public const string InvalidBatchIdDetail =
        "batch_id must be an integer or a string of 1 to 128 characters without control characters. If you omit it, a hash of the body is used.";

    /// <summary>Consumes the current JSON string or integer, and returns it as a string.</summary>
    /// <returns>Null if the value is not a valid identifier.</returns>
    public static string? ReadIdentifier(ref Utf8JsonReader reader, ReadOnlySpan<byte> body)
    {
        if (
            reader.TokenType == JsonTokenType.Number
            && reader.ValueSpan.IndexOfAny(".eE"u8) < 0
            && reader.ValueSpan.Length <= EventLimits.KeyCharactersMax
        )
            return Encoding.ASCII.GetString(reader.ValueSpan);
        if (reader.TokenType != JsonTokenType.String)
        {
            reader.Skip();
            return null;
        }
        if (!Utf8.IsValid(reader.ValueSpan) || !JsonStrings.HasOnlyScalarEscapes(reader.ValueSpan))
            return null;
        var token = new Token(
            (int)reader.TokenStartIndex + 1,
            reader.ValueSpan.Length,
            JsonTokenType.String,
            reader.ValueIsEscaped
        );
        return JsonStrings.CheckKey(token, body, "").Exists ? null : JsonStrings.GetString(token, body);
    }

    /// <summary>Reads an optional identifier, and adds a warning if it is invalid or a number.</summary>
    public static string? ReadOptional(ref Utf8JsonReader reader, EventBatch batch, string field)
    {
        var valueStart = reader;
        var text = ReadIdentifier(ref reader, batch.Body);
        if (text is null)
            SkipWithWarning(ref valueStart, batch, field);
        else if (valueStart.TokenType == JsonTokenType.Number)
            batch.Warnings.AddBatchLevel(NoteCodes.NumberAsText, field, text, text);
        return text;
    }

    /// <summary>Skips the current JSON value, and adds a warning unless it is null or an empty string.</summary>
    public static void SkipWithWarning(ref Utf8JsonReader reader, EventBatch batch, string field)
    {
        var (start, isEmpty) = (
            (int)reader.TokenStartIndex,
            reader.TokenType == JsonTokenType.Null
                || (reader.TokenType == JsonTokenType.String && reader.ValueSpan.IsEmpty)
        );
        reader.Skip();
        if (!isEmpty)
            batch.Warnings.AddBatchLevel(
                NoteCodes.LeftOut,
                field,
                Encoding.UTF8.GetString(batch.Body[start..(int)reader.BytesConsumed]),
                null
            );
    }

    /// <summary>
    /// Parses a time as Unix microseconds. It is truncated to milliseconds, the precision of the Kafka headers, so that
    /// Ingest and the processors use the same value.
    /// </summary>
    /// <returns>Null if the text is empty or invalid. Invalid text also adds a warning.</returns>
    public static long? ParseTimeUs(string? text, string field, BatchWarningCollector warnings)
    {
        if (string.IsNullOrWhiteSpace(text))
            return null;
        if (TimeForms.TryParse(Encoding.UTF8.GetBytes(text), out var microseconds))
            return microseconds - (microseconds % 1000);
        warnings.AddBatchLevel(NoteCodes.LeftOut, field, text, null);
        return null;
    }

    /// <summary>Derives a batch id from the body's hash, so that a resent batch gets the same id.</summary>
    public static string DeriveBatchId(ReadOnlySpan<byte> body) => FormatBatchId(SHA256.HashData(body));

    public static string FormatBatchId(ReadOnlySpan<byte> digest) => "sha256:" + Convert.ToHexStringLower(digest);
}
