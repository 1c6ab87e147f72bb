using Pipeline.Sinks.Envelopes;

namespace Pipeline.Sinks.Redaction;

/// <summary>
/// Finds and removes <c>data.assignee</c> in a record's bytes. This is the only change that Pipeline makes to a stored
/// event. It works on invalid events too, up to the first JSON syntax error.
/// </summary>
static class Assignees
{
    /// <summary>An SQL condition on column <c>value</c> that is true for every event with an assignee.</summary>
    public const string MayBePresentSql =
        @"(position('assignee'::bytea IN value) > 0 OR position('\\u'::bytea IN value) > 0)";

    public static List<string> FindAll(byte[] value)
    {
        var found = new List<string>();
        Remove(value, assignee =>
        {
            found.Add(assignee);
            return false;
        });
        return found;
    }

    /// <returns>The bytes without the field and its comma, or null if no assignee matches.</returns>
    public static byte[]? Remove(byte[] value, Func<string, bool> matches)
    {
        byte[]? result = null;
        // An invalid event can have the field more than once.
        while (Find(result ?? value, matches) is var (start, end))
            result = [.. (result ?? value).AsSpan(..start), .. (result ?? value).AsSpan(end..)];
        return result;
    }

    /// <summary>Like <see cref="FindAll"/>, for a dead letter, whose event may be in an envelope.</summary>
    public static List<string> FindAllInRecord(byte[] value) => [.. FindAll(Unwrap(value)), .. FindAll(value)];

    /// <summary>
    /// Like <see cref="Remove"/>, for a dead letter. A redacted event is returned without its envelope, because the
    /// envelope may have encoded it as a string or as Base64.
    /// </summary>
    public static byte[]? RemoveFromRecord(byte[] value, Func<string, bool> matches) =>
        Remove(Unwrap(value), matches) ?? Remove(value, matches);

    /// <summary>
    /// Removes the envelope. Kafka headers aren't copied into the event, because the dead letter keeps them.
    /// </summary>
    static byte[] Unwrap(byte[] value) => Envelope.Open(value, []).ToEvent();

    public static bool MayBePresent(ReadOnlySpan<byte> value) =>
        value.IndexOf("assignee"u8) >= 0 || value.IndexOf(@"\u"u8) >= 0;

    static (int Start, int End)? Find(ReadOnlySpan<byte> value, Func<string, bool> matches)
    {
        var offset = value.StartsWith(Encoding.UTF8.Preamble) ? Encoding.UTF8.Preamble.Length : 0;
        var reader = new Utf8JsonReader(value[offset..], EventParser.ReaderOptions);
        var isInData = false;
        try
        {
            while (true)
            {
                var (start, isFirst) = (
                    offset + (int)reader.BytesConsumed,
                    reader.TokenType == JsonTokenType.StartObject
                );
                if (!reader.Read())
                    return null;
                if (reader.TokenType != JsonTokenType.PropertyName)
                    continue;
                if (reader.CurrentDepth == 1)
                    isInData = reader.ValueTextEquals("data"u8);
                if (!isInData || reader.CurrentDepth != 2 || !reader.ValueTextEquals("assignee"u8))
                    continue;
                if (!reader.Read() || ReadId(ref reader) is not { } assignee || !matches(assignee))
                    continue;
                var end = offset + (int)reader.BytesConsumed;
                // Remove the comma before the field, or the comma after it if this is the first field.
                var next = value[end..].IndexOfAnyExcept(" \t\r\n"u8);
                return (start, isFirst && next >= 0 && value[end + next] == ',' ? end + next + 1 : end);
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Clients send ids as strings or as numbers.</summary>
    static string? ReadId(ref Utf8JsonReader reader) =>
        reader.TokenType switch
        {
            JsonTokenType.String => reader.GetString(),
            JsonTokenType.Number => Encoding.ASCII.GetString(reader.ValueSpan),
            _ => null,
        };
}
