using System.Globalization;
using System.IO.Compression;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Xml;
using System.Xml.Linq;
using CsvHelper;
using CsvHelper.Configuration;
using Pipeline.Features.Common.Downloads;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Hosting.Http;

namespace Pipeline.Unit.Tests.Features.Statistics.Exports;

/// <summary>An id can contain anything. Every export format must keep it as the same text.</summary>
public sealed partial class TableWriterFuzzTests
{
    static readonly TableColumn[] Columns = [new("before"), new("text"), new("after", 2)];

    static readonly string[] Ids =
    [
        "ann",
        "=1+1",
        " +49 30 1234",
        "a;=HYPERLINK(\"x\")",
        "a,-1;@b|=2",
        "\"quoted\" 'text'",
        "<f>1</f>&amp;",
        "_x0041_ é😀\uFFFF",
        "_x0041\uFFFF",
    ];

    [Fact]
    public Task A_CSV_for_programs_preserves_any_text() =>
        Fuzz.StreamAsync(
            Ids.Select(Encoding.UTF8.GetBytes),
            async bytes =>
            {
                if (IdOf(bytes) is not { } id)
                    return false;
                foreach (var separator in (char[])[',', ';', '\t'])
                {
                    var row = Row(await WriteAsync(id, separator, forSpreadsheet: false), separator);
                    Assert.Equal((3, "x", id, Number(separator)), (row.Length, row[0], row[1], row[^1]));
                }
                return true;
            },
            inputs: 500
        );

    /// <summary>Some spreadsheets split on their locale's separator, whichever one the file uses.</summary>
    [Fact]
    public Task No_spreadsheet_finds_a_formula_in_a_CSV_with_any_separator() =>
        Fuzz.StreamAsync(
            Ids.Select(Encoding.UTF8.GetBytes),
            async bytes =>
            {
                if (IdOf(bytes) is not { } id)
                    return false;
                foreach (var written in (char[])[',', ';', '\t'])
                {
                    var csv = await WriteAsync(id, written, forSpreadsheet: true);
                    Assert.Equal(
                        id.Replace("'", "", StringComparison.Ordinal),
                        Row(csv, written)[1].Replace("'", "", StringComparison.Ordinal)
                    );
                    foreach (var read in (char[])[',', ';', '\t'])
                        Assert.DoesNotContain(Cells(csv, read), IsFormula);
                }
                return true;
            },
            inputs: 500
        );

    [Fact]
    public Task An_XLSX_sheet_preserves_any_text_and_has_no_formula() =>
        Fuzz.StreamAsync(
            Ids.Select(Encoding.UTF8.GetBytes),
            async bytes =>
            {
                if (IdOf(bytes) is not { } id)
                    return false;
                var sheet = await SheetAsync(id);
                Assert.DoesNotContain(sheet.Descendants(), e => e.Name.LocalName == "f");
                var cell = sheet.Descendants().Where(e => e.Name.LocalName == "t").ElementAt(Columns.Length + 1);
                Assert.Equal(id, Unescaped(cell.Value));
                return true;
            },
            inputs: 500
        );

    [Fact]
    public Task JSON_preserves_any_text() => Fuzz.StreamAsync(Ids.Select(Encoding.UTF8.GetBytes), async bytes =>
        {
            if (IdOf(bytes) is not { } id)
                return false;
            var body = new MemoryStream();
            var pipe = PipeWriter.Create(body);
            await WriteAsync(new JsonTableWriter(pipe, Columns), id);
            await pipe.FlushAsync();
            using var json = JsonDocument.Parse(body.ToArray());
            Assert.Equal(id, json.RootElement[0].GetProperty("text").GetString());
            return true;
        });

    /// <returns>Null if the bytes aren't a valid id.</returns>
    static string? IdOf(byte[] bytes) => Encoding.UTF8.GetString(bytes) is var id && IdRules.IsValid(id) ? id : null;

    static string Number(char separator) => separator == ';' ? "-1,5" : "-1.5";

    static async Task<string> WriteAsync(string id, char separator, bool forSpreadsheet)
    {
        var body = new MemoryStream();
        var style = new CsvStyle(separator, separator == ';' ? ',' : '.', forSpreadsheet);
        await WriteAsync(new CsvTableWriter(PipeWriter.Create(body), Columns, style), id);
        return Encoding.UTF8.GetString(body.ToArray()).TrimStart('\uFEFF');
    }

    static async Task WriteAsync(ITableWriter table, string id)
    {
        await table.BeginAsync(default);
        await table.WriteAsync(["x", id, -1.5], default);
        await table.EndPageAsync(default);
        await table.EndAsync(default);
    }

    /// <returns>The cells of the row after the header.</returns>
    static string[] Row(string csv, char separator)
    {
        using var rows = new CsvParser(
            new StringReader(csv),
            new CsvConfiguration(CultureInfo.InvariantCulture) { Delimiter = $"{separator}", BadDataFound = null }
        );
        Assert.True(rows.Read() && rows.Read());
        return rows.Record!;
    }

    /// <summary>The cells as a spreadsheet sees them: a quote counts only at the start of a cell.</summary>
    static List<string> Cells(string csv, char separator)
    {
        var (cells, isQuoted, isStart) = (new List<string> { "" }, false, true);
        for (var i = 0; i < csv.Length; i++)
        {
            var c = csv[i];
            if (isQuoted && c == '"' && csv[i + 1] == '"')
                cells[^1] += csv[++i];
            else if (c == '"' && (isQuoted || isStart))
                (isQuoted, isStart) = (!isQuoted, false);
            else if (!isQuoted && (c == separator || c is '\r' or '\n'))
            {
                cells.Add("");
                isStart = true;
            }
            else
            {
                cells[^1] += c;
                isStart = false;
            }
        }
        return cells;
    }

    /// <summary>A signed number isn't a formula.</summary>
    static bool IsFormula(string cell) =>
        cell.Trim(' ', '\t', '\r', '\n') is ['=' or '+' or '-' or '@' or '＝' or '＋' or '－' or '＠', ..] text
        && !double.TryParse(text.Replace(',', '.'), NumberStyles.Float, CultureInfo.InvariantCulture, out _);

    /// <summary>Parses as strictly as spreadsheets do: one character that XML forbids corrupts the file.</summary>
    static async Task<XDocument> SheetAsync(string id)
    {
        var body = new MemoryStream();
        await using (var table = new XlsxTableWriter(body, Columns))
            await WriteAsync(table, id);
        using var file = new ZipArchive(new MemoryStream(body.ToArray()));
        using var sheet = file.GetEntry("xl/worksheets/sheet1.xml")!.Open();
        using var reader = XmlReader.Create(sheet, new XmlReaderSettings { CheckCharacters = true });
        return XDocument.Load(reader, LoadOptions.PreserveWhitespace);
    }

    /// <summary>Spreadsheets read <c>_x0041_</c> as the character with that code (ECMA-376, part 1, type ST_Xstring).</summary>
    static string Unescaped(string text) =>
        EscapedCharacter()
            .Replace(text, e =>
                $"{(char)int.Parse(e.Groups[1].ValueSpan, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture)}"
            );

    [GeneratedRegex("_x([0-9A-Fa-f]{4})_")]
    private static partial Regex EscapedCharacter();
}
