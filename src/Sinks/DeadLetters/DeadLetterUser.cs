using System.Text.RegularExpressions;
using Pipeline.Contracts.Analysis;
using Pipeline.Sinks.Envelopes;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Sinks.DeadLetters;

/// <summary>
/// The user that a dead letter belongs to: the event's user, or the user whose events an analysis job reads. The
/// fallback is the record's key, which by contract is the user id.
/// </summary>
readonly partial record struct DeadLetterUser(string? UserId, long? TimestampUs)
{
    /// <summary>Whether the record's value, rather than its key, determined <see cref="UserId"/>.</summary>
    public bool IsFromValue { get; private init; }

    /// <summary>Records with these reasons caused a crash or an exception, so they aren't parsed again.</summary>
    static readonly string[] UnsafeReasons =
    [
        new EventFault(FaultReason.KilledProcessor).Code,
        new EventFault(FaultReason.ProcessorFailed).Code,
    ];

    public static bool IsUnsafeToParse(string reason) => UnsafeReasons.Contains(reason);

    /// <param name="reason">The dead letter's reason code.</param>
    public static DeadLetterUser From(
        string reason,
        byte[]? key,
        byte[]? value,
        IEnumerable<KeyValuePair<string, byte[]?>> headers
    )
    {
        if (value is not null && !IsUnsafeToParse(reason))
        {
            ParsedEvent parsed = default;
            var content = RecordParser.Parse(value, headers, ref parsed).Event;
            if (ReadUserId(parsed, content) is { } user)
                return new DeadLetterUser(user, parsed.TimestampUs == 0 ? null : parsed.TimestampUs)
                {
                    IsFromValue = true,
                };
            if (AnalysisRequestReader.Read(Envelope.Open(value, []).Content, out var request) is null)
                return new DeadLetterUser((request!.Input as EventsInput)?.UserId, null) { IsFromValue = true };
        }
        return new DeadLetterUser(key is null ? null : Encoding.UTF8.GetString(key), null);
    }

    public static DeadLetterUser From(StoredDeadLetter deadLetter) =>
        From(deadLetter.Reason, deadLetter.Key, deadLetter.Value, deadLetter.Headers.Select(h => h.ToPair()));

    public static DeadLetterUser From(DeadLetter deadLetter) =>
        From(deadLetter.Fault.Code, deadLetter.Key, deadLetter.Value, deadLetter.Headers);

    static string? ReadUserId(in ParsedEvent parsed, byte[] value)
    {
        var text = parsed.Text(value);
        if (parsed.UserId.Kind == JsonTokenType.Number)
            return Encoding.ASCII.GetString(parsed.UserId.Raw(text));
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        return
            parsed.UserId.Kind == JsonTokenType.String
            && JsonStrings.HasOnlyScalarEscapes(parsed.UserId.Raw(text))
            && JsonStrings.TryDecodeKey(parsed.UserId, text, scratch, out var user)
            && !user.IsEmpty
            ? Encoding.UTF8.GetString(user)
            : null;
    }

    /// <summary>Searches an unparsable record for the values of all <c>user_id</c> and <c>userId</c> fields.</summary>
    public static List<string> FindUserIds(string reason, byte[] value)
    {
        var text = Encoding.UTF8.GetString(value);
        if (FindUserIds(text) is [_, ..] found)
            return found;
        if (!IsUnsafeToParse(reason))
            text = Encoding.UTF8.GetString(Envelope.Open(value, []).Content);
        // A Debezium change record holds a JSON column as a string, with its quotes escaped.
        return FindUserIds(text) is [_, ..] unwrapped
            ? unwrapped
            : FindUserIds(EscapedPunctuation().Replace(text, "$1"));
    }

    static List<string> FindUserIds(string text) =>
        [.. UserField().Matches(text).Select(m => Decode(m.Groups[1].Value)).Where(id => id.Length > 0)];

    /// <returns>The text of a JSON string or number. Empty if it has an invalid escape.</returns>
    public static string Decode(string token)
    {
        try
        {
            return token[0] == '"' ? JsonSerializer.Deserialize<string>(token)! : token;
        }
        catch (JsonException)
        {
            return "";
        }
    }

    [GeneratedRegex(
        """["]user_?id"\s*:\s*("(?:[^"\\]|\\.)*"|-?[0-9]+)""",
        RegexOptions.IgnoreCase | RegexOptions.NonBacktracking
    )]
    private static partial Regex UserField();

    [GeneratedRegex("""\\(["\\])""")]
    private static partial Regex EscapedPunctuation();
}
