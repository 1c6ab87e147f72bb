using Pipeline.Helpers.Imports;
using static Pipeline.Helpers.Imports.TableUnderTest;

namespace Pipeline.Unit.Tests.Features.Imports.Spreadsheets;

/// <summary>The events that rows are mapped to.</summary>
public sealed class TableImporterTests
{
    static TimeSpan Time(Imported table) =>
        TimeSpan.FromMilliseconds(table.Events.Sum(e => (double?)e.Data["duration"] ?? 0));

    [Fact]
    public async Task A_row_with_a_count_becomes_that_many_objects_which_share_its_time()
    {
        var table = await ImportAsync(
            "Name,Project,Date,Boxes,Minutes\nada,streets,2026-12-01,35,90",
            "default_annotation_type=box"
        );
        Assert.Equal(35, table.Events.Count);
        Assert.All(table.Events, e =>
            Assert.Equal(
                ("ada", "streets", "create", "box"),
                (e.UserId, e.ProjectId, $"{e.Data["type"]}", $"{e.Data["annotationType"]}")
            )
        );
        Assert.Equal(90, Time(table).TotalMinutes, 0.001);
        // The objects follow each other without gaps, starting at 08:00.
        Assert.Equal(
            (At("2026-12-01T08:00Z") + (TimeSpan.FromMinutes(90) / 35), At("2026-12-01T09:30Z")),
            (table.Events[0].At, table.Events[^1].At)
        );
    }

    [Fact]
    public async Task A_long_running_object_becomes_one_object_and_several_heartbeats()
    {
        var table = await ImportAsync(
            "id,user,project,finished at,type,duration\n7,ada,streets,2026-12-01 14:05,scene,90 min"
        );
        var created = Assert.Single(table.Objects);
        Assert.Equal(("7", 5_400_000), ($"{created.Data["objectId"]}", (double)created.Data["duration"]!));
        var parts = table.Of("action", "heartbeat").ToList();
        Assert.Equal(6, parts.Count);
        Assert.All(parts, p => Assert.Equal(900_000, (double)p.Data["duration"]!));
        Assert.Equal((At("2026-12-01T12:50Z"), At("2026-12-01T14:05Z")), (parts[0].At, parts[^1].At));
    }

    [Fact]
    public async Task A_timesheet_records_only_time()
    {
        var table = await ImportAsync("Employee;Project;Date;Hours;Status\nada;streets;01.12.2026;7,5;approved");
        Assert.Equal(7.5, Time(table).TotalHours);
        Assert.All(table.Events, e => Assert.Equal("heartbeat", $"{e.Data["action"]}"));
        Assert.Equal("not used", table.Columns.Single(c => c.Column == "Status").How);
        Assert.Single(
            (await ImportAsync("Employee,Project,Date,Hours\nada,streets,2026-12-01,0.1", "default_count=1")).Objects
        );
    }

    [Fact]
    public async Task A_row_with_a_task_becomes_status_events()
    {
        var table = await ImportAsync(
            """
            Task,Annotator,Project,Status,Date,Reviewer
            1,ada,streets,Done,2026-12-01,
            2,ada,streets,approved,2026-12-01,eve
            3,ada,streets,needs rework,2026-12-01,
            4,ada,streets,Skipped,2026-12-01,
            5,ada,streets,in progress,2026-12-01,
            6,ada,streets,To do,,
            7,ada,streets,on hold,2026-12-01,
            8,eve,streets,mark valid,2026-12-01,
            """
        );
        Assert.Equal(
            [
                "1 complete ada",
                "2 submit ada",
                "2 mark_valid eve",
                "3 submit ada",
                "3 mark_invalid table:nobody",
                "4 skip ada",
                "5 start ada",
                "7 on hold ada",
                "8 mark_valid eve",
            ],
            table.Events.Select(e => $"{e.Data["taskId"]} {e.Data["type"]} {e.UserId}")
        );
        Assert.Equal(0, table.Session.Rejected);
    }

