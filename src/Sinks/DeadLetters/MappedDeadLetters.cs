using System.Text.RegularExpressions;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Sinks.DeadLetters;

/// <summary>
/// Finds people in the dead letters of mapped topics. These records have no known format, so an id counts anywhere in
/// the key, the value, the headers or the error.
/// </summary>
static partial class MappedDeadLetters
{
    public const string Consumer = "mapping";

    public static string GetText(byte[]? key, byte[]? value, IEnumerable<byte[]?> headers, string? message) =>
        string.Join(
            '\n',
            headers.Append(key).Append(value).Select(b => Encoding.UTF8.GetString(b ?? [])).Append(message)
        );

    public static string GetText(DeadLetter letter) =>
        GetText(letter.Key, letter.Value, letter.Headers.Select(h => h.Value), letter.Message);

    /// <summary>Whether the text has the user's id, other than inside a longer word or number.</summary>
    public static bool Mentions(string text, ErasureRequest request) =>
        request
            .QuotedUserIds.Select(quoted => Encoding.UTF8.GetString(quoted)[1..^1])
            .Append(request.UserId)
            .Any(id => Regex.IsMatch(text, $@"(?<=^|[^\p{{L}}\p{{N}}]|\\[nrt]){Regex.Escape(id)}(?![\p{{L}}\p{{N}}])"))
        || ListPossibleIds(text).Any(id => IdText.Normal(id) == IdText.Normal(request.UserId));

    /// <summary>For erasures of which only a hash is left: every JSON string, every name or address, and every word.</summary>
    public static IEnumerable<string> ListPossibleIds(string text) =>
        JsonString()
            .Matches(text)
            .Select(m => DeadLetterUser.Decode(m.Value))
            .Concat(Name().Matches(text).Concat(Word().Matches(text)).Select(m => m.Value))
            .Where(id => id.Length is > 0 and <= JsonStrings.DecodedKeyBytesMax)
            .Distinct();

    [GeneratedRegex("""["](?:[^"\\\n]|\\.)*["]""", RegexOptions.NonBacktracking)]
    private static partial Regex JsonString();

    [GeneratedRegex(@"[\p{L}\p{N}]+(?:[_@.:+-][\p{L}\p{N}]+)+", RegexOptions.NonBacktracking)]
    private static partial Regex Name();

    [GeneratedRegex(@"[\p{L}\p{N}]+")]
    private static partial Regex Word();
}
