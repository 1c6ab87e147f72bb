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
sealed partial class XlsxTableWriter(Stream body, IReadOnlyList<TableColumn> columns) : ITableWriter, IAsyncDisposable
{
    /// <summary>Without the header.</summary>
    public const int RowsMax = 1_048_575;

    readonly FileBufferingWriteStream _buffer = new();
    readonly Cell[] _cells = new Cell[columns.Count];
    Spreadsheet? _file;
    readonly StyleId?[] _numbers = new StyleId?[columns.Count];
    StyleId? _date,
        _time;
    int _rows;

    public string MediaType => "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet";

    public string Extension => ".xlsx";

    public async ValueTask BeginAsync(CancellationToken cancellationToken)
    {
        _file = await Spreadsheet.CreateNewAsync(_buffer, cancellationToken: cancellationToken);
        await _file.StartWorksheetAsync("Table", new WorksheetOptions { FrozenRows = 1 }, cancellationToken);
        _date = _file.AddStyle(new Style { Format = NumberFormat.Custom("yyyy-mm-dd") });
        _time = _file.AddStyle(new Style { Format = NumberFormat.Custom("yyyy-mm-dd hh:mm") });
        var bold = _file.AddStyle(new Style { Font = { Bold = true } });
        for (var i = 0; i < columns.Count; i++)
        {
            _cells[i] = new Cell(Escape(columns[i].Name), bold);
            // The cell holds the exact value. Only its display is rounded.
            if (columns[i].Decimals is not { } places)
                continue;
            var decimals = places > 0 ? "0." + new string('0', places) : "0";
            _numbers[i] = _file.AddStyle(new Style { Format = NumberFormat.Custom(decimals) });
        }
        await _file.AddRowAsync(_cells, cancellationToken);
    }

    public ValueTask WriteAsync(IReadOnlyList<object?> cells, CancellationToken cancellationToken)
    {
        if (++_rows > RowsMax)
            throw new TooManyRowsException();
        for (var i = 0; i < columns.Count; i++)
            _cells[i] = cells[i] switch
            {
                DateOnly date => new Cell(date.ToDateTime(TimeOnly.MinValue), _date),
                DateTime time => new Cell(time, _time),
                long number => new Cell(number),
                int number => new Cell(number),
                double number => new Cell(number, _numbers[i]),
                decimal number => new Cell(number, _numbers[i]),
                null => new Cell(),
                var text => new Cell(Escape($"{text}")),
            };
        return _file!.AddRowAsync(_cells, cancellationToken);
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
