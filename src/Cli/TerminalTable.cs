using Spectre.Console;
using Spectre.Console.Rendering;

namespace Pipeline.Cli;

/// <summary>
/// Arranges rows for a terminal. If the table is too wide, it loses its empty columns. If it is still too wide, each
/// value gets its own line.
/// </summary>
static class TerminalTable
{
    /// <summary>Users copy these columns into other commands, so they are never wrapped.</summary>
    static readonly string[] NoWrapColumns = ["id", "position", "fingerprint", "task", "request", "head"];

    /// <summary>A longer word may be split, so that one long value doesn't change the layout.</summary>
    const int WordLengthMax = 20;

    /// <summary>A column's padding, and the border on its left.</summary>
    const int Gap = 3;

    public static IRenderable Arrange(string[] headings, IReadOnlyList<string[]> rows, int width)
    {
        int MinWidth(int column) =>
            rows.Select(row => row[column])
                .Append(headings[column])
                .Max(text =>
                    NoWrapColumns.Contains(headings[column])
                        ? text.GetCellWidth()
                        : Math.Min(WordLengthMax, text.Split(' ').Max(word => word.GetCellWidth()))
                );
        bool Fits(int[] columns) => columns.Sum(column => Gap + MinWidth(column)) < width;

        int[] all = [.. Enumerable.Range(0, headings.Length)];
        if (Fits(all))
            return ToTable(headings, rows, all);
        var filled = Array.FindAll(all, column => rows.Any(row => row[column] != ""));
        return filled is [] ? new Text($"No rows.{Environment.NewLine}")
            : Fits(filled) ? ToTable(headings, rows, filled)
            : ToLines(headings, rows);
    }

    static Table ToTable(string[] headings, IReadOnlyList<string[]> rows, int[] columns)
    {
        var table = new Table().Border(TableBorder.Simple);
        foreach (var heading in columns.Select(column => headings[column]))
            table.AddColumn(new TableColumn(new Text(heading)) { NoWrap = NoWrapColumns.Contains(heading) });
        foreach (var row in rows)
            table.AddRow(columns.Select(column => new Text(row[column])));
        return table;
    }

    static Grid ToLines(string[] headings, IReadOnlyList<string[]> rows)
    {
        var grid = new Grid().AddColumn(new GridColumn().NoWrap()).AddColumn();
        foreach (var row in rows)
        {
            foreach (var (heading, text) in headings.Zip(row).Where(cell => cell.Second != ""))
                grid.AddRow(new Text(heading), new Text(text));
            grid.AddEmptyRow();
        }
        return grid;
    }
}
