using Pipeline.Features.Imports;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Helpers.Imports;
using static Pipeline.Helpers.Imports.TableUnderTest;
using static Pipeline.Helpers.Imports.TestWorkbook;

namespace Pipeline.Unit.Tests.Features.Imports.Workbooks;

public sealed class WorkbookTests
{
    /// <summary>1 December 2026.</summary>
    static readonly string Day = Date("46357");

    static readonly string Header = Row("Name", "Project", "Date", "Hours");

    static string Work(string person, string hours = "1") => Row(person, "streets", Day, Number(hours));

    [Fact]
    public async Task A_workbook_gives_its_objects_and_hours()
    {
        var result = await ImportAsync(await File.ReadAllBytesAsync(Fixture, TestContext.Current.CancellationToken));
        Assert.Equal(
            [("Ada Lind", 2, 47), ("Bob Ray", 2.25, 1200)],
            Totals(result).Select(t => (t.UserId, t.Hours, t.Objects))
        );
        Assert.Contains("XLSX", result.Session.Format, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_export_that_was_saved_as_a_workbook_needs_a_parameter()
    {
        var workbook = Of(
            Row("id", "annotation_id", "annotator", "created_at", "lead_time", "project"),
            Row("4", "9", "5", "2026-12-01T10:00:00.123456Z", "0:00:18", "streets")
        );
        var refused = await ImportAsync(workbook, "time_zone=UTC&sheet=1");
        Assert.Equal(("as_table", 0), (refused.Problem?.Parameter, refused.Events.Count));
        Assert.Single((await ImportAsync(workbook, "as_table=true")).Events);
    }

    public static TheoryData<string, string, string[]> Cells =>
        new()
        {
            { "Date,Hours", "2026-12-01,1.1250", [Day, Number("1.125")] },
            {
                "Date,Hours,Boxes",
                "2026-12-01,7.5,35",
                [Day, Number("7.4999999999999929"), Number("34.99999999999991")]
            },
            { "Date,Hours", "2026-12-01,7:30", [Day, Duration("0.3125")] },
            { "Date,Duration", "2026-12-01,1:30:00", [Day, Time("6.25E-2")] },
            {
                "Finished at,Duration",
                "2026-12-01 14:00,26:00:00",
                [DateTime("46357.5833333"), Duration("1.08333333333")]
            },
            { "Date,Start,End", "2026-12-01,9:00,17:10", [Day, Time("0.375"), Time("0.71527777777777779")] },
            { "Date,Start,End", "2026-12-01,9.00,17.30", [Day, "<c s='6'><v>9</v></c>", "<c s='6'><v>17.3</v></c>"] },
            { "Date,Hours", "2026-12-01,3", [Day, "<c><f>1+2</f><v>3</v></c>"] },
            { "Date,Hours,Boxes", "2026-12-01,2,", [Day, Number("2"), "<c t='str'><f>\"\"</f><v></v></c>"] },
            { "Date,Hours,Boxes", "2026-12-01,2,#N/A", [Day, Number("2"), "<c t='e'><f>NA()</f><v>#N/A</v></c>"] },
            {
                "Date,Task,Row id",
                "2026-12-01,00017,1234567890123",
                [Day, "<c s='5'><v>17</v></c>", Number("1.234567890123E+12")]
            },
            { "Date,Task,Note", "01.12.2026,\"a, \"\"b\"\"\",x", ["01.12.2026", "a, \"b\"", "x;y;z\nw;v"] },
        };

    [Theory]
    [MemberData(nameof(Cells))]
    public async Task Typed_cells_give_the_same_events_and_ids_as_CSV(string header, string csv, string[] cells)
    {
        var expected = await ImportAsync($"Name,Project,{header}\n17,streets,{csv}\n");
        var actual = await ImportAsync(
            Of(Row(["Name", "Project", .. header.Split(',')]), Row([Number("17"), "streets", .. cells]))
        );
        Assert.NotEmpty(expected.Events);
        Assert.Equal(expected.Text, actual.Text);
    }

    [Theory]
    [InlineData("1")]
    [InlineData("true")]
    public async Task The_1904_date_system_is_supported(string attribute)
    {
        var workbook = new TestWorkbook { Date1904 = attribute }.Sheet(
            "Week",
            [Row("Name", "Project", "Date", "Start", "End"), Row("ada", "p", Date("44895"), Time("0.375"), Time("0.5"))]
        );
        var expected = await ImportAsync("Name,Project,Date,Start,End\nada,p,2026-12-01,9:00,12:00");
        Assert.Equal(expected.Text, (await ImportAsync(workbook.ToBytes())).Text);
    }

    [Fact]
    public async Task A_number_is_not_read_with_the_decimal_comma_of_text_cells()
    {
        var result = await ImportAsync(Of(Header, Work("ada", "1.125"), Row("bob", "streets", Day, "2,5")));
        Assert.Equal([1.125, 2.5], Totals(result).Select(t => t.Hours));
    }

    [Fact]
    public async Task Rows_with_error_cells_are_rejected_under_their_row_numbers()
    {
        var result = await ImportAsync(
            Of(
                Row("Hours in December"),
                "<row/>",
                Header,
                Work("ada"),
                Row("bob", "streets", Day, "<c t='e'><f>1/0</f><v>#DIV/0!</v></c>"),
                "<row/>",
                Row("cid", "streets", Day, "<c><f>1+1</f><v/></c>"),
                Row("<c t='e'><v>#REF!</v></c>", "streets", Day, Number("1"))
            )
        );
        Assert.Equal(["ada"], People(result));
        Assert.Equal(["row 5", "row 7", "row 8"], result.Session.Rejections.Select(r => r.Where));
        Assert.Contains(result.Session.Warnings, w => w.Reason == "error_cells");
    }

    [Fact]
    public async Task A_merged_name_or_date_applies_to_each_row_and_a_merged_number_counts_once()
    {
        var workbook = new TestWorkbook().Sheet(
            "Week",
            [
                Row("Name", "Project", "Date", "Hours", "Boxes"),
                Row("ada", "streets", Day, Number("2"), Number("3")),
                Row("<c/>", "parks", "<c/>", "<c/>", Number("4")),
            ],
            after: "<mergeCells><mergeCell ref='A2:A9'/><mergeCell ref='C2:C3'/><mergeCell ref='D2:D3'/></mergeCells>"
        );
        var total = Assert.Single(Totals(await ImportAsync(workbook.ToBytes())));
        Assert.Equal(("ada", 2, 7), (total.UserId, total.Hours, total.Objects));
    }

    [Fact]
    public async Task Hidden_rows_are_imported_with_a_warning()
    {
        var hidden = Work("bob").Replace("<row>", "<row hidden='true'>", StringComparison.Ordinal);
        var result = await ImportAsync(Of(Header, Work("ada"), hidden));
        Assert.Equal(["ada", "bob"], People(result));
        Assert.Contains(result.Session.Warnings, w => w.Reason == "hidden_rows");
    }

    static byte[] SeveralSheets() =>
        new TestWorkbook()
            .Sheet("Old", [Header, Work("old")], "hidden")
            .Sheet("Empty", [])
            .Sheet("Notes", [Row("Fill in one row per day.")])
            .Sheet("November", [Header, Work("ada")])
            .Sheet("December", [Header, Work("bob")])
            .ToBytes();

    [Theory]
    [InlineData("dry_run=true", "ada")]
    [InlineData("sheet=december", "bob")]
    [InlineData("sheet=5", "bob")]
    [InlineData("sheet=Old", "old")]
    [InlineData("sheet=December, 4", "ada bob")]
    public async Task The_chosen_sheets_are_read(string query, string people) =>
        Assert.Equal(people.Split(' '), People(await ImportAsync(SeveralSheets(), query)));

    [Theory]
    [InlineData("sheet=March", "invalid_parameter")]
    [InlineData("sheet=November,March", "invalid_parameter")]
    [InlineData("sheet=Notes", "missing_column")]
    public async Task A_wrong_sheet_is_rejected_with_the_names_of_the_others(string query, string code)
    {
        var problem = (await ImportAsync(SeveralSheets(), query)).Problem;
        Assert.Equal(code, problem?.Code);
        Assert.Contains("December", problem!.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public Task A_damaged_sheet_is_imported_or_rejected() =>
        Fuzz.StreamAsync(
            [
                System.Text.Encoding.UTF8.GetBytes(
                    Header + Work("ada") + Row("bob", "p", DateTime("46357.5"), Duration("0.1"))
                ),
            ],
            async rows => (await ImportAsync(Of(System.Text.Encoding.UTF8.GetString(rows)))).Events.Count > 0,
            inputs: 100
        );

    static IReadOnlyList<PersonTotal> Totals(Imported result) => ImportReport.Of(result.Session, true).Totals;

    static IEnumerable<string?> People(Imported result) => Totals(result).Select(t => t.UserId);
}
