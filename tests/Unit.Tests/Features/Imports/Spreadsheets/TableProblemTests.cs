using Pipeline.Features.Imports;
using static Pipeline.Helpers.Imports.TableUnderTest;

namespace Pipeline.Unit.Tests.Features.Imports.Spreadsheets;

/// <summary>The importer asks for a parameter or rejects the input instead of guessing.</summary>
public sealed class TableProblemTests
{
    const string Row = "ada,streets,2026-12-01,box";

    [Fact]
    public async Task The_header_lists_every_column_in_order_whether_or_not_the_table_can_be_read()
    {
        const string Table = "Wer,,project,Date,Date\nada,,p,2026-12-01,2026-12-02";
        string[] header = ["Wer", "", "project", "Date", "Date"];

        var problem = (await ImportAsync(Table)).Problem!.ToDetails();
        var imported = await ImportAsync(Table, "user_id=Wer&timestamp=5");

        Assert.Equal(header, Assert.IsAssignableFrom<IEnumerable<string>>(problem.Extensions["header"]));
        Assert.Equal(header, ImportReport.Of(imported.Session, isDryRun: true).Header);
        string[] row = ["ada", "", "p", "2026-12-01", "2026-12-02"];
        Assert.Equal(row, Assert.Single(Assert.IsType<string[][]>(problem.Extensions["sample"])));
        Assert.Equal(row, Assert.Single(imported.Session.Sample!));
        Assert.Contains(Assert.IsType<ColumnReport[]>(problem.Extensions["columns"]), c => c.ReadAs == "project_id");
    }

