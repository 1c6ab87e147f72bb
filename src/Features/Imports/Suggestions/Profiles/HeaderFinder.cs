using Pipeline.Features.Imports.Spreadsheets;

namespace Pipeline.Features.Imports.Suggestions.Profiles;

/// <summary>Finds the row with the column names by its content, whatever the language.</summary>
static class HeaderFinder
{
    /// <param name="rows">The first rows of the file.</param>
    /// <param name="planned">The header row by the importer's rules, if they can read the table.</param>
    /// <returns>The number of the header row, or 0 if the table has none.</returns>
    public static int Find(List<TableRow> rows, TableMapping mapping, int? planned)
    {
        static int Filled(TableRow row) => row.Cells.Count(cell => cell.Length > 0);
        int Named(TableRow row) =>
            row
                .Cells.Distinct()
                .Count(cell =>
                    cell.Any(char.IsLetter)
                    && (
                        mapping.ChosenColumns.Contains(cell)
                        || (
                            ColumnProfile.ContentOf(cell, NameHint.None) == Content.Words
                            && cell.Length < 60
                            && NameHints.Of(cell) != NameHint.None
                        )
                    )
                );
        if (rows.Count == 0)
            return 0;
        // Skip titles, which have fewer cells than the table. The first wide row isn't always the header, because a
        // block such as "Name, Month" may come before it.
        var width = rows.Select(Filled).Order().ElementAt(rows.Count / 2);
        var wide = rows.Take(TableRows.HeadRows)
            .Where(row => Filled(row) >= Math.Max(2, width * 0.6))
            .DefaultIfEmpty(rows[0])
            .ToList();
        var first = wide.Where(row => row.Number == planned).DefaultIfEmpty(wide[0]).First();
        var named = wide.SkipLast(1)
            .Where(row => !HasTimes(row) && Named(row) * 2 >= Filled(row))
            .DefaultIfEmpty(first)
            .MaxBy(Named);
        var header = planned is null && Named(named) > Named(first) + 1 && !IsData(named, rows) ? named : first;
        return IsData(header, rows) && !header.Cells.Any(c => c.Any(char.IsLetter) && mapping.ChosenColumns.Contains(c))
            ? 0
            : planned ?? header.Number;
    }

    static bool HasTimes(TableRow row) =>
        row.Cells.Any(cell => ColumnProfile.ContentOf(cell, NameHint.None) > Content.Numbers);

    /// <summary>
    /// Whether the row's cells look like those below them. Text above dates or numbers is a column name.
    /// </summary>
    static bool IsData(TableRow candidate, List<TableRow> rows)
    {
        var below = rows.Where(row => row.Number > candidate.Number && !row.Cells.SequenceEqual(candidate.Cells))
            .Take(ColumnProfile.ParsedMax)
            .ToList();
        var balance = 0;
        foreach (var (index, cell) in candidate.Cells.Index().Where(c => ColumnProfile.IsValue(c.Item)))
        {
            var column = new ColumnProfile(index, "", below.ConvertAll(row => row.At(index)));
            var content = ColumnProfile.ContentOf(cell, NameHint.None);
            if (column.Values.Contains(cell) || (content == column.Content && content >= Content.Numbers))
                balance++;
            else if (column.Content >= Content.Numbers && content != column.Content)
                balance -= 2;
            else if (
                cell.All(c => char.IsLetter(c) || c is ' ' or '_')
                && content == Content.Words
                && NameHints.Of(cell) != NameHint.None
            )
                return false;
        }
        return balance > 0;
    }
}
