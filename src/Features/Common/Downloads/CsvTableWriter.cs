using System.IO.Pipelines;
using System.Text.RegularExpressions;

namespace Pipeline.Features.Common.Downloads;

/// <summary>The dialect of a CSV file.</summary>
/// <param name="ForSpreadsheet">
/// Adds a byte order mark (spreadsheets don't detect UTF-8 without it), rounds numbers and escapes formulas. Otherwise
/// text and numbers are written exactly as stored.
/// </param>
readonly record struct CsvStyle(char Separator, char Decimal, bool ForSpreadsheet)
{
    /// <summary>Whether text that a spreadsheet would run as a formula gets an apostrophe.</summary>
    public bool EscapeFormulas { get; init; } = ForSpreadsheet;
}

/// <summary>Writes RFC 4180: a header, CRLF, and quotes where needed. Null is an empty field.</summary>
sealed partial class CsvTableWriter(PipeWriter pipe, IReadOnlyList<TableColumn> columns, CsvStyle style) : ITableWriter
{
    /// <summary>Some spreadsheets split on semicolons or tabs, whichever separator the file uses.</summary>
    static readonly char[] Quoted = [',', ';', '\t', '"', '\r', '\n'];

    public string MediaType => "text/csv; charset=utf-8; header=present";

    public string Extension => ".csv";

    public ValueTask BeginAsync(CancellationToken cancellationToken)
    {
        if (style.ForSpreadsheet)
            Encoding.UTF8.GetBytes("\uFEFF", pipe);
        WriteLine(columns.Select(c => Quote(Text(c.Name, decimals: 0), isNumber: false)));
        return ValueTask.CompletedTask;
    }

    public ValueTask WriteAsync(IReadOnlyList<object?> cells, CancellationToken cancellationToken)
    {
        WriteLine(
            cells.Select((cell, i) => Quote(Text(cell, columns[i].Decimals), isNumber: cell is double or decimal))
        );
        return ValueTask.CompletedTask;
    }

    public async ValueTask EndPageAsync(CancellationToken cancellationToken) =>
        await pipe.FlushAsync(cancellationToken);

    public ValueTask EndAsync(CancellationToken cancellationToken) => ValueTask.CompletedTask;

    void WriteLine(IEnumerable<string> fields) =>
        Encoding.UTF8.GetBytes(string.Join(style.Separator, fields) + "\r\n", pipe);

    string Text(object? cell, int? decimals)
    {
        switch (cell)
        {
            case string text:
                return style.EscapeFormulas ? EscapeEmbeddedFormulas(Formulas.Escape(text)) : text;
            case DateTime time:
                return time.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
            case DateOnly date:
                return date.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
            case double number:
                var shown =
                    style.ForSpreadsheet && decimals is { } places && Math.Abs(number) < 1e15
                        ? Math.Round(Decimals.AsWritten(number), places, MidpointRounding.AwayFromZero)
                            .ToString("0.####", CultureInfo.InvariantCulture)
                        : number.ToString(CultureInfo.InvariantCulture);
                return shown.Replace('.', style.Decimal);
            case decimal exact:
                return exact.ToString(CultureInfo.InvariantCulture).Replace('.', style.Decimal);
            default:
                return Convert.ToString(cell, CultureInfo.InvariantCulture) ?? "";
        }
    }

    /// <summary>
    /// A spreadsheet that splits on a different separator finds cells inside the text, even if it's quoted. Formulas
    /// in those cells need an apostrophe too.
    /// </summary>
    string EscapeEmbeddedFormulas(string text) =>
        EmbeddedFormula().Replace(text, m => m.Value[0] == style.Separator ? m.Value : $"{m.Value}'");

    [GeneratedRegex("""[,;\t\r\n][ "]*(?=[=+\-@＝＋－＠])""")]
    private static partial Regex EmbeddedFormula();

    string Quote(string text, bool isNumber) =>
        (isNumber ? !text.Contains(style.Separator, StringComparison.Ordinal) : text.IndexOfAny(Quoted) < 0)
            ? text
            : $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
}
