using System.Buffers;

namespace Pipeline.Features.Mirror;

enum CellKind
{
    Text,
    Json,

    /// <summary>Never null.</summary>
    Time,
}

sealed record PageColumn(string Name, CellKind Kind = CellKind.Text);

/// <summary>Rows, stored as columns of UTF-8 in buffers that are reused. Add each row's cells from left to right.</summary>
/// <remarks>With an object for each cell, the garbage collector would take a third of a download's time.</remarks>
sealed class ColumnPage(PageColumn[] columns)
{
    readonly Cells[] _cells = [.. columns.Select(_ => new Cells())];
    int _next;

    sealed class Cells
    {
        public ArrayBufferWriter<byte> Bytes { get; } = new();

        /// <summary>The length of null is -1.</summary>
        public List<(int Start, int Length)> Texts { get; } = [];

        public List<DateTime> Times { get; } = [];
    }

    public PageColumn[] Columns => columns;

    public int Rows { get; private set; }

    public ColumnPage Add(DateTime time)
    {
        Advance().Times.Add(time);
        return this;
    }

    public ColumnPage Add(string? text)
    {
        var cells = Advance();
        cells.Texts.Add((cells.Bytes.WrittenCount, text is null ? -1 : (int)Encoding.UTF8.GetBytes(text, cells.Bytes)));
        return this;
    }

    public ColumnPage AddUtf8(ReadOnlySpan<byte> text)
    {
        var cells = Advance();
        cells.Texts.Add((cells.Bytes.WrittenCount, text.Length));
        cells.Bytes.Write(text);
        return this;
    }

    public List<DateTime> GetTimes(int column) => _cells[column].Times;

    public ReadOnlyMemory<byte>? GetText(int column, int row)
    {
        var (start, length) = _cells[column].Texts[row];
        return length < 0 ? default(ReadOnlyMemory<byte>?) : _cells[column].Bytes.WrittenMemory.Slice(start, length);
    }

    public void Clear()
    {
        foreach (var cells in _cells)
        {
            cells.Bytes.ResetWrittenCount();
            cells.Texts.Clear();
            cells.Times.Clear();
        }
        Rows = 0;
    }

    Cells Advance()
    {
        var cells = _cells[_next];
        if (++_next == _cells.Length)
            (_next, Rows) = (0, Rows + 1);
        return cells;
    }
}
