using Pipeline.Features.Imports;
using Pipeline.Helpers.Imports;
using static Pipeline.Helpers.Imports.TableUnderTest;

namespace Pipeline.Unit.Tests.Features.Imports.Spreadsheets;

/// <summary>A table whose hours are unclear stores nothing until a parameter settles how to read it.</summary>
public sealed class TableQuestionTests
{
    const string Header = "Name,Project,Date,Hours\n",
        Week1 = Header + "ada,p,2026-12-14,8\nada,p,2026-12-15,7",
        Week2 = Header + "ada,p,2026-12-21,6\nada,p,2026-12-22,5";

    [Theory]
    // Further hours
    [InlineData("Regular hours,Overtime hours", "8,2|8,3", "duration", "21 16")]
    [InlineData("Hours,OT", "8,|7:30,1:45", "duration", "17.25 15.5")]
    [InlineData("Hours,Overtime (min)", "8,45", "duration", "8.75 8")]
    [InlineData("Hours,Minutes", "3,30|4,", "duration", "7.5 0.5 7")]
    [InlineData("Hours,Hours", "3,4", "duration", "7 4 3")]
    [InlineData("Hours,Review hours", "4,4|4,4", "duration", "16 8 8")]
    [InlineData("Hours,Total hours", "8,10|8,9", "duration", "19 16")]
    [InlineData("Hours,Calls", "6,1h|7,30 min", "duration", "14.5 1.5 13")]
    [InlineData("工时,加班", "8,2", "duration", "10 8")]
    [InlineData("Boxes,Dauer", "8,1h 30m", "duration", "1.5 0")]
    [InlineData("Boxes,Labeling time", "8,90", "duration", "1.5 0.025 0")]
    [InlineData("Boxes,Von,Bis", "80,9:00,17:00|90,9:00,16:00", "duration", "15 0")]
    [InlineData("Start,End,Overtime", "9:00,17:00,2", "duration", "8")]
    [InlineData("Start,End,Hours,Overtime,Total hours", "8:00,18:00,8,2,10", "duration", "10 8")]
    [InlineData("Hours,Holiday overtime", "8,4", "duration", "12 8")]
    [InlineData("工时,平时加班,节假日加班", "8,1,4", "duration", "13 8")]
    // A suggestion settles nothing.
    [InlineData("Stunden", "8|7", "duration", "15 0")]
    [InlineData("Stunden,Überstunden", "8,2|7,1", "duration", "18 15")]
    [InlineData("Stunden,Minuten", "8,20|7,10", "duration", "15.5 0.5 15")]
    [InlineData("Morning,Afternoon", "8:00-12:00,13:00-17:00|8:00-12:00,13:00-16:00", "duration", "15 7 8")]
    [InlineData("Stunden,Fahrzeit (min)", "8,30", "duration", "8.5 0.5 8")]
    // Further shifts
    [InlineData("Start,End,Start 2,End 2", "08:00,11:00,12:00,16:00", "duration", "3")]
    [InlineData("Start,End,Start 2,End 2", ",,12:00,16:00|08:00,11:00,,", "duration", "3")]
    [InlineData("End 2,Start 2,End,Start", "16:00,12:00,11:00,08:00", "duration", "3")]
    [InlineData("Start,End,Hours,Start 2,End 2,Hours 2", "08:00,11:00,3,12:00,16:00,4", "duration", "7 4 3")]
    [InlineData("Start,End,Overtime start,Overtime end", "08:00,16:00,17:00,19:00", "duration", "8")]
    // Contradictions
    [InlineData("Start,End,Hours,Overtime", "8:00,20:00,8,3", "duration", "11 12 8")]
    [InlineData("Task,Start,End,Hours", "labeling,09:00,17:00,0.8", "duration", "8 0.8")]
    [InlineData("Start,End,Hours", "09:00,17:00,0.333333|09:00,15:00,0.25", "duration", "14 0.583")]
    [InlineData("Start,End,Hours", "09:00,10:30,15", "duration", "1.5 15")]
    [InlineData("Start,End,Hours", "09:00,17:00,0.8", "duration", "8 0.8")]
    [InlineData("Start,End,Hours", "9:00,12:00,\nada,p,2026-12-14,,,3", "duration", "6")]
    [InlineData("Hours", "7.30|7.45\nTotal,,,15.15", "total_rows", "14.75")]
    [InlineData("Hours", "8\nbo,Total,2026-12-14,7", "total_rows", "8 15")]
    // Breaks
    [InlineData("Hours,Break (min)", "8,30|8,60", "break", "14.5 16")]
    [InlineData("Start,End,Hours,Break (min)", "08:00,17:00,9,60", "break", "8 9")]
    [InlineData("Hours,Lunch start,Lunch end", "8,12:00,12:30", "break_start", "7.5 8")]
    [InlineData("Start,End,Pause von,Pause bis", "9:00,17:00,12:00,13:00", "break", "7 8")]
    [InlineData("Start,End,Lunch break,Coffee break", "9:00,17:00,30,15", "break", "7.75 7.5")]
    public Task An_unclear_table_is_refused_until_it_is_answered(
        string header,
        string rows,
        string parameter,
        string hours
    ) => AssertQuestionAsync(query => ImportAsync(Table(header, rows), query), parameter, hours);