    [Fact]
    public async Task A_task_without_a_status_count_or_duration_is_submitted()
    {
        var listed = await ImportAsync("Image,User,Project,Date\na.png,ada,streets,2026-12-01");
        Assert.Equal("submit", $"{Assert.Single(listed.Events).Data["type"]}");
        const string Hours = "Task,User,Project,Date,Minutes\n1,ada,streets,2026-12-01,15";
        var unfinished = Assert.Single((await ImportAsync(Hours)).Events);
        Assert.Equal(("heartbeat", "1"), ($"{unfinished.Data["action"]}", unfinished.TaskId));
        Assert.Single((await ImportAsync(Hours, "default_status=submit")).Of("type", "submit"));
        var counted = await ImportAsync(
            "Task,User,Project,Date,Minutes,Objects,Status\n1,ada,streets,2026-12-01,20,4,submitted"
        );
        Assert.Equal(4, counted.Objects.Count());
        Assert.Equal(4, (int)counted.Of("type", "submit").Single().Data["annotationCount"]!);
        Assert.Equal(20, Time(counted).TotalMinutes);
    }

    [Fact]
    public async Task Rows_of_the_same_day_follow_each_other()
    {
        var table = await ImportAsync(
            """
            user,project,date,count,hours
            ada,streets,2026-12-01,2,0.5
            ada,parks,2026-12-01,2,0.5
            bob,parks,2026-12-01,2,0.5
            ada,parks,2026-12-02,2,0.5
            """,
            "time_zone=Europe/Berlin"
        );
        Assert.Equal(
            ["07:30", "08:00", "07:30", "07:30"],
            table.Events.Where((_, i) => i % 2 == 1).Select(e => e.At.UtcDateTime.ToString("HH:mm"))
        );
    }

    [Theory]
    [InlineData("13:28", "05:28", "13:28")]
    [InlineData("17:00", "08:00", "16:00")]
    // Work never starts on the previous day.
    [InlineData("06:00", "00:00", "08:00")]
    public async Task Work_dated_today_ends_before_now(string now, string begin, string end)
    {
        var table = await ImportAsync(
            """
            user,project,date,count,hours
            ada,streets,2026-12-31,0,6
            bob,streets,2026-12-31,0,1
            ada,parks,2026-12-31,0,2
            ada,parks,2026-12-30,0,2
            """,
            now: At($"2026-12-31T{now}Z")
        );
        string[] Of(string user, string day) =>
            [
                .. table
                    .Events.Where(e => e.UserId == user)
                    .Select(e => e.At - TimeSpan.FromMinutes(15))
                    .Where(t => t.UtcDateTime.ToString("yyyy-MM-dd") == day)
                    .Select(t => t.UtcDateTime.ToString("HH:mm")),
            ];
        var today = Of("ada", "2026-12-31");
        Assert.Equal((32, begin), (today.Distinct().Count(), today[0]));
        Assert.Equal(At($"2026-12-31T{end}Z"), table.Events.Where(e => e.UserId == "ada").Max(e => e.At));
        Assert.Equal("08:00", Of("ada", "2026-12-30")[0]);
        Assert.Equal(now == "06:00" ? "05:00" : "08:00", Of("bob", "2026-12-31")[0]);
    }

    [Fact]
    public async Task First_and_last_names_of_a_Harvest_export_are_combined()
    {
        var table = await ImportAsync(
            """
            Date,Client,Project,Project Code,Task,Notes,Hours,Hours Rounded,Billable?,Invoiced?,Approved?,First Name,Last Name,Roles,Employee?,Billable Rate
            2026-12-01,City,Streets,ST,Annotation,,1.5,1.5,Yes,No,No,Ada,Lovelace,,Yes,0.0
            2026-12-01,City,Streets,ST,Annotation,,2.0,2.0,Yes,No,No,Ada,Byron,,No,0.0
            """
        );
        Assert.Null(table.Problem);
        Assert.Equal(["Ada Lovelace", "Ada Byron"], table.Events.Select(e => e.UserId).Distinct());
        Assert.Equal(3.5, Time(table).TotalHours);
        Assert.Equal(
            ["First Name", "Last Name"],
            table.Columns.Where(c => c.ReadAs == "user_id").Select(c => c.Column)
        );
        var withId = await ImportAsync("email,first name,last name,project,date\na@b.c,Ada,Lovelace,p,2026-12-01");
        Assert.Equal(("a@b.c", "Ada Lovelace"), (withId.Events[0].UserId, Assert.Single(withId.Session.Names).Name));
    }

