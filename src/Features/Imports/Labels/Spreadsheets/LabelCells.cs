using System.Text.RegularExpressions;
using Pipeline.Contracts.Labels;
using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Features.Imports.Labels.Spreadsheets;

/// <summary>Reads the cells of a label table, however a spreadsheet program or pandas has saved them.</summary>
static partial class LabelCells
{
    /// <param name="separator">
    /// The separator between several classes in one cell, in addition to a line break. It may be empty.
    /// </param>
    /// <exception cref="FormatException">The cell is malformed.</exception>
    public static LabelAnswer ToAnswer(string cell, string question, AnswerKind kind, string separator)
    {
        if (IsError(cell))
            throw new FormatException($"It is the error {NearNames.Shown(cell)}. Fix the cell's formula.");
        // A class such as [noise] isn't a list.
        if (kind == AnswerKind.Choices && !IsList(cell))
            return new(question, kind)
            {
                Choices = [.. Split(cell, separator).Select(ToClass).Distinct().Order(StringComparer.Ordinal)],
            };
        try
        {
            // Python writes lists with single quotes.
            using var json = JsonDocument.Parse(
                cell.Contains('"', StringComparison.Ordinal) ? cell : cell.Replace('\'', '"')
            );
            return kind == AnswerKind.Choices
                ? new(question, kind)
                {
                    Choices =
                    [
                        .. json.RootElement.EnumerateArray().Select(ToChoice).Distinct().Order(StringComparer.Ordinal),
                    ],
                }
                : new(question, kind) { Regions = LabelReader.ReadRegions(json.RootElement, kind, kind.Name()) };
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new FormatException($"The cell must be {Describe(kind)}, but it is {NearNames.Shown(cell)}.");
        }
    }

    public static bool IsList(string cell) => ListStart().IsMatch(cell);

    public static string[] Split(string cell, string separator) =>
        cell.Split(["\n", separator], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    public static string Describe(AnswerKind kind) =>
        kind switch
        {
            AnswerKind.Spans => "a JSON list of [start, end, class]",
            AnswerKind.Boxes => "a JSON list of [x, y, width, height, class]",
            _ => "a class, or a JSON list of classes",
        };

    public static string ToClass(string cell) =>
        bool.TryParse(cell, out _) ? cell.ToLowerInvariant() : NormalizeNumber(cell);

    /// <summary>Writes a whole number as its digits, whether it was saved as 1.0, 1,0 or 1.0e+00.</summary>
    public static string NormalizeNumber(string cell) =>
        cell is [] || char.IsAsciiLetter(cell[0]) ? cell
        : WholeNumber().Match(CellText.Ascii(cell)) is { Success: true } whole ? whole.Groups[1].Value
        : cell.Contains("e+", StringComparison.OrdinalIgnoreCase)
        && decimal.TryParse(cell, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
        && decimal.IsInteger(number)
            ? number.ToString("0", CultureInfo.InvariantCulture)
        : cell;

    /// <summary>Whether the cell has the error of a formula, such as <c>#REF!</c>.</summary>
    public static bool IsError(string cell) => cell is ['#', .., '!'] or "#NAME?";

    /// <returns>Null if the cell is neither yes nor no.</returns>
    public static bool? ToFlag(string cell) =>
        NormalizeNumber(cell).ToLowerInvariant() switch
        {
            "true" or "yes" or "y" or "1" or "x" or "ja" or "wahr" or "是" => true,
            "false" or "no" or "n" or "0" or "" or "nein" or "falsch" or "否" => false,
            _ => null,
        };

    static string ToChoice(JsonElement item) =>
        item.ValueKind is JsonValueKind.Array or JsonValueKind.Object or JsonValueKind.Null
            ? throw new FormatException(
                "A class must be text or a number. For regions, name the column spans or boxes."
            )
            : ToClass(item.ToString().Trim());

    [GeneratedRegex("""^\[\s*(["'\[\]{]|-?[0-9.]+\s*[,\]]|true|false)""")]
    private static partial Regex ListStart();

    [GeneratedRegex(@"^(-?[0-9]+)(\.0+|,00?)?$")]
    private static partial Regex WholeNumber();
}
