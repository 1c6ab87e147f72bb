using System.Buffers.Binary;
using System.Text;
using Pipeline.Features.Imports;
using Pipeline.Features.Imports.Workbooks;
using Pipeline.Helpers.Imports;
using static Pipeline.Helpers.Imports.TestWorkbook;

namespace Pipeline.Unit.Tests.Features.Imports.Workbooks;

public sealed class WorkbookLimitTests
{
    static readonly string[] Table =
    [
        Row("Name", "Project", "Date", "Hours"),
        Row("ada", "p", Date("46357"), Number("1")),
    ];

    static readonly Dictionary<string, Func<byte[]>> Bombs = new()
    {
        ["a huge sheet"] = () => Declare(Of(Table), "xl/worksheets/sheet0.xml", 3_000_000_000),
        ["huge shared strings"] = () => Declare(WithStrings("<si/>", Table), "xl/sharedStrings.xml", 70_000_000),
        ["shared strings under another name"] = () =>
            Declare(
                new TestWorkbook { StringsTarget = "/texts.xml", Parts = { ["texts.xml"] = "<sst/>" } }
                    .Sheet("Week", Table)
                    .ToBytes(),
                "texts.xml",
                70_000_000
            ),
        ["very many declared strings"] = () =>
            new TestWorkbook
            {
                Parts = { ["xl/sharedStrings.xml"] = $"<sst xmlns='{Main}' uniqueCount='2000000000'/>" },
            }
                .Sheet("Week", Table)
                .ToBytes(),
        ["very many shared strings"] = () => WithStrings(Repeat("<si/>", 2_000_001), Table),
        ["a shared string that is used very often"] = () =>
            WithStrings($"<si><t>{new string('x', 30_000)}</t></si>", [Repeat(Row("<c t='s'><v>0</v></c>"), 10_000)]),
        ["a huge cell"] = () => Of(Row(new string('x', 5_000_000))),
        ["a huge attribute"] = () => Of($"<row a='{new string('x', 5_000_000)}'/>"),
        ["very many text runs"] = () => WithStrings($"<si>{Repeat("<r><t>x</t></r>", 2000)}</si>", Table),
        ["very many XML names"] = () => Of([.. Enumerable.Range(0, 30_000).Select(i => $"<row a{i}='1'/>")]),
        ["a far-away cell"] = () => Of([.. Table, "<row r='1048576'><c r='XFD1048576'><v>1</v></c></row>"]),
        ["a row past the last"] = () => Of([.. Table, "<row r='2000000000'/>"]),
        ["a column past the last"] = () => Of([.. Table, "<row><c r='ZZZZZZ3'/></row>"]),
        ["very many sheets"] = () =>
            Enumerable.Range(0, 300).Aggregate(new TestWorkbook(), (w, i) => w.Sheet($"S{i}", Table)).ToBytes(),
        ["very many entries"] = () => Zip(Enumerable.Range(0, 25_000).Select(i => KeyValuePair.Create($"{i}", ""))),
    };

    public static TheoryData<string> BombNames => [.. Bombs.Keys];

