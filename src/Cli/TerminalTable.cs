using Spectre.Console;

namespace Pipeline.Cli;

/// <summary>
/// Prints rows on a terminal. If the table is too wide, its empty columns are only named below it. If it is still too
/// wide, each value gets its own line.
/// </summary>
static class TerminalTable
{
    /// <summary>Users copy these columns into other commands, so they are never wrapped.</summary>
    static readonly string[] NoWrapColumns = ["id", "position", "fingerprint", "task", "request", "head"];

    /// <summary>A longer word may be split, so that one long value doesn't change the layout.</summary>
    const int WordLengthMax = 20;

    /// <summary>A column's padding, and the border on its left.</summary>
    const int Gap = 3;

    sealed record Column(string Heading, string[] Cells)
    {
        public int FullWidth { get; } = Cells.Append(Heading).Max(text => text.GetCellWidth());

        public int MinWidth =>
            NoWrapColumns.Contains(Heading)
                ? FullWidth
                : Cells
                    .Append(Heading)
                    .SelectMany(text => text.Split(' '))
                    .Max(word => Math.Min(WordLengthMax, word.GetCellWidth()));
    }

    public static void Write(IAnsiConsole console, string[] headings, IReadOnlyList<string[]> rows)
    {
        // The terminal wraps these lines itself, so a long value can be copied in one piece.
        var lines = console.Profile.Out.Writer;
        if (rows.Count == 0)
        {
            lines.WriteLine("None.");
            return;
        }
        List<Column> columns = [.. headings.Select((heading, i) => new Column(heading, [.. rows.Select(r => r[i])]))];
        int GetSpareWidth() => console.Profile.Width - 1 - columns.Sum(column => Gap + column.MinWidth);
        var empty = GetSpareWidth() < 0 ? columns.FindAll(column => column.Cells.All(text => text == "")) : [];
        columns.RemoveAll(empty.Contains);
        if (GetSpareWidth() is >= 0 and var spare)
            console.Write(ToTable(columns, rows.Count, spare));
        else
            WriteLines(lines, columns, rows.Count);
        if (empty.Count > 0)
            lines.WriteLine($"Empty: {string.Join(", ", empty.Select(column => column.Heading))}");
    }

    /// <summary>Sets the widths, because Spectre would narrow the widest columns even if that splits their words.</summary>
    static Table ToTable(List<Column> columns, int rowCount, int spareWidth)
    {
        int[] widths = [.. columns.Select(column => column.MinWidth)];
        // Each column gets an equal share of the rest. Those that need less go first, and leave more for the others.
        var byNeed = columns.Index().OrderBy(column => column.Item.FullWidth - widths[column.Index]).ToList();
        foreach (var (done, (i, column)) in byNeed.Index())
        {
            var extra = Math.Min(column.FullWidth - widths[i], spareWidth / (columns.Count - done));
            (widths[i], spareWidth) = (widths[i] + extra, spareWidth - extra);
        }
        var table = new Table().Border(TableBorder.Simple);
        foreach (var (column, width) in columns.Zip(widths))
            table.AddColumn(new TableColumn(new Text(column.Heading)) { Width = width });
        for (var row = 0; row < rowCount; row++)
            table.AddRow(columns.Select(column => new Text(column.Cells[row])));
        return table;
    }

    static void WriteLines(TextWriter lines, List<Column> columns, int rowCount)
    {
        var indent = columns.Max(column => column.Heading.Length) + 2;
        for (var row = 0; row < rowCount; row++)
        {
            foreach (var column in columns)
                lines.WriteLine(column.Heading.PadRight(indent) + column.Cells[row]);
            lines.WriteLine();
        }
    }
}