    [Theory]
    [InlineData("Name,Project,Date,Hours,\n,,,Regular,Extra time\nada,p,2026-12-14,8,2", "duration", "10 2 8")]
    [InlineData("Name,Project,2026-12-14,2026-12-15,Overtime\nada,p,8,7,3", "duration", "15")]
    [InlineData("Name,Project,2026-12-14,2026-12-15,Total\nada,p,7.30,7.45,15.15", "total_rows", "14.75")]
    public Task Other_layouts_get_the_same_questions(string table, string parameter, string hours) =>
        AssertQuestionAsync(query => ImportAsync(table, query), parameter, hours);

    [Theory]
    [InlineData("Hours,Notes,Rate,Amount,Invoice no", "8,took 2h,20,160,1042|7,30 min,20,140,1042", 15)]
    [InlineData("Regular hours,Overtime hours,Total hours", "8,2,10|8,0,8", 18)]
    [InlineData("Hours,Regular,Overtime", "10,8,2|8,8,0", 18)]
    [InlineData("Hours,Overtime,Break", "8,0,0|8,,", 16)]
    [InlineData("Hours,Minutes,Duration (hh:mm),Paid hours,工时", "8,480,8:00,8,8", 8)]
    [InlineData("Hours,Total hours", "8,8|7,15", 15)]
    [InlineData("Hours,Total hours", "8,15|7,15", 15)]
    [InlineData("Hours,Cumulative hours,Remaining hours,Planned hours,Sick hours", "8,8,32,6,1", 8)]
    [InlineData("Hours,Hourly rate,Total,Overtime rate,Bonus", "8,20,160,30,5", 8)]
    [InlineData("Hours,Boxes,Boxes per hour,Seconds per box,Accuracy,Errors", "8,400,50,72,0.98,3", 8)]
    [InlineData("Hours,Rate,Total", "8,20,160|0.5,20,10", 8.5)]
    [InlineData("Hours,Audio minutes,Video length", "8,95,1:30:00", 8)]
    [InlineData("Hours,Week,Days worked,Shift,Overtime?,Full time,Timecard", "8,51,1,2,no,1,3", 8)]
    [InlineData("Hours,Time submitted,Approved on,Lunch provided", "8,02:15,2026-12-20,yes", 8)]
    [InlineData("Hours,Shift", "7.5,09:00-17:00", 7.5)]
    [InlineData("Start,End,Hours", "9:00,17:00,7", 7)]
    [InlineData("Start,End,Break,Hours", "9:00,17:00,30,7.5", 7.5)]
    [InlineData("Start,End,Break (min),Regular,Overtime", "8:00,18:00,60,8,1", 9)]
    [InlineData("Start,End,Start 2,End 2,Hours", "08:00,11:00,12:00,16:00,7", 7)]
    [InlineData("Start,End,Scheduled start,Scheduled end", "13:00,17:00,8:00,12:00", 4)]
    [InlineData("Seconds,x,y,w,h,x_min", "36,1,2,3,4,5", 0.01)]
    [InlineData("Hours,Boxes", "7.5,10|7.75,20\nTotal,,,15.3,31", 15.25)]
    public async Task An_ordinary_table_gets_no_question(string header, string rows, double hours)
    {
        var result = await ImportAsync(Table(header, rows));

        Assert.Equal((null, hours), (result.Problem?.Detail, Imported.HoursOf(result)));
    }

    [Fact]
    public async Task A_dry_run_shows_the_question_and_what_would_count()
    {
        var result = await ImportAsync(Table("Hours,Overtime", "8,2"), "dry_run=true");

        Assert.Equal(
            (null, "duration", 8),
            (result.Problem, result.Session.Question?.Parameter, Imported.HoursOf(result))
        );
    }

    [Fact]
    public async Task A_name_with_a_comma_is_one_column() =>
        Assert.Equal(
            3,
            Imported.HoursOf(await ImportAsync(Table("\"Hours, net\",Hours,net", "3,4,5"), "duration=Hours, net"))
        );

    [Theory]
    [InlineData("Week 2", Week2, "26 15 11")]
    [InlineData("Copy", Week1, "30 15 15")]
    [InlineData("Week 2, late", "Name,Project,Date,Start,End\nada,p,2026-12-21,9:00,12:00", "18 15 3")]
    [InlineData("12月工时统计", "Name,Project,2026-12-21,2026-12-22,2026-12-23\nada,p,1,2,3", "21 15 6")]
    [InlineData("Overtime summary", "Name,Project,Date,Overtime,Hours\nada,p,2026-12-14,,2", "17 15 2")]
    public Task Another_sheet_with_hours_is_not_left_out(string name, string sheet, string hours) =>
        AssertQuestionAsync(query => ImportAsync(Workbook(("Week 1", Week1), (name, sheet)), query), "sheet", hours);

