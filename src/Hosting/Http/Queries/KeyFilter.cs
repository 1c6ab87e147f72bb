using System.Text.RegularExpressions;

namespace Pipeline.Hosting.Http.Queries;

/// <summary>A condition on a key of named events, such as <c>data.ms&gt;=1000</c>.</summary>
/// <param name="Operator">=, !=, &gt;, &gt;=, &lt; or &lt;=.</param>
sealed partial record KeyFilter(string Key, string Operator, string Value)
{
    public const string Syntax =
        "must be a key, one of = != > >= < <=, and a value, such as data.sensor=front or data.ms>=1000.";

    public bool IsEquality => Operator == "=";

    /// <summary>Whether the filter compares numbers.</summary>
    public bool IsComparison => Operator is not ("=" or "!=");

    /// <summary>Splits the text at its first unescaped operator. The value has no escapes.</summary>
    /// <returns>Null if the text has no key or no operator.</returns>
    public static KeyFilter? Parse(string? text) =>
        Parts().Match(text ?? "") is { Success: true, Groups: var parts }
            ? new(UnescapeKey(parts[1].Value), parts[2].Value, parts[3].Value)
            : null;

    /// <returns>Null if one of the texts isn't a filter.</returns>
    public static List<KeyFilter>? ParseAll(IEnumerable<string?>? texts)
    {
        var filters = (texts ?? []).Select(Parse).ToList();
        return filters.Contains(null) ? null : [.. filters.OfType<KeyFilter>()];
    }

    /// <summary>In a key, a backslash escapes a comma, a character of an operator, and itself.</summary>
    public static string UnescapeKey(string key) => Escape().Replace(key, "$1");

    public override string ToString() => $"{SpecialCharacter().Replace(Key, @"\$0")}{Operator}{Value}";

    [GeneratedRegex(@"^((?>\\.|[^\\=<>!]|!(?!=))+)(!=|[<>]=?|=)(.*)\z", RegexOptions.Singleline)]
    private static partial Regex Parts();

    [GeneratedRegex(@"\\([\\,=<>!])")]
    private static partial Regex Escape();

    [GeneratedRegex(@"[\\=<>!]")]
    private static partial Regex SpecialCharacter();
}
