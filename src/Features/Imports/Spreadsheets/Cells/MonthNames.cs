namespace Pipeline.Features.Imports.Spreadsheets.Cells;

/// <summary>
/// Month names in English, German, French, Spanish, Italian, Portuguese and Dutch. They are matched by prefix, so
/// abbreviations work too.
/// </summary>
static class MonthNames
{
    static readonly string[][] Prefixes =
    [
        ["jan", "jän", "gen", "ene"],
        ["feb", "fév", "fev"],
        ["mar", "mär", "mrz", "maa", "mrt"],
        ["apr", "avr", "abr"],
        ["may", "mai", "mag", "mei"],
        ["jun", "juin", "giu"],
        ["jul", "juil", "lug"],
        ["aug", "aoû", "aou", "ago"],
        ["sep", "set"],
        ["oct", "okt", "ott", "out"],
        ["nov"],
        ["dec", "dez", "déc", "dic"],
    ];

    /// <returns>1 to 12, or 0 if the word isn't a month.</returns>
    public static int Find(string word) =>
        Array.FindIndex(Prefixes, month => month.Any(b => word.StartsWith(b, StringComparison.OrdinalIgnoreCase))) + 1;
}