    [Theory]
    [MemberData(nameof(BombNames))]
    public void A_decompression_bomb_is_rejected_without_allocating_much_memory(string name)
    {
        var bomb = new MemoryStream(Bombs[name]());
        var before = GC.GetAllocatedBytesForCurrentThread();
        var problem = Assert
            .Throws<WorkbookException>(() => Workbook.Open(() => bomb, 1 << 30, CancellationToken.None))
            .Problem;
        Assert.Equal((413, "body_too_large"), (problem.Status, problem.Code));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 64_000_000);
    }

    [Fact]
    public async Task A_sheet_that_is_larger_than_it_declares_is_rejected()
    {
        var file = Declare(Of([.. Table, Repeat(Table[1], 20_000)]), "xl/worksheets/sheet0.xml", 1000);
        Assert.Equal("unsupported_file", (await TableUnderTest.ImportAsync(file)).Problem?.Code);
    }

    [Fact]
    public async Task A_huge_declared_dimension_and_formatted_empty_rows_are_harmless()
    {
        var workbook = new TestWorkbook().Sheet(
            "Week",
            [.. Table, "<row r='1048576'><c r='F1048576' s='1'/></row>"],
            before: "<dimension ref='A1:XFD1048576'/>"
        );
        var result = await TableUnderTest.ImportAsync(workbook.ToBytes());
        Assert.Equal(1, Assert.Single(ImportReport.Of(result.Session, true).Totals).Hours);
    }

    [Theory]
    [InlineData("../texts.xml", "xl/workbook.xml")]
    [InlineData("texts.bin", "xl/workbook.xml")]
    [InlineData("sharedStrings.xml", "other.xml")]
    public async Task A_workbook_whose_parts_would_escape_the_limits_is_rejected(string strings, string main)
    {
        var root = $"<Relationships>{Relationship("r", "officeDocument", main)}</Relationships>";
        var workbook = new TestWorkbook { StringsTarget = strings, Parts = { ["_rels/.rels"] = root } };
        var result = await TableUnderTest.ImportAsync(workbook.Sheet("Week", Table).ToBytes());
        Assert.Equal("unsupported_file", result.Problem?.Code);
    }

    [Fact]
    public async Task A_workbook_whose_styles_would_be_ignored_is_rejected()
    {
        var sheetOnly = $"<Relationships>{Relationship("r0", "worksheet", "worksheets/sheet0.xml")}</Relationships>";
        var workbook = new TestWorkbook { Parts = { ["xl/_rels/workbook.xml.rels"] = sheetOnly } };
        var result = await TableUnderTest.ImportAsync(workbook.Sheet("Week", Table).ToBytes());
        Assert.Equal("unsupported_file", result.Problem?.Code);
    }

    static readonly Dictionary<string, Func<byte[]>> OtherFiles = new()
    {
        ["ODS"] = () => Entries("mimetype", "content.xml"),
        ["Numbers"] = () => Entries("Index/Document.iwa"),
        ["XLSB"] = () => Entries("xl/workbook.bin"),
        ["ZIP archive"] = () => Entries("week.csv"),
        ["password"] = () => CompoundFile("EncryptedPackage"),
        ["(XLS)"] = () => CompoundFile("Workbook"),
        ["incomplete"] = () => Of(Table)[..300],
        ["damaged"] = () => Zip([new("xl/workbook.xml", "<!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>")]),
        ["Strict"] = () => Zip([new("xl/workbook.xml", $"<workbook xmlns='{WorkbookSurvey.StrictNamespace}'/>")]),
    };

    public static TheoryData<string> OtherNames => [.. OtherFiles.Keys];

    [Theory]
    [MemberData(nameof(OtherNames))]
    public async Task The_error_for_an_unsupported_file_names_its_format(string name)
    {
        var problem = (await TableUnderTest.ImportAsync(OtherFiles[name]())).Problem;
        Assert.Equal("unsupported_file", problem?.Code);
        Assert.Contains(name, problem!.Detail, StringComparison.Ordinal);
    }

    static byte[] Entries(params string[] names) => Zip(names.Select(n => KeyValuePair.Create(n, "x")));

    static byte[] CompoundFile(string stream) =>
        [0xD0, 0xCF, 0x11, 0xE0, 0xA1, 0xB1, 0x1A, 0xE1, .. new byte[1144], .. Encoding.Unicode.GetBytes(stream)];

    static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    static byte[] WithStrings(string items, string[] rows) =>
        new TestWorkbook { Parts = { ["xl/sharedStrings.xml"] = $"<sst xmlns='{Main}'>{items}</sst>" } }
            .Sheet("Week", rows)
            .ToBytes();

    /// <summary>Changes an entry's uncompressed size, which is 22 bytes before its name in the ZIP directory.</summary>
    static byte[] Declare(byte[] zip, string entry, uint size)
    {
        var name = zip.AsSpan().LastIndexOf(Encoding.ASCII.GetBytes(entry));
        BinaryPrimitives.WriteUInt32LittleEndian(zip.AsSpan(name - 22), size);
        return zip;
    }
}
