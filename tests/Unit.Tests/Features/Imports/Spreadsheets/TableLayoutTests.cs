using Pipeline.Helpers.Imports;
using static Pipeline.Helpers.Imports.TableUnderTest;
using static Pipeline.Helpers.Imports.TestWorkbook;

namespace Pipeline.Unit.Tests.Features.Imports.Spreadsheets;

/// <summary>Tables that are laid out for people are read correctly, or the report says why they aren't.</summary>
public sealed class TableLayoutTests
{
    const string Streets = "default_project_id=streets&";

    [Theory]
    // Values that are written once and apply to the following rows
    [InlineData(
        "Name,Date,Note,Hours\nada,2026-11-16,a,2\n,,b,1\n,,c,3\nbo,2026-11-17,a,1\n,,b,4\n,,,11",
        "",
        "ada 16 6h 0, bo 17 5h 0",
        "filled_down total_rows"
    )]
    [InlineData(
        "Name,Date,Hours\nada,2026-11-16,2\n,2026-11-17,3\nSubtotal,,5\nbo,2026-11-16,1\n,2026-11-17,4",
        "",
        "ada 16 2h 0, ada 17 3h 0, bo 16 1h 0, bo 17 4h 0",
        "filled_down"
    )]
    [InlineData("Name,Date,Hours\n,2026-11-16,\nada,,2\nbo,,3", "", "ada 16 2h 0, bo 16 3h 0", "filled_down")]
    [InlineData("Name,Date,Start,End\nada,2026-11-16,9:00,12:00\n,,13:00,15:00", "", "ada 16 5h 0", "filled_down")]
    [InlineData(
        "Name,Date,Note,Hours\nada,2026-11-16,a,2\n,,b,1\n\n,,Rate,12",
        "",
        "ada 16 3h 0",
        "filled_down no_person_and_date"
    )]
    [InlineData("Name,Date,Note,Hours\nada,2026-11-16,a,2\n,,b,1", "fill_down=", "ada 16 2h 0", "no_person_and_date")]
    [InlineData(
        "Name,Date,Hours\nada,2026-11-16,2\nbo,,1",
        "fill_down=timestamp",
        "ada 16 2h 0, bo 16 1h 0",
        "filled_down"
    )]
    [InlineData("Name,Date,Hours\nada,2026-11-16,2\nbo,,1", "", "ada 16 2h 0", "missing_value")]
    [InlineData("姓名,日期,工时\nada,2026-11-16,4\n同上,〃,两小时\n制表：王五,审核：赵六,", "", "ada 16 6h 0", "")]
    [InlineData(
        "Name,Date,Note,Hours\nada,2026-11-16,a,4\nbo,2026-11-16,b,5\n,,Remaining,3",
        "",
        "ada 16 4h 0, bo 16 5h 0",
        "no_person_and_date"
    )]
    [InlineData(
        "Name,Date,Hours\nada,2026-11-16,1\nada,,2\nada,,4\n\nada,,7",
        "",
        "ada 16 7h 0",
        "filled_down missing_value"
    )]
    // Totals
    [InlineData(
        "姓名,日期,工时\nada,2026-11-16,4\n当日合计（1人）,2026-11-16,4\n平均,2026-11-16,4\n出勤人数,2026-11-16,1",
        "",
        "ada 16 4h 0",
        "total_rows"
    )]
    [InlineData(
        "Name,Project,Date,Hours\nada,p,2026-11-16,2\nada,q,2026-11-16,3\nada,All projects,2026-11-16,5",
        "",
        "ada 16 5h 0",
        "total_rows"
    )]
    [InlineData(
        "Name,Date,Hours\nteam,2026-11-16,2\nteam,2026-11-16,2\nteam,2026-11-17,4",
        "",
        "team 16 4h 0, team 17 4h 0",
        ""
    )]
    [InlineData(
        "Name,Project,Date,Hours\nada,p,2026-11-16,8\nbo,Total,2026-11-16,8",
        "total_rows=keep",
        "ada 16 8h 0, bo 16 8h 0",
        ""
    )]
    [InlineData(
        "Name,Timestamp,Label,Seconds\nada,2026-11-16 10:00,tax,18\nada,2026-11-16 10:01,total,18",
        "",
        "ada 16 0.01h 2",
        ""
    )]
    [InlineData(
        "Name,Date,Note,Hours\nada,2026-11-16,a,4\nada,2026-11-16,b,4\nada,2026-11-17,90 in total,8",
        "",
        "ada 16 8h 0, ada 17 8h 0",
        ""
    )]
    [InlineData(
        "Name,Project,Date,Boxes,Hours\ncy,streets,2026-11-16,30,2\ncy,fields,2026-11-16,50,3\ncy,Total,2026-11-16,80,5\ndee,streets,2026-11-16,20,4\n合计,streets,2026-11-16,50,6",
        "",
        "cy 16 5h 80, dee 16 4h 20",
        "total_rows"
    )]
    [InlineData(
        "Name,Date,Class,Boxes\nada,2026-11-16,car,3\nada,2026-11-16,bus,4\nada,2026-11-16,TOTAL,7",
        "",
        "ada 16 0h 7",
        "total_rows"
    )]
    [InlineData(
        "Name,Project,Date,Hours\nada,Total,2026-11-16,8\nada,Total,2026-11-17,8",
        "total_rows=keep",
        "ada 16 8h 0, ada 17 8h 0",
        ""
    )]
    [InlineData(
        "Name,Date,Note,Hours\nada,2026-11-16,a,8\nada,2026-11-17,total rework,8",
        "",
        "ada 16 8h 0, ada 17 8h 0",
        ""
    )]
    [InlineData(
        "Name,Date,Hours\nSum,2026-11-16,2\nSuma,2026-11-16,3",
        "total_rows=skip",
        "Suma 16 3h 0",
        "total_rows"
    )]
    [InlineData("Name,Date,Hours\nSum,2026-11-16,2\nTotal,,2", "total_rows=keep", "Sum 16 2h 0", "")]
    [InlineData(
        "Name,Date,Hours\nada,2026-11-16,2\nbo,2026-11-16,3\nTotal,,6",
        "total_rows=skip",
        "ada 16 2h 0, bo 16 3h 0",
        ""
    )]
    [InlineData(
        "Name,Date,Hours\nada,2026-11-16,0.33\nada,2026-11-16,0.33\nada,2026-11-16,0.33\nTotal,,1\nAverage,,0.33",
        "",
        "ada 16 0.99h 0",
        ""
    )]
    // One column per day
    [InlineData(
        "Name,2026-11-16,2026-11-17,2026-11-18,Total\nada,8,7.5,off,15.5\nbo,,,,0",
        "",
        "ada 16 8h 0, ada 17 7.5h 0",
        "day_columns"
    )]
    [InlineData("Name;16.11.2026;17.11.2026\n;Mon;Tue\nada;8;7,5", "", "ada 16 8h 0, ada 17 7.5h 0", "day_columns")]
    [InlineData("Name,16,17,18\nada,8,7.5,", "month=2026-11", "ada 16 8h 0, ada 17 7.5h 0", "day_columns")]
    [InlineData("Name,Month,16,17\nada,2026-11,8,7.5", "", "ada 16 8h 0, ada 17 7.5h 0", "day_columns")]
    [InlineData("Name,11/16,11/17\nada,8,7.5", "month=2026-11", "ada 16 8h 0, ada 17 7.5h 0", "day_columns")]
    [InlineData(
        "November 2026\nName,Mon 16 Nov,Tue 17 Nov\nada,8:00,7:30",
        "",
        "ada 16 8h 0, ada 17 7.5h 0",
        "day_columns"
    )]
    [InlineData(
        "2026年11月工时表\n姓名,日期,,,合计\n,16日,17日,18日,\nada,8,7.5,休,15.5",
        "",
        "ada 16 8h 0, ada 17 7.5h 0",
        "day_columns"
    )]
    [InlineData(
        "姓名,11月16日(周一),11月17日(周二)\nada,8,7.5",
        "month=2026-11",
        "ada 16 8h 0, ada 17 7.5h 0",
        "day_columns"
    )]
    [InlineData(",2026-11-16,2026-11-17\nName,Mon,Tue\nada,8,7.5", "", "ada 16 8h 0, ada 17 7.5h 0", "day_columns")]
    [InlineData(
        "Name,Week ending,Monday,Tuesday\nada,2026-11-22,8,7.5",
        "",
        "ada 16 8h 0, ada 17 7.5h 0",
        "day_columns"
    )]
    [InlineData(
        "Name,2026-11-15,2026-11-16\nada,,8\nName,2026-11-17,2026-11-18\nada,7.5,",
        "",
        "ada 16 8h 0, ada 17 7.5h 0",
        "day_columns"
    )]
    [InlineData(
        "Name,2026-11-16,2026-11-17\nada,480,450",
        "day_cells=minutes",
        "ada 16 8h 0, ada 17 7.5h 0",
        "day_columns"
    )]
    [InlineData(
        "Name,2026-11-16,2026-11-17\nada,120,90",
        "day_cells=count",
        "ada 16 0h 120, ada 17 0h 90",
        "day_columns"
    )]
    [InlineData(
        "Name,Project,2026-11-16,2026-11-17\nada,p,1,2\n,q,3,4",
        "",
        "ada 16 4h 0, ada 17 6h 0",
        "day_columns filled_down"
    )]
    [InlineData("Name,30,31\nada,8,8", "month=2026-11", "ada 30 8h 0", "day_columns unreadable_time")]
    [InlineData("Name,1,2\nada,8,\nName,1,2\nada,7,", "month=2026-11", "ada 1 8h 0", "day_columns unreadable_row")]
    // Chinese tables
    [InlineData("2026年11月工时\n姓名,日期,工时\nada,11月16日,8\nada,5月16日,8", "", "ada 16 8h 0", "unreadable_time")]
    [InlineData(
        "姓名,日期,上班,下班\nada,2026-11-16,9:00,12:00\nada,2026-11-17,休,休\nada,2026-11-18,/,/",
        "",
        "ada 16 3h 0",
        ""
    )]
    [InlineData("工号,Name,Date,Hours\nA1,ada,2026-11-16,8", "", "ada 16 8h 0", "")]
    [InlineData("Name,Date,Start,End,Break(分钟)\nada,2026-11-16,9:00,12:00,30", "", "ada 16 2.5h 0", "")]
    [InlineData("姓名,项目,日期,标注数量,工时\n王五,车道线,2026年11月16日,120,6小时", "", "王五 16 6h 120", "")]
    [InlineData(
        "序號,標註員,專案名稱,工作日期,數量（個）,工時（分鐘）\n1,陳一,道路,２０２６年１１月３日 星期二,１２,９０",
        "",
        "陳一 3 1.5h 12",
        ""
    )]
    [InlineData("Name 姓名,日期 Date,时长/h\n王五,2026年11月3号,2", "", "王五 3 2h 0", "")]
    [InlineData(
        "标注人员,日期,开始时间,结束时间,休息(分钟)\n王五,2026/11/3,上午9:00,下午2:30,30",
        "",
        "王五 3 5h 0",
        ""
    )]
    [InlineData("姓名,日期,数量\n王五,2026-11-16,2万\n王五,2026-11-16,3个", "", "王五 16 0h 3", "unreadable_number")]
    [InlineData("Name,Date,Hours,工时\nada,2026-11-16,2,2", "", "ada 16 2h 0", "")]
    // Rows that aren't work or are only partly work
    [InlineData(
        "Name,Date,Hours,Status\nada,2026-11-16,8,Approved\nada,2026-11-17,8,Sick leave",
        "",
        "ada 16 8h 0",
        "status_not_work"
    )]
    [InlineData("Name,Date,Hours,Status\nada,2026-11-16,8,Holiday", "status=", "ada 16 8h 0", "")]
    [InlineData(
        "Name,Status,Started at,Completed at\nada,APPROVED,2026-11-16 10:00,2026-11-16 10:09\nbo,RETURNED,2026-11-16 10:01,",
        "",
        "ada 16 0.15h 1",
        "status_not_work"
    )]
    [InlineData(
        "Name,Timestamp,Type\nada,2026-11-16 08:00,Clock in\nada,2026-11-16 12:00,Clock out",
        "",
        "",
        "clock_punches"
    )]
    [InlineData(
        "Name,Timestamp,Type\nada,2026-11-16 08:00,in\nada,2026-11-16 12:00,out",
        "default_count=1",
        "ada 16 0h 2",
        ""
    )]
    [InlineData(
        "Name,Date,Hours,Boxes\nada,2026-11-16,NaN,3\nada,2026-11-16,2,4",
        "",
        "ada 16 2h 7",
        "missing_duration"
    )]
    [InlineData("Name,Timestamp,Label,Direction\nada,2026-11-16 08:00,car,in", "", "ada 16 0h 1", "")]
    public async Task Each_person_gets_the_work_of_each_day(string table, string query, string work, string reasons)
    {
        var result = await ImportAsync(table, Streets + query);
        Assert.Null(result.Problem);
        Assert.Equal((work, reasons), (WorkIn(result), ReasonsIn(result)));
    }