    [Theory]
    [InlineData("Wer,Datum,Stunden\nada,21.12.2026,6")]
    [InlineData("Date,Hours\n2026-12-21,6")]
    [InlineData("Name,Date,Overtime hours\nada,2026-12-14,2")]
    public async Task A_sheet_that_the_request_cannot_read_is_asked_about_too(string sheet) =>
        Assert.Equal("sheet", (await ImportAsync(Workbook(("Week 1", Week1), ("More", sheet)))).Problem?.Parameter);

    [Theory]
    [InlineData(Header)]
    [InlineData("Fill in one row per day.\nAsk Kim.")]
    [InlineData("Name,Project,Start date,Rate\nada,p,2026-01-01,20")]
    [InlineData("Name,Total hours\nada,15")]
    [InlineData("Name,Week starting,Hours\nada,2026-12-14,15")]
    [InlineData("Name,2026-12-14,2026-12-15\nada,8,7")]
    [InlineData("Date,Hours\n2026-12-14,8\n2026-12-15,7")]
    [InlineData("Name,Project,Date,Planned hours\nada,p,2026-12-21,8")]
    public async Task Notes_and_summaries_get_no_question(string sheet)
    {
        var result = await ImportAsync(Workbook(("Week 1", Week1), ("More", sheet)));

        Assert.Equal((null, 15), (result.Problem?.Detail, Imported.HoursOf(result)));
    }

    [Fact]
    public async Task A_sheet_that_is_named_as_a_summary_of_the_period_gets_no_question() =>
        Assert.Null(
            (await ImportAsync(Workbook(("Week 1", Week1), ("Summary", "Name,Date,Hours\nada,2026-12-31,15")))).Problem
        );

    [Theory]
    [InlineData("Name,Project,Date,Hours,Break\nada,p,2026-12-21,8,30", "break")]
    [InlineData("Name,Project,Hours\nada,p,8", "timestamp")]
    public async Task All_sheets_are_checked_before_any_is_stored(string second, string parameter)
    {
        var result = await ImportAsync(Workbook(("A", Week1), ("B", second)), "sheet=A,B");

        Assert.Equal((parameter, 0), (result.Problem?.Parameter, result.Events.Count));
    }

    [Fact]
    public Task Row_ids_must_differ_between_sheets()
    {
        const string Row = "Row id,Annotator,Project,Date,Hours\n1,ada,p,2026-12-";
        var workbook = Workbook(("A", Row + "14,8"), ("B", Row + "15,7"));
        return AssertQuestionAsync(query => ImportAsync(workbook, $"sheet=A,B&{query}"), "id", "15");
    }

    [Fact]
    public async Task A_location_has_the_number_of_its_sheet()
    {
        const string Unreadable = "\nada,p,2026-12-23,x";
        var result = await ImportAsync(
            Workbook(("Ada", Week1 + Unreadable), ("Bo", Week2 + Unreadable + Unreadable)),
            "sheet=1,2"
        );

        Assert.Equal(
            "row 4 of sheet 1; rows 4-5 of sheet 2",
            Assert.Single(result.Session.Account.Reconcile().LeftOut).Where
        );
    }

    /// <summary>Nothing is stored, and each choice then imports the hours that it names.</summary>
    static async Task AssertQuestionAsync(Func<string, Task<Imported>> import, string parameter, string hours)
    {
        var refused = await import("");

        Assert.Equal(
            ("ambiguous_table", parameter, 0),
            (refused.Problem?.Code, refused.Problem?.Parameter, refused.Events.Count)
        );
        Assert.Superset(
            new HashSet<string> { "header", "sample", "columns" },
            refused.Problem!.Extensions.ToDictionary().Keys.ToHashSet()
        );
        Assert.Equal(
            hours,
            string.Join(' ', refused.Choices.Select(choice => FormattableString.Invariant($"{choice.Hours:0.###}")))
        );
        foreach (var (_, parameters, expected) in refused.Choices)
        {
            var result = await import(
                string.Join('&', parameters.Select(p => $"{p.Key}={Uri.EscapeDataString(p.Value)}"))
            );
            Assert.Equal(
                (null, expected!.Value),
                (result.Problem?.Detail, ImportReport.Of(result.Session, false).Reconciliation.Counted.Hours)
            );
        }
    }

    /// <param name="rows">The cells of consecutive days, with bars between the days.</param>
    static string Table(string header, string rows) =>
        $"Name,Project,Date,{header}"
        + string.Concat(rows.Split('|').Select((cells, day) => $"\nada,p,2026-12-{14 + day},{cells}"));

    static byte[] Workbook(params (string Name, string Csv)[] sheets) =>
        sheets
            .Aggregate(new TestWorkbook(), (workbook, sheet) =>
                workbook.Sheet(sheet.Name, sheet.Csv.Trim().Split('\n').Select(row => TestWorkbook.Row(row.Split(','))))
            )
            .ToBytes();
}
