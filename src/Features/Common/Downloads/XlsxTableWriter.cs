using System.Text.RegularExpressions;
using Microsoft.AspNetCore.WebUtilities;
using SpreadCheetah;
using SpreadCheetah.Styling;
using SpreadCheetah.Worksheets;

namespace Pipeline.Features.Common.Downloads;

sealed class TooManyRowsException()
    : Exception($"The export has more than the {XlsxTableWriter.RowsMax} rows that fit in an XLSX sheet.");

/// <summary>
/// Writes typed cells, so text is never a formula, and numbers and dates work in every locale. XLSX has its index at
/// the end, so the file is buffered (on disk if it's large) and sent when it's complete.
/// </summary>
sealed partial class XlsxTableWriter(Stream body, IReadOnlyList<TableColumn> columns, SummarySheet? summary = null)
    : ITableWriter,
        IAsyncDisposable
{
    /// <summary>Without the header.</summary>
    public const int RowsMax = 1_048_575;

    readonly FileBufferingWriteStream _buffer = new();
    Cell[] _cells = [];
    Spreadsheet? _file;
    StyleId?[] _numbers = [];
    StyleId? _date,
        _time,
        _bold;
    int _rows;

    public string MediaType => "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet";

    public string Extension => ".xlsx";

    public async ValueTask BeginAsync(CancellationToken cancellationToken)
    {
        _file = await Spreadsheet.CreateNewAsync(_buffer, cancellationToken: cancellationToken);
        _date = _file.AddStyle(new Style { Format = NumberFormat.Custom("yyyy-mm-dd") });
        _time = _file.AddStyle(new Style { Format = NumberFormat.Custom("yyyy-mm-dd hh:mm") });
        _bold = _file.AddStyle(new Style { Font = { Bold = true } });
        await StartSheetAsync("Table", columns, cancellationToken);
    }

    async ValueTask StartSheetAsync(string name, IReadOnlyList<TableColumn> header, CancellationToken cancellationToken)
    {
        var options = new WorksheetOptions { FrozenRows = 1 };
        foreach (var (i, column) in header.Index().Where(column => column.Item.Width is not null))
            options.Column(i + 1).Width = column.Width;
        await _file!.StartWorksheetAsync(name, options, cancellationToken);
        _numbers = NumberStyles(header, isBold: false);
        _cells = [.. header.Select(column => new Cell(Escape(column.Name), _bold))];
        await _file.AddRowAsync(_cells, cancellationToken);
    }

    /// <summary>A cell holds the exact value. Only its display is rounded.</summary>
    StyleId?[] NumberStyles(IReadOnlyList<TableColumn> header, bool isBold) =>
        [
            .. header.Select(column =>
                column.Decimals is { } places
                    ? _file!.AddStyle(
                        new Style
                        {
                            Format = NumberFormat.Custom(places > 0 ? "0." + new string('0', places) : "0"),
                            Font = { Bold = isBold },
                        }
                    )
                    : null
            ),
        ];

    public ValueTask WriteAsync(IReadOnlyList<object?> cells, CancellationToken cancellationToken) =>
        ++_rows > RowsMax ? throw new TooManyRowsException() : AddRowAsync(cells, textStyle: null, cancellationToken);

    ValueTask AddRowAsync(IReadOnlyList<object?> cells, StyleId? textStyle, CancellationToken cancellationToken)
    {
        for (var i = 0; i < _cells.Length; i++)
            _cells[i] = cells[i] switch
            {
                DateOnly date => new Cell(date.ToDateTime(TimeOnly.MinValue), _date),
                DateTime time => new Cell(time, _time),
                long number => new Cell(number),
                int number => new Cell(number),
                double number => new Cell(number, _numbers[i]),
                decimal number => new Cell(number, _numbers[i]),
                null => new Cell(),
                var text => new Cell(Escape($"{text}"), textStyle),
            };
        return _file!.AddRowAsync(_cells, cancellationToken);
    }

    async ValueTask WriteSummaryAsync(SummarySheet sheet, CancellationToken cancellationToken)
    {
        await StartSheetAsync(sheet.Name, sheet.Columns, cancellationToken);
        foreach (var row in sheet.Rows)
            await AddRowAsync(row, textStyle: null, cancellationToken);
        _numbers = NumberStyles(sheet.Columns, isBold: true);
        await AddRowAsync(sheet.Total, _bold, cancellationToken);
        await _file!.AddRowAsync(Array.Empty<Cell>(), cancellationToken);
        foreach (var note in sheet.Notes)
            await _file.AddRowAsync(new[] { new Cell(Escape(note)) }, cancellationToken);
    }

    /// <summary>
    /// A character that XML forbids would corrupt the file, so it's written as _xHHHH_. So is the first underscore of
    /// text that looks like such an escape (ECMA-376, part 1, type ST_Xstring).
    /// </summary>
    static string Escape(string text) => NeedsEscape().Replace(text, c => $"_x{(int)c.Value[0]:X4}_");

    [GeneratedRegex(@"[\uFFFE\uFFFF]|_(?=x[0-9A-Fa-f]{4}[_\uFFFE\uFFFF])")]
    private static partial Regex NeedsEscape();

    public ValueTask EndPageAsync(CancellationToken cancellationToken) => ValueTask.CompletedTask;

    public async ValueTask EndAsync(CancellationToken cancellationToken)
    {
        if (summary is not null)
            await WriteSummaryAsync(summary, cancellationToken);
        await _file!.FinishAsync(cancellationToken);
        await _buffer.DrainBufferAsync(body, cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        if (_file is not null)
            await _file.DisposeAsync();
        await _buffer.DisposeAsync();
    }
}