    [Theory]
    [InlineData(
        "user,project,date\nada,p,1/12/2026\nbob,p,2/12/2026",
        "",
        "date_order",
        "The date 1/12/2026 (row 2) is ambiguous"
    )]
    [InlineData(
        "user,project,date\nada,p,25/12/2026\nbob,p,12/25/2026",
        "",
        "date_order",
        "25/12/2026 (row 2) and 12/25/2026 (row 3) have day and month in a different order"
    )]
    [InlineData(
        "user,project,date,minutes\nada,p,2026-12-01,1.234",
        "",
        "decimal_sign",
        "The number 1.234 (row 2) is ambiguous"
    )]
    [InlineData("user;project;date;count\nada;p;2026-12-01;1.000", "", "decimal_sign", "1.000 (row 2) is ambiguous")]
    [InlineData(
        "user,project,date,duration\nada,p,2026-12-01,90",
        "",
        "duration_unit",
        "90 (row 2) in the column duration has no unit"
    )]
    [InlineData("user,project,date,time\nada,p,2026-12-01,14:05", "", "duration_unit", "time_of_day=COLUMN")]
    [InlineData("user,project,date,time\nada,p,2026-12-01,09:12:40", "", "duration_unit", "time_of_day=COLUMN")]
    [InlineData("user,worker,project,date\nada,b,p,2026-12-01", "", "user_id", "user (1) and worker (2)")]
    [InlineData("user,project,Date,Date\nada,p,2026-12-01,2026-12-02", "", "timestamp", "Date (3) and Date (4)")]
    [InlineData("user,date\nada,2026-12-01", "", "project_id", "default_project_id=NAME")]
    [InlineData(
        "who is it,project,date\nada,p,2026-12-01",
        "",
        "user_id",
        "The columns are: who is it, project, date."
    )]
    [InlineData("user,project,date\nada,p,2026-12-01", "user_id=Annotater", "user_id", "no column Annotater")]
    [InlineData("user,project,date\nada,p,2026-12-01", "usr_id=user", "usr_id", "Did you mean user_id")]
    [InlineData("user,project,date\nada,p,2026-12-01", "user_id=user&user_id=project", "user_id", "twice")]
    [InlineData("user,project,date\nada,p,2026-12-01", "time_zone=CET2", "time_zone", "Europe/Berlin")]
    [InlineData("user,project,date\nada,p,2026-12-01", "date_order=dym", "date_order", "mdy")]
    [InlineData("user,project,date\nada,p,2026-12-01", "duration_unit=weeks", "duration_unit", "min")]
    [InlineData("user,project,date\nada,p,2026-12-01", "decimal_sign=;", "decimal_sign", "comma")]
    [InlineData("user,project,date\nada,p,2026-12-01", "default_count=many", "default_count", "whole number")]
    [InlineData("user,project,date\nada,p,2026-12-01", "default_status=done", "task_id", "a status belongs to a task")]
    [InlineData("employee,project,date\nYes,p,2026-12-01\nno,p,2026-12-01", "", "user_id", "such as Yes (row 2)")]
    [InlineData("employee?,project,date\nada,p,2026-12-01", "", "user_id", "No column was recognized")]
    [InlineData("user,project,completed,date 2\nada,p,yes,2026-12-01", "", "timestamp", "such as yes (row 2)")]
    public async Task An_ambiguous_table_is_rejected_with_the_parameter_that_resolves_it(
        string table,
        string query,
        string parameter,
        string detail
    )
    {
        var problem = (await ImportAsync(table, query)).Problem;
        Assert.Equal((400, parameter), (problem?.Status, problem?.Parameter));
        Assert.Contains(detail, problem!.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("user,project,date\nada,p,1/12/2026", "date_order=mdy", "2026-01-12")]
    [InlineData("user,project,date\nada,p,1/12/2026", "date_order=dmy", "2026-12-01")]
    [InlineData("user,project,date\nada,p,1/12/2026\nada,p,13/12/2026", "", "2026-12-01")]
    [InlineData("user,project,date\nada,p,1/12/2026\nada,p,12/13/2026", "", "2026-01-12")]
    [InlineData("user,project,date\nada,p,26-12-01\nada,p,26-12-02", "", "2026-12-01")]
    [InlineData("user,project,date\nada,p,01.12.2026", "", "2026-12-01")]
    [InlineData("user,project,date\nada,p,05/05/2026", "", "2026-05-05")]
    public async Task The_date_order_is_inferred_from_all_rows(string table, string query, string first) =>
        Assert.Equal(first, (await ImportAsync(table, query)).Events[0].At.UtcDateTime.ToString("yyyy-MM-dd"));

    [Theory]
    [InlineData("", "empty_body")]
    [InlineData("user,project,date", "invalid_table")]
    [InlineData("[{\"user\":", "invalid_table")]
    [InlineData("PK\u0003\u0004", "unsupported_file")]
    public async Task A_file_that_is_not_a_table_is_rejected(string table, string code) =>
        Assert.Equal(code, (await ImportAsync(table)).Problem?.Code);

    [Fact]
    public async Task An_unclosed_quote_is_reported_instead_of_swallowing_rows()
    {
        var problem = (
            await ImportAsync(
                "user,project,date,type,note\nada,p,2026-12-01,box,ok\nada,p,2026-12-02,box,\"24 inch\nbob,p,2026-12-01,box,ok"
            )
        ).Problem;
        Assert.Equal("invalid_table", problem?.Code);
        Assert.Contains("on line 3 is never closed", problem!.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"data":[ROW,ROW]}""", "whose field data holds an array")]
    [InlineData("""{"count":2,"next":null,"results":[ROW,ROW]}""", "whose field results holds an array")]
    [InlineData("{\n  \"data\": [\n    ROW,\n    ROW\n  ]\n}", "The object on line 1 continues")]
    [InlineData("\n{\"data\": [ROW,\nROW]}", "The object on line 2 continues")]
    public async Task An_array_wrapped_in_an_object_is_rejected_with_a_hint(string body, string detail)
    {
        const string Item = """{"user":"ada","project":"p","date":"2026-12-01","regions":[{"x":1}]}""";
        var table = await ImportAsync(body.Replace("ROW", Item));
        Assert.Equal("invalid_table", table.Problem?.Code);
        Assert.Contains(detail, table.Problem!.Detail, StringComparison.Ordinal);
        Assert.Contains("end only the array", table.Problem.Detail, StringComparison.Ordinal);
        Assert.Single((await ImportAsync(Item)).Events);
        Assert.Equal(2, (await ImportAsync($"[{Item},\n{Item}]")).Events.Count);
    }

    [Fact]
    public async Task An_oversized_item_is_rejected()
    {
        var problem = (await ImportAsync($$"""[{"images":"{{new string('x', 65 * 1024 * 1024)}}"}]""")).Problem;
        Assert.Equal((400, "invalid_table"), (problem?.Status, problem?.Code));
        Assert.Contains("more than 64 MiB", problem!.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_table_that_exceeds_a_limit_is_rejected()
    {
        async Task AssertRejectedAsync(string table, string detail) =>
            Assert.Contains(detail, (await ImportAsync(table)).Problem?.Detail, StringComparison.Ordinal);
        await AssertRejectedAsync(string.Join(',', Enumerable.Range(0, 1001)), "more than 1000 columns");
        await AssertRejectedAsync($"user,project,date,{new string('x', 501)}\n{Row}", "A column name is longer");
        await AssertRejectedAsync(
            $"user,project,date,type\n{Row}\nada,\"p,2026-12-01\n" + string.Concat(Enumerable.Repeat($"{Row}\n", 2000)),
            "Row 3 has a cell of more than"
        );
        await AssertRejectedAsync(string.Concat(Enumerable.Repeat("x,", 600_000)), "Line 1 has more than");
    }

    [Fact]
    public async Task An_invalid_row_is_rejected_with_its_number_and_the_others_are_imported()
    {
        var table = await ImportAsync(
            $"""
            user,project,date,type,minutes,count
            ada,streets,2026-12-01,box,5,1

            ,streets,2026-12-01,box,5,1
            ada,,2026-12-01,box,5,1
            ada,streets,,box,5,1
            ada,streets,2026-02-30,box,5,1
            ada,streets,2026-12-01,box,about 5,1
            ada,streets,2026-12-01,box,5,1.5
            ada,streets,2026-12-01,{new string('x', 200)},5,1
            ada,streets,2027-01-02,box,5,1
            ada,streets,2026-12-01,box,,0
            Total,,,,40,7
            """
        );
        Assert.Single(table.Events);
        Assert.Equal(
            [
                "row 4 missing_value",
                "row 5 missing_value",
                "row 6 missing_value",
                "row 7 unreadable_time",
                "row 8 unreadable_number",
                "row 9 unreadable_number",
                "row 10 invalid_id",
                "row 11 in_future",
            ],
            table.Session.Rejections.Select(r => $"{r.Where} {r.Reason}")
        );
        Assert.All(table.Session.Rejections, r => Assert.True(r.Detail.Length < 200, r.Detail));
        Assert.Equal(["rows without objects, time and task", "totals"], table.Session.Ignored.Keys);
    }

    [Fact]
    public async Task The_report_explains_how_each_column_was_read()
    {
        var table = await ImportAsync(
            "Annotator;Project;Finished;Objects;Time (min);Comment\nada;streets;01.12.2026 14:05;1.234;90,5;ok\nAda;streets;01.12.2026 14:05;1;1;",
            "time_zone=Europe/Berlin"
        );
        Assert.Equal(
            [
                "Annotator user_id ada text; ada and Ada look alike but are counted separately",
                "Project project_id streets text",
                "Finished timestamp 01.12.2026 14:05 2026-12-01 14:05:00 in Europe/Berlin (set time_zone to change this)",
                "Objects count 1.234 1234 objects",
                "Time (min) duration 90,5 01:30:30 (hours:minutes:seconds)",
                "Comment  ok not used",
            ],
            table.Columns.Select(c => $"{c.Column} {c.ReadAs} {c.Example} {c.How}")
        );
    }
}