    [Theory]
    [InlineData("date-written-once", "ada 16 6.5h 0, ada 17 5h 0", "filled_down")]
    [InlineData(
        "column-per-day",
        "gil 16 8h 0, gil 17 7.5h 0, hal 16 4h 0, hal 17 6h 0, hal 18 5h 0",
        "day_columns total_rows"
    )]
    [InlineData("night-shift", "ivy 16 3h 0, ivy 17 8h 0, ivy 18 5.5h 0", "")]
    public async Task A_workbook_is_read_with_the_same_layout_rules_as_CSV(string name, string work, string reasons)
    {
        var file = await File.ReadAllBytesAsync(Repository.Fixture($"workbooks/{name}.xlsx"));
        var result = await ImportAsync(file, Streets + "default_user_id=ada");
        Assert.Equal((work, reasons), (WorkIn(result), ReasonsIn(result)));
    }

    [Theory]
    [InlineData("合 计")]
    [InlineData("小計")]
    [InlineData("张三小计")]
    [InlineData("Итого:")]
    [InlineData("Total hours")]
    [InlineData("Total for the day")]
    [InlineData("Total for ada")]
    [InlineData("Sous-total")]
    public async Task A_total_with_a_date_is_left_out_with_its_row_number(string label)
    {
        var result = await ImportAsync($"Name,Date,Hours\nada,2026-11-16,2\n{label},2026-11-16,2", Streets);
        Assert.Equal("ada 16 2h 0", WorkIn(result));
        Assert.Contains(
            "row 3",
            result.Session.Warnings.Single(w => w.Reason == "total_rows").Detail,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("Hours", "2小时30分", "2.5")]
    [InlineData("Hours", "２小時３０分鐘", "2.5")]
    [InlineData("Hours", "1个半小时", "1.5")]
    [InlineData("Hours", "半小时", "0.5")]
    [InlineData("Hours", "90分钟", "1.5")]
    [InlineData("Start,End", "上午9点,下午2点半", "9:00,14:30")]
    [InlineData("Start,End", "中午12:30,晚上8時15分", "12:30,20:15")]
    [InlineData("Start,End", "上午12:30,2:30 下午", "0:30,14:30")]
    [InlineData("Start,End", "晚上10:00,次日凌晨2:00", "22:00,2:00")]
    [InlineData("Start,End", "16:00,29:00", "16:00,5:00 AM")]
    [InlineData("Start,End", "21:00,05:00 (+1)", "21:00,5:00")]
    [InlineData("Start,End", "21:00,1900-01-01 05:00:00", "21:00,5:00")]
    [InlineData("Start,End", "18:00,07:00", "18:00,7:00 AM")]
    [InlineData("Start,End", "6:00 PM,7:00", "18:00,19:00")]
    [InlineData("Task,Status", "7,已通過", "7,approved")]
    [InlineData("Task,Status", "7,已完成", "7,done")]
    [InlineData("Task,Hours", "\"lanes\r\nsigns\",2", "lanes signs,2")]
    public async Task Another_notation_gives_the_same_events(string columns, string cells, string plain)
    {
        var start = $"Name,Date,{columns}\nada,2026-11-16,";
        var expected = await ImportAsync(start + plain, Streets);
        Assert.NotEmpty(expected.Events);
        Assert.Equal(expected.Text, (await ImportAsync(start + cells, Streets)).Text);
    }

    [Theory]
    [InlineData("Name,2026-11-16,2026-11-17\nada,120,90", "", "day_cells", "day_cells=count")]
    [InlineData("Name,2026-11-16,2026-11-17,Total boxes\nada,8,9,17", "", "day_cells", "day_cells=count")]
    [InlineData("Name,2026-11-16,2026-11-17\nada,1,0.5", "", "day_cells", "day_cells=hours")]
    [InlineData("Name,1,2,3\nada,8,8,8", "", "month", "month=")]
    [InlineData("November 2026\nName,30,1,2\nada,8,8,8", "", "month", "month=")]
    [InlineData("AttDate,Name,Clock in,Clock out\n2026-11-16,kit,09:00,15:00", "", "timestamp", "timestamp=AttDate")]
    [InlineData("Datum,Name,Hours\n2026-11-16,kit,6", "", "timestamp", "timestamp=Datum")]
    [InlineData("姓名,日期,时长\n王五,2026-11-16,90", "", "duration_unit", "时长")]
    [InlineData("Name,Date,Hours\n", "month=2026-13", "month", "2026-11")]
    [InlineData("Name,Date,Hours\n", "fill_down=count", "fill_down", "user_id")]
    [InlineData("姓名,日期,工时\nada,11月16日,8", "", "month", "no year")]
    [InlineData("姓名,打卡时间\nada,2026-11-16 08:00", "", "timestamp", "time clock")]
    [InlineData("Name,2026-11-16,,2026-11-17,\n,Boxes,Hours,Boxes,Hours\nada,9,8,9,8", "", "count", "under each day")]
    [InlineData("Wer,Datum,Stunden\n", "", "timestamp", "no rows")]
    [InlineData("a,b\n1,2", "", "timestamp", "timestamp=")]
    public async Task An_unclear_table_names_the_parameter_to_set(
        string table,
        string query,
        string parameter,
        string detail
    )
    {
        var problem = (await ImportAsync(table, Streets + query)).Problem;
        Assert.Equal(parameter, problem?.Parameter);
        Assert.Contains(detail, problem!.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("x")]
    [InlineData("框")]
    [InlineData("🚲")]
    public async Task Long_task_texts_are_shortened_and_stay_distinct(string character)
    {
        var row = "\nada,2026-11-16,2," + string.Concat(Enumerable.Repeat(character, 200));
        var result = await ImportAsync($"Name,Date,Hours,Task{row}a{row}b", Streets);
        Assert.Equal(("ada 16 4h 0", "task_shortened"), (WorkIn(result), ReasonsIn(result)));
        Assert.Equal(2, result.Events.DistinctBy(e => e.TaskId).Count());
    }

    [Theory]
    [InlineData("Row id", "id")]
    [InlineData("ID", null)]
    public async Task Next_to_a_name_only_an_explicit_row_id_is_used(string column, string? field) =>
        Assert.Equal(
            field,
            (await ImportAsync($"{column},Name,Date,Hours\n7,ada,2026-11-16,8", Streets)).Columns[0].ReadAs
        );

    [Theory]
    [InlineData("2,ada,2026-11-16,8", 0)]
    [InlineData("1,ada,2026-11-16,2\n2,ada,2026-11-16,8", 2)]
    [InlineData("1,bo,2026-11-16,6", 6)]
    [InlineData("1,ada,2026-12-16,6", 6)]
    [InlineData("1,ada,2026-11-16,8\n1,ada,2026-11-16,2\n1,bo,2026-11-17,3", 5)]
    public async Task Next_to_a_name_a_row_id_may_move_or_be_reused(string rows, double hoursAdded)
    {
        const string Header = "Row id,Name,Date,Hours\n";
        var first = await ImportAsync(Header + "1,ada,2026-11-16,8", Streets);
        var second = await ImportAsync(Header + rows, Streets);
        var added = second.Events.ExceptBy(first.Events.Select(e => e.SourceKey), e => e.SourceKey);
        Assert.Equal(hoursAdded, Imported.HoursOf(second with { Events = [.. added] }));
    }

    [Fact]
    public async Task Rows_of_counts_under_days_are_not_read_as_hours() =>
        Assert.Equal(
            "invalid_table",
            (await ImportAsync("姓名,指标,2026-11-16,2026-11-17\nada,工时,8,7\n,数量,5,6", Streets)).Problem?.Code
        );

    [Fact]
    public async Task An_overview_by_day_does_not_replace_the_sheet_with_the_rows()
    {
        var workbook = new Helpers.Imports.TestWorkbook()
            .Sheet("November 2026", [Row("Name", "16", "17"), Row("team", "8", "2")])
            .Sheet("Rows", [Row("Name", "Date", "Hours"), Row("ada", "2026-11-16", "8")])
            .ToBytes();
        var preview = await ImportAsync(workbook, Streets + "dry_run=true");
        Assert.Equal(("ada 16 8h 0", "sheet"), (WorkIn(preview), preview.Session.Question?.Parameter));
        Assert.Equal("team 16 8h 0, team 17 2h 0", WorkIn(await ImportAsync(workbook, Streets + "sheet=1")));
    }

    /// <summary>Lists the hours and objects for each person and day of the month.</summary>
    static string WorkIn(Imported result) =>
        string.Join(
            ", ",
            from e in result.Events
            group e by (e.UserId, e.At.AddTicks(-1).Day) into day
            let part = result with
            {
                Events = [.. day],
            }
            select FormattableString.Invariant(
                $"{day.Key.UserId} {day.Key.Day} {Imported.HoursOf(part)}h {part.Objects.Count()}"
            )
        );

    static string ReasonsIn(Imported result) =>
        string.Join(
            ' ',
            result
                .Warnings.Concat(result.Session.Rejections.Select(r => r.Reason))
                .Concat(
                    result.Session.Account.Reconcile().LeftOut.Select(w => w.Reason).Intersect(["no_person_and_date"])
                )
                .Distinct()
                .Order()
        );
}
