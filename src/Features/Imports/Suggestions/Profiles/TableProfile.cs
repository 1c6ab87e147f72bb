using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Spreadsheets;

namespace Pipeline.Features.Imports.Suggestions.Profiles;

/// <summary>The first rows of a table, column by column. The header is found by its content too.</summary>
sealed record TableProfile(TableRows Rows, IReadOnlyList<ColumnProfile> Columns)
{
    /// <summary>Wider tables aren't profiled, because columns are compared in pairs.</summary>
    const int ColumnsMax = 200;

    const int RowsMax = 5000,
        CellsMax = 200_000,
        CharactersMax = 4 * 1024 * 1024;

    public TableProfile(TableRows rows, IReadOnlyList<string> names, List<TableRow> sample)
        : this(rows, [.. names.Select((name, i) => new ColumnProfile(i, name, sample.ConvertAll(row => row.At(i))))])
    { }

    public int RowCount => Columns is [var first, ..] ? first.Cells.Count : 0;

    public ColumnProfile? At(int? index) => index < Columns.Count ? Columns[index.Value] : null;

    /// <param name="planned">The header row of a table that can be read as work.</param>
    /// <returns>Null if the table has too many columns, or is malformed. The importer reports the latter.</returns>
    public static async Task<TableProfile?> ReadAsync(
        ImportFile file,
        TableMapping mapping,
        int? planned,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var rows = await TableRows.OpenAsync(file, 0, _ => 0, keepsLists: true, cancellationToken, RowsMax);
            if (rows.Columns.Count > ColumnsMax)
                return null;
            List<TableRow> sample = [];
            var (cells, characters) = (0, 0);
            await foreach (var row in rows.ReadAsync(file, cancellationToken).Take(RowsMax))
            {
                sample.Add(row);
                (cells, characters) = (cells + rows.Columns.Count, characters + row.Cells.Sum(cell => cell.Length));
                if (cells > CellsMax || characters > CharactersMax)
                    break;
            }
            if (
                rows.Header is not null
                && (mapping.HeaderRow ?? HeaderFinder.Find(sample, mapping, planned)) is > 0 and var number
            )
            {
                rows = await TableRows.OpenAsync(file, number, _ => 0, keepsLists: true, cancellationToken);
                var header = sample.Find(row => row.Number == number).Cells ?? [];
                // Also remove repeats of the header, which occur if several files were concatenated.
                sample.RemoveAll(row => row.Number <= number || row.Cells.SequenceEqual(header));
            }
            return new(rows, rows.Columns, sample);
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>
    /// How a parameter refers to the column: by its name if that is clear, and otherwise by its number.
    /// </summary>
    public string IdOf(ColumnProfile column, bool isInList = false) =>
        column.Name is { Length: > 0 } name
        && name == name.Trim()
        && (name == NearNames.Shown(name) || Rows.Header is null)
        && !(isInList && name.Contains(','))
        && Rows.Columns.Count(other => other == name) == 1
            ? name
            : $"{column.Index + 1}";
}
