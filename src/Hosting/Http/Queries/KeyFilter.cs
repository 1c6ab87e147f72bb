using System.Text.RegularExpressions;

namespace Pipeline.Hosting.Http.Queries;

/// <summary>
/// A condition on a key of events, such as <c>data.ms&gt;=1000</c>. It keeps its spelling, so it may be mistyped.
/// <c>EventFilters.sql</c> reads the same syntax.
/// </summary>
/// <param name="Operator">As written. The valid ones are =, !=, &gt;, &gt;=, &lt; and &lt;=.</param>
/// <param name="Value">As written. A leading backslash makes the rest plain text.</param>
sealed partial record KeyFilter(string Key, string Operator, string Value)
{
    const string Spaces = " \t\n\r\u00a0\u3000",
        Quotes = "\"'`“”‘’„«»「」";

    /// <summary>Whether the key must have one particular value.</summary>
    public bool IsEquality => Operator == "=" && Value != "null";

    /// <summary>Whether the filter compares numbers.</summary>
    public bool IsComparison => Operator is ">" or ">=" or "<" or "<=";

    /// <summary>The value that is meant, without its backslash or its mistakes. Null stands for no value.</summary>
    public string? Text =>
        Value is ['\\', .. var plain] ? plain
        : NoValue().IsMatch(Value) ? null
        : IsQuoted ? Value.TrimEnd([.. Spaces]).Trim([.. Quotes])
        : NextFilter().Split(Value, 2)[0].Trim([.. Spaces]);

    bool IsQuoted => Value is [var first, ..] && Quotes.Contains(first);

    public double? Number =>
        double.TryParse(Value, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
        && double.IsFinite(number)
            ? number
            : null;

    /// <summary>Splits the text at its first unescaped operator. Without one, key and operator are empty.</summary>
    public static KeyFilter Parse(string? text) =>
        Parts().Match(text ?? "") is { Success: true, Groups: var parts }
            ? new(UnescapeKey(parts[1].Value), parts[2].Value, parts[3].Value)
            : new("", "", text ?? "");

    public static List<KeyFilter> ParseAll(IEnumerable<string?>? texts) => [.. (texts ?? []).Select(Parse)];

    /// <summary>Selects exactly the group with this value, and no other spelling of a boolean or a number.</summary>
    public static KeyFilter Exact(string key, string text) =>
        new(key, "=", OtherSpelling().IsMatch(text) ? $@"\{text}" : EscapeValue(text));

    /// <summary>In a key, a backslash escapes a comma, a space, a character of an operator, and itself.</summary>
    public static string UnescapeKey(string key) => Escape().Replace(key, "$1");

    /// <summary>Replaces <see cref="Text"/>. A mistyped filter stays mistyped.</summary>
    public KeyFilter ReplaceText(Func<string, string> replace)
    {
        if (Text is not { } text)
            return this;
        var start = Value.IndexOf(text, IsQuoted || Value.StartsWith('\\') ? 1 : 0, StringComparison.Ordinal);
        return this with { Value = Value[..start] + replace(text) + Value[(start + text.Length)..] };
    }

    /// <param name="showsValue">Whether to quote a value that may be personal data.</param>
    /// <returns>A message that follows the parameter's name, or null if the spelling is right.</returns>
    public string? FindMistake(bool showsValue)
    {
        var (key, text) = (NearNames.Shown(Key), Text);
        var isNegated = Operator.Contains('!') || Operator.Contains('<') && Operator.Contains('>');
        var right = new KeyFilter(
            key,
            isNegated ? "!=" : string.Concat("<>=".Where(Operator.Contains)),
            text is null ? "null" : EscapeValue(text)
        );
        var isJoined = NextFilter().IsMatch(Value);
        var cause =
            right.Operator != Operator ? $"has '{NearNames.Shown(Operator)}' after {key}, which isn't an operator."
            : IsComparison || Value == "null" || Value == text || Value.StartsWith('\\') ? null
            : text is null ? $"compares {key} with {Value}, which could mean a text or no value."
            : isJoined ? $"has another filter in the value of {key}. Send each one separately."
            : $"has quotes or spaces around the value of {key}.";
        if (cause is null)
            return null;
        var isNumeric =
            right.IsComparison && right.Number is not null && key.StartsWith("data.", StringComparison.Ordinal);
        var isShown = showsValue || isNumeric || text is null || bool.TryParse(text, out _);
        var advice =
            isJoined || Operator.Contains('~') || right.IsComparison && !isNumeric
                ? ""
                : $" Write {right with { Value = isShown ? NearNames.Shown(right.Value) : "VALUE" }} instead.";
        var plain = new KeyFilter(key, Operator.Contains("!=", StringComparison.Ordinal) ? "!=" : "=", @"\TEXT");
        return $"{cause}{advice} To match a text as it is, put a backslash before it: {plain}";
    }

    public override string ToString() => $"{SpecialCharacter().Replace(Key, @"\$0")}{Operator}{Value}";

    static string EscapeValue(string text) => Parse($"key={text}").Text == text ? text : $@"\{text}";

    /// <summary>The operator takes the spaces and signs around it, so that they never become part of a text.</summary>
    [GeneratedRegex(
        $@"^((?>\\.|[^\\=<>!{Spaces}]|!(?!=)|(?>[{Spaces}]+)(?![=<>]|!=))+)((?>[{Spaces}]*)(?:[<>][=<>!~]*|!?=[=<>!~{Spaces}]*))(.*)\z",
        RegexOptions.Singleline
    )]
    private static partial Regex Parts();

    /// <summary>How SQL, Python, JavaScript and Pipeline's own charts write a missing value.</summary>
    [GeneratedRegex(@"^(?:[Nn][Uu][Ll][Ll]|None|undefined|\(none\))\z")]
    private static partial Regex NoValue();

    [GeneratedRegex(@"[ ,;&|]data\.[^=<>]{1,130}[=<>]")]
    private static partial Regex NextFilter();

    /// <summary>A text that also matches a boolean or a number of another group.</summary>
    [GeneratedRegex(@"^(?:(?!true|false)(?i:true|false)|-?[0-9]+(?=[.eE])(?:\.[0-9]+)?(?:[eE][-+]?[0-9]+)?)\z")]
    private static partial Regex OtherSpelling();

    [GeneratedRegex($@"\\([\\,=<>!{Spaces}])")]
    private static partial Regex Escape();

    [GeneratedRegex($@"[\\=<>!]|[{Spaces}]\z")]
    private static partial Regex SpecialCharacter();
}
