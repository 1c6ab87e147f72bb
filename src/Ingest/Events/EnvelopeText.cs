using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Pipeline.Contracts.Events;

namespace Pipeline.Ingest.Events;

/// <summary>
/// Parses batch-level fields such as <c>batch_id</c> and <c>sent_at</c>, from the body or the query string. An invalid
/// value in an informational field causes only a warning.
/// </summary>
static class EnvelopeText
{
    public const string WantedBatchId =
        "batch_id must be an integer or a string of 1 to 128 characters without control characters. If you omit it, a hash of the body is used.";

    /// <summary>
    /// Consumes the current JSON value and returns it as a string. An integer is converted to its digits.
    /// </summary>
    /// <returns>Null if the value is not a valid identifier.</returns>
    public static string? Read(ref Utf8JsonReader reader, ReadOnlySpan<byte> body)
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

    /// <summary>
    /// Reads an informational field like <see cref="Read"/>, and adds a warning if its value is invalid or had to be
    /// converted.
    /// </summary>
    public static string? ReadOptional(ref Utf8JsonReader reader, EventBatch batch, string field)
    {
        var value = reader;
        var text = Read(ref reader, batch.Body);
        if (text is null)
            LeaveOut(ref value, batch, field);
        else if (value.TokenType == JsonTokenType.Number)
            batch.Notes.AddOfBatch(NoteCodes.NumberAsText, field, text, text);
        return text;
    }

    /// <summary>Skips the current JSON value, and adds a warning unless it is null or an empty string.</summary>
    public static void LeaveOut(ref Utf8JsonReader reader, EventBatch batch, string field)
    {
        var (start, isEmpty) = (
            (int)reader.TokenStartIndex,
            reader.TokenType == JsonTokenType.Null
                || (reader.TokenType == JsonTokenType.String && reader.ValueSpan.IsEmpty)
        );
        reader.Skip();
        if (!isEmpty)
            batch.Notes.AddOfBatch(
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
    public static long? Time(string? text, string field, BatchNotes notes)
    {
        if (string.IsNullOrWhiteSpace(text))
            return null;
        if (TimeForms.TryParse(Encoding.UTF8.GetBytes(text), out var us))
            return us - (us % 1000);
        notes.AddOfBatch(NoteCodes.LeftOut, field, text, null);
        return null;
    }

    /// <summary>Derives a batch id from the body's hash, so that a resent batch gets the same id.</summary>
    public static string IdOf(ReadOnlySpan<byte> body) => IdOfDigest(SHA256.HashData(body));

    public static string IdOfDigest(ReadOnlySpan<byte> digest) => "sha256:" + Convert.ToHexStringLower(digest);
}
