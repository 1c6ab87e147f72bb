using System.IO.Compression;
using System.Text;
using System.Xml.Linq;
using Pipeline.Features.Imports.Workbooks;

namespace Pipeline.Helpers.Imports;

/// <summary>Writes XLSX files from raw XML, so that tests can also write what no library would.</summary>
sealed class TestWorkbook
{
    public static readonly string Fixture = Path.Combine(
        Repository.Root,
        "tests",
        "Fixtures",
        "workbooks",
        "week.xlsx"
    );

    public static readonly string Main = NamespaceOf("xl/workbook.xml");

    static readonly string Package = NamespaceOf("xl/_rels/workbook.xml.rels");

    /// <summary>The styles: General, date, date and time, h:mm, [h]:mm:ss, 00000 and 0.00.</summary>
    static readonly int[] Formats = [0, 14, 22, 20, 46, 164, 2];

    readonly List<(string Name, string State, string Xml)> _sheets = [];

    public string Date1904 { get; init; } = "0";

    /// <summary>Entries that are added, or that replace the generated ones.</summary>
    public Dictionary<string, string> Parts { get; } = [];

    /// <summary>The XML namespace of a part of the fixture.</summary>
    static string NamespaceOf(string part)
    {
        using var zip = ZipFile.OpenRead(Fixture);
        using var xml = zip.GetEntry(part)!.Open();
        return XElement.Load(xml).Name.NamespaceName;
    }

    public static string Number(string value) => $"<c><v>{value}</v></c>";

    public static string Date(string value) => $"<c s='1'><v>{value}</v></c>";

    public static string DateTime(string value) => $"<c s='2'><v>{value}</v></c>";

    public static string Time(string value) => $"<c s='3'><v>{value}</v></c>";

    public static string Duration(string value) => $"<c s='4'><v>{value}</v></c>";

    /// <param name="cells">The XML of a cell, or its text.</param>
    public static string Row(params string[] cells) =>
        $"<row>{string.Concat(cells.Select(c => c.StartsWith('<') ? c : $"<c t='inlineStr'><is><t>{c}</t></is></c>"))}</row>";

    public static byte[] Of(params string[] rows) => new TestWorkbook().Sheet("Week", rows).ToBytes();

    public static byte[] Zip(IEnumerable<KeyValuePair<string, string>> entries)
    {
        var file = new MemoryStream();
        using (var zip = new ZipArchive(file, ZipArchiveMode.Create))
            foreach (var (name, text) in entries)
            {
                using var entry = zip.CreateEntry(name, CompressionLevel.Fastest).Open();
                entry.Write(Encoding.UTF8.GetBytes(text));
            }
        return file.ToArray();
    }

    public TestWorkbook Sheet(
        string name,
        IEnumerable<string> rows,
        string state = "visible",
        string before = "",
        string after = ""
    )
    {
        var xml = $"<worksheet xmlns='{Main}'>{before}<sheetData>{string.Concat(rows)}</sheetData>{after}</worksheet>";
        _sheets.Add((name, state, xml));
        return this;
    }

    public string StringsTarget { get; init; } = "sharedStrings.xml";

    public static string Relationship(string id, string type, string target) =>
        $"<Relationship Id='{id}' Type='{WorkbookSurvey.Relationships}/{type}' Target='{target}'/>";

    public byte[] ToBytes()
    {
        var sheets = _sheets.Select((s, i) => $"<sheet name='{s.Name}' sheetId='{i}' state='{s.State}' r:id='r{i}'/>");
        var targets = _sheets
            .Select((_, i) => Relationship($"r{i}", "worksheet", $"worksheets/sheet{i}.xml"))
            .Append(Relationship("styles", "styles", "styles.xml"))
            .Append(Relationship("strings", "sharedStrings", StringsTarget));
        var parts = new Dictionary<string, string>
        {
            ["xl/workbook.xml"] =
                $"<workbook xmlns='{Main}' xmlns:r='{WorkbookSurvey.Relationships}'>"
                + $"<workbookPr date1904='{Date1904}'/><sheets>{string.Concat(sheets)}</sheets></workbook>",
            ["xl/_rels/workbook.xml.rels"] =
                $"<Relationships xmlns='{Package}'>" + $"{string.Concat(targets)}</Relationships>",
            ["xl/styles.xml"] =
                $"<styleSheet xmlns='{Main}'><numFmts><numFmt numFmtId='164' formatCode='00000'/></numFmts>"
                + $"<cellXfs>{string.Concat(Formats.Select(f => $"<xf numFmtId='{f}'/>"))}</cellXfs></styleSheet>",
        };
        foreach (var (i, sheet) in _sheets.Index())
            parts[$"xl/worksheets/sheet{i}.xml"] = sheet.Xml;
        foreach (var (name, text) in Parts)
            parts[name] = text;
        return Zip(parts);
    }
}
