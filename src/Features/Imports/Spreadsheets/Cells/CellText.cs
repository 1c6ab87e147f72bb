namespace Pipeline.Features.Imports.Spreadsheets.Cells;

/// <summary>Removes the padding and escaping that programs add to cells.</summary>
static class CellText
{
    /// <summary>Values that mean "empty".</summary>
    static readonly HashSet<string> Placeholders = new(StringComparer.OrdinalIgnoreCase)
    {
        "-",
        "–",
        "—",
        "n/a",
        "#n/a",
        "nan",
        "null",
    };

    /// <returns>Empty if the cell has no value.</returns>
    public static string Clean(string cell)
    {
        var (start, end) = (0, cell.Length);
        while (start < end && IsPadding(cell[start]))
            start++;
        while (end > start && IsPadding(cell[end - 1]))
            end--;
        var text = CsvText.Unescape(IdText.Normal(cell[start..end]));
        return Placeholders.Contains(text) ? "" : text;
    }

    /// <summary>
    /// Converts full-width characters and digits of other scripts to ASCII. Use it for numbers and times, not for
    /// names.
    /// </summary>
    public static string Ascii(string text) =>
        System.Text.Ascii.IsValid(text) ? text : string.Concat(text.Select(Ascii));

    static char Ascii(char c) =>
        c is >= '！' and <= '～' ? (char)(c - '！' + '!')
        : char.IsDigit(c) ? (char)('0' + CharUnicodeInfo.GetDecimalDigitValue(c))
        : c;

    static bool IsPadding(char c) =>
        char.IsWhiteSpace(c) || char.IsControl(c) || char.GetUnicodeCategory(c) == UnicodeCategory.Format;
}
