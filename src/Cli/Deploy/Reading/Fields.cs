using System.Text.RegularExpressions;
using Pipeline.Hosting.Yaml;

namespace Pipeline.Cli.Deploy.Reading;

/// <summary>Reads the known fields of a YAML mapping. Invalid values are reported and treated as missing.</summary>
sealed partial class Fields
{
    readonly Dictionary<string, Node> _values = [];
    readonly Problems _problems;

    public Fields(string name, Node node, IReadOnlyCollection<string> known, Problems problems, string kind = "field")
    {
        _problems = problems;
        if (node is { Fields: null, IsEmpty: false })
            problems.Add(
                node.Line,
                "invalid_value",
                $"{name} is {Describe(node)}. Write a mapping with some of {string.Join(", ", known)}."
            );
        foreach (var (field, value) in node.Fields ?? [])
            if (field is "password" or "token")
                problems.AddSecretError(value.Line, field);
            else if (
                problems.ResolveName(value.Line, kind, field, known) is { } knownField
                && (knownField == field || !node.Fields!.ContainsKey(knownField))
            )
                _values[knownField] = value;
        Lines = new Lines(node.Line, _values.ToDictionary(v => v.Key, v => v.Value.Line));
    }

    public Lines Lines { get; }

    /// <summary>Gets the field's value, or an empty node if the field is missing.</summary>
    public Node this[string field] => _values.GetValueOrDefault(field) ?? new Node(Lines.Start, 0);

    public bool Has(string field) => _values.ContainsKey(field);

    public string? ReadText(string field, string expected, Func<string, bool> isValid)
    {
        if (!Has(field))
            return null;
        if (this[field].Text is { } text && isValid(text))
            return text;
        _problems.Add(Lines[field], "invalid_value", $"{field} is {Describe(this[field])}. Write {expected}.");
        return null;
    }

    public int? ReadNumber(string field, int max) =>
        (int?)Parse(
            ReadText(field, $"a whole number from 1 to {max}", t =>
                t.All(char.IsAsciiDigit) && Parse(t) is >= 1 and var n && n <= max
            )
        );

    /// <summary>Reads known names from a list or a comma-separated string.</summary>
    public List<string>? ReadNames(string field, string kind, IReadOnlyCollection<string> known)
    {
        if (!Has(field))
            return null;
        var items = this[field].Items ?? [this[field]];
        List<string?> names =
        [
            .. from item in items
            from name in (item.Text ?? "").Split(',', StringSplitOptions.TrimEntries)
            select name.Length == 0 ? "" : _problems.ResolveName(item.Line, kind, name, known),
        ];
        if (names.Count > 0 && !names.Contains(""))
            return [.. names.OfType<string>().Distinct()];
        _problems.Add(
            Lines[field],
            "invalid_value",
            $"{field} is not a list of names. Remove it, or write a list such as [{known.First()}]."
        );
        return null;
    }

    public Resources ReadResources(string field)
    {
        var fields = new Fields(field, this[field], ["cpu", "memory"], _problems);
        return new Resources(
            ParseCores(
                fields.ReadText("cpu", "a number of cores such as 2, 0.5 or 500m, in steps of 0.01", t =>
                    ParseCores(t) is >= 0.01m and <= 100_000 and var c && c % 0.01m == 0
                )
            ),
            ParseMiB(fields.ReadText("memory", "a size with a unit, such as 512Mi or 2Gi", t => ParseMiB(t) > 0)),
            fields.Lines
        );
    }

    static decimal? ParseCores(string? text) => text is [.. var number, 'm'] ? Parse(number) / 1000 : Parse(text);

    /// <summary>Parses a size. Units are powers of 1024, as in Compose and systemd.</summary>
    static long? ParseMiB(string? text) =>
        Size().Match(text ?? "") is { Success: true, Groups: var parts }
            ? (long?)(Parse(parts[1].Value) * (1 << (10 * "MGT".IndexOf(char.ToUpperInvariant(parts[2].Value[0])))))
            : null;

    static decimal? Parse(string? text) =>
        decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    static string Describe(Node node) =>
        node.Text is { } text
            ? text.Contains("password", StringComparison.OrdinalIgnoreCase)
                ? "a text"
                : Problems.Quote(text)
            : node.Items is not null
                ? "a list"
                : node.Fields is not null
                    ? "a mapping"
                    : "empty";

    [GeneratedRegex(@"^([0-9.]{1,9}) ?([MGT])i?B?\z", RegexOptions.IgnoreCase)]
    private static partial Regex Size();
}
