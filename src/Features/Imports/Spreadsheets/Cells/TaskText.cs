using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Spreadsheets.Cells;

/// <summary>Turns the description of a task into a valid id. Row keys contain it, so it must never change.</summary>
static class TaskText
{
    const int KeptCharacters = 100;

    /// <summary>
    /// Joins the lines. A text that is still too long ends in a hash, so that different texts stay apart.
    /// </summary>
    public static string ToId(string text)
    {
        var spaced = string.Concat(text.Select(c => char.IsControl(c) || char.IsWhiteSpace(c) ? ' ' : c));
        var line = string.Join(' ', spaced.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        return IdRules.IsValid(line)
            ? line
            : $"{string.Concat(line.EnumerateRunes().Take(KeptCharacters))}… {(ulong)RowKeys.Digest(line):x16}";
    }
}