    [Theory]
    [InlineData("Total")]
    [InlineData("Grand total:")]
    [InlineData("ada Total")]
    [InlineData("Subtotal")]
    [InlineData("SUM")]
    [InlineData("Summe")]
    [InlineData("Gesamt")]
    [InlineData("Gesamtergebnis")]
    [InlineData("Average")]
    public async Task A_total_row_with_a_date_is_ignored(string label)
    {
        var table = await ImportAsync(
            $"""
            user,project,date,count,hours
            Lai Sum,p,2026-12-01,20,1.5
            ada@total.com,p,2026-12-01,35,2
            {label},p,2026-12-01,55,3.5
            """
        );
        Assert.Equal(["Lai Sum", "ada@total.com"], table.Events.Select(e => e.UserId).Distinct());
        Assert.Equal(("totals", 1), Assert.Single(table.Session.Ignored) is var i ? (i.Key, i.Value) : default);
    }

    [Theory]
    [InlineData("Date,Start,End\n2026-12-01,09:00,10:30", "09:00", "10:30")]
    [InlineData("Date,Start,End\n2026-12-01,23:30,01:00", "23:30", "01:00")]
    [InlineData("Start time,End date,End time\n23:30,2026-12-02,01:00", "23:30", "01:00")]
    [InlineData("Start,End\n2026-12-01 09:00,2026-12-01 10:30", "09:00", "10:30")]
    [InlineData("Start,Hours\n2026-12-01 09:00,1.5", "09:00", "10:30")]
    [InlineData("Date,Start,Hours\n2026-12-01,09:00,1.5", "09:00", "10:30")]
    [InlineData("Finished at,Hours\n2026-12-01 10:30,1.5", "09:00", "10:30")]
    [InlineData("Date,End,Hours\n2026-12-01,10:30,1.5", "09:00", "10:30")]
    [InlineData("Date,Time\n2026-12-01,1:30:00", "08:00", "09:30")]
    public async Task Start_end_and_duration_are_derived_from_each_other(string table, string start, string end)
    {
        var result = await ImportAsync(table, "default_user_id=ada&default_project_id=streets&default_count=0");
        Assert.Equal(90, Time(result).TotalMinutes);
        Assert.Equal(
            (start, end),
            (
                (result.Events[0].At.UtcDateTime - TimeSpan.FromMinutes(15)).ToString("HH:mm"),
                result.Events[^1].At.UtcDateTime.ToString("HH:mm")
            )
        );
    }

    [Fact]
    public async Task More_than_a_day_of_work_is_rejected_and_a_tool_left_open_counts_without_its_time()
    {
        var week = await ImportAsync("user,project,date,count,hours\nada,streets,2026-12-04,200,38");
        Assert.Equal("too_long", Assert.Single(week.Session.Rejections).Reason);
        var day = await ImportAsync(
            "user,project,date,count,hours\nada,streets,2026-12-04,20,10\nada,parks,2026-12-04,20,7"
        );
        Assert.Equal(("row 3", "too_long"), (day.Session.Rejections[0].Where, day.Session.Rejections[0].Reason));
        var open = await ImportAsync(
            "user,project,started at,finished at,type\nada,streets,2026-12-01 09:00,2026-12-03 10:00,box"
        );
        Assert.Equal(49 * 3_600_000, (double)Assert.Single(open.Events).Data["duration"]!);
        Assert.Equal("times of more than 16 h", Assert.Single(open.Session.Ignored).Key);
    }

    [Fact]
    public async Task Times_around_daylight_saving_changes_are_deterministic()
    {
        var table = await ImportAsync(
            """
            user,project,timestamp,type
            ada,streets,2026-03-29 01:59,box
            ada,streets,2026-03-29 02:30,box
            ada,streets,2026-10-25 01:59,box
            ada,streets,2026-10-25 02:30,box
            """,
            "time_zone=Europe/Berlin"
        );
        Assert.Equal(
            ["2026-03-29T00:59", "2026-03-29T01:30", "2026-10-24T23:59", "2026-10-25T00:30"],
            table.Events.Select(e => e.At.UtcDateTime.ToString("yyyy-MM-ddTHH:mm"))
        );
    }

    [Fact]
    public async Task Names_are_imported_and_formulas_stay_text()
    {
        var table = await ImportAsync("Email,Name,Project,Date,Type\n'=1+1,=cmd|x,streets,2026-12-01,@box");
        Assert.Equal(("=1+1", "@box"), (table.Events[0].UserId, $"{table.Events[0].Data["annotationType"]}"));
        Assert.Equal("=cmd|x", Assert.Single(table.Session.Names).Name);
    }

    static DateTimeOffset At(string text) =>
        DateTimeOffset.Parse(text, System.Globalization.CultureInfo.InvariantCulture);
}
