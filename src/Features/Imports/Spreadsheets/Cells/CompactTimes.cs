namespace Pipeline.Features.Imports.Spreadsheets.Cells;

/// <summary>
/// Dates and times that are only digits, such as <c>261116</c> and <c>1730</c>. They could be any number, so they are
/// read as dates and times only if the request's parameters say so.
/// </summary>
static class CompactTimes
{
    /// <returns><c>26/11/16</c> for <c>261116</c>, or null for any other form.</returns>
    public static string? ToDate(string text) =>
        text.Length == 6 && text.All(char.IsAsciiDigit) ? $"{text[..2]}/{text[2..4]}/{text[4..]}" : null;

    /// <returns><c>9:00</c> for <c>9</c>, <c>17:30</c> for <c>1730</c>, or null for any other form.</returns>
    public static string? ToClock(string text) =>
        text.Length is 0 or > 4 || !text.All(char.IsAsciiDigit) ? null
        : text.Length <= 2 ? $"{text}:00"
        : $"{text[..^2]}:{text[^2..]}";
}
