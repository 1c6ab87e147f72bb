using ExcelDataReader;
using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Features.Imports.Workbooks;

/// <summary>
/// A merged range has its value only in its first cell. A name or a date applies to every row of the range, so it is
/// repeated. A number or a duration is the total of those rows, so it isn't.
/// </summary>
sealed class MergedCells(IEnumerable<CellRange> ranges)
{
    readonly ILookup<int, CellRange> _byFirstRow = ranges.Where(r => r.ToRow > r.FromRow).ToLookup(r => r.FromRow);
    readonly Dictionary<int, (string Text, int LastRow)> _byColumn = [];

    /// <summary>Call it for each row in order. Rows and columns count from 0.</summary>
    public void Fill(int row, string[] cells)
    {
        if (_byColumn.Count > 0 && cells.Any(cell => cell.Length > 0))
            foreach (var (column, (text, lastRow)) in _byColumn)
                if (row <= lastRow && cells[column].Length == 0)
                    cells[column] = text;
        foreach (var range in _byFirstRow[row])
            if (cells.ElementAtOrDefault(range.FromColumn) is { Length: > 0 } text && !IsAmount(text))
                _byColumn[range.FromColumn] = (text, range.ToRow);
    }

    static bool IsAmount(string text) => ParsedDuration.Parse(text) is not null;
}
