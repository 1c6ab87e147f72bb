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

    const int IdWordsMax = 12;

    /// <summary>Leaves out Pipeline's own words, so that erasing the user 7 doesn't delete every error at line 7.</summary>
    public static string GetText(byte[]? key, byte[]? value, IEnumerable<byte[]?> headers, string? message) =>
        string.Join(
            '\n',
            headers
                .Append(key)
                .Append(value)
                .Select(b => Encoding.UTF8.GetString(b ?? []))
                .Append(OwnWords().Replace(message ?? "", ""))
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

    /// <summary>For erasures of which only a hash is left: every JSON string, and every run of joined words.</summary>
    public static IEnumerable<string> ListPossibleIds(string text) =>
        JsonString()
            .Matches(text)
            .Select(m => DeadLetterUser.Decode(m.Value))
            .Concat(ListWordRuns(text))
            .Where(id => id.Length is > 0 and <= JsonStrings.DecodedKeyBytesMax)
            .Distinct();

    /// <summary>For <c>user:ada@example.com</c>, these include <c>ada</c> and <c>ada@example.com</c>.</summary>
    static IEnumerable<string> ListWordRuns(string text)
    {
        List<int> starts = [];
        var end = 0;
        foreach (Match word in Word().Matches(text))
        {
            if (word.Index != end + 1 || !"_@.:+-|/".Contains(text[end], StringComparison.Ordinal))
                starts.Clear();
            starts.Add(word.Index);
            end = word.Index + word.Length;
            foreach (var start in starts.TakeLast(IdWordsMax))
                yield return text[start..end];
        }
    }

    [GeneratedRegex("""["](?:[^"\\\n]|\\.)*["]""", RegexOptions.NonBacktracking)]
    private static partial Regex JsonString();

    [GeneratedRegex(
        @"\A(?:(?:InvalidRecord|TooLarge|Timeout|Crash)\b.*|\w+(?: at line \d+)?(?=: |\z))",
        RegexOptions.Singleline
    )]
    private static partial Regex OwnWords();

    [GeneratedRegex(@"[\p{L}\p{N}]+")]
    private static partial Regex Word();
}
