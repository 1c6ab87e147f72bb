using Pipeline.Helpers.Imports;
using static Pipeline.Helpers.Imports.TableUnderTest;

namespace Pipeline.Unit.Tests.Features.Imports.Spreadsheets;

/// <summary>Real-world timesheet formats give the correct hours and objects.</summary>
public sealed class TimesheetTests
{
    const string Ada = "default_user_id=ada&default_project_id=streets&";

    [Theory]
    // Columns that contain only midnight
    [InlineData("Date,Start,End,Boxes\n2026-12-01,16:00,00:00,40", 8, 40, "12-01 23:59")]
    [InlineData("Date,Start,End\n2026-12-01,00:00,08:00", 8, 0, "12-01 08:00")]
    [InlineData(
        "Start date,Start time,End date,End time,Duration\n2026-12-01,16:00:00,2026-12-02,00:00:00,08:00:00",
        8,
        0,
        "12-01 23:59"
    )]
    [InlineData("Start,End,Boxes\n2026-12-01 18:00,2026-12-02 00:00,30", 6, 30, "12-01 23:59")]
    [InlineData("Date,Start,End,Hours\n2026-12-01,00:00,00:00,3", 3, 0, "12-01 11:00")]
    [InlineData("Date,Start,Hours\n2026-12-01 00:00:00,09:00,3", 3, 0, "12-01 12:00")]
    // Times of day
    [InlineData("Date,Start,End\n2026-12-01,16:00,24:00", 8, 0, "12-01 23:59")]
    [InlineData("Date,Start,End\n2026-12-01,9.00,17.30", 8.5, 0, "12-01 17:30")]
    [InlineData("Date,Start,End\n2026-12-01,22.00,0.30", 2.5, 0, "12-02 00:30")]
    [InlineData("Date,Start,End\n2026-12-01,9am,5 PM", 8, 0, "12-01 17:00")]
    [InlineData("Date,Start,End\n2026-12-01,9h,17h30", 8.5, 0, "12-01 17:30")]
    [InlineData("Date,Start,End\n2026-12-01,22:00,6:00", 8, 0, "12-02 06:00")]
    [InlineData("Date,Start,End\n2026-12-01,11:00,1:00 AM", 14, 0, "12-02 01:00")]
    [InlineData("Date,Clock In,Clock Out\n2026-12-01,09:00,17:00", 8, 0, "12-01 17:00")]
    [InlineData("Work date,Time in,Time out\n2026-12-01,09:00,12:00", 3, 0, "12-01 12:00")]
    [InlineData("Check-in,Check-out\n2026-12-01 22:00,2026-12-02 02:00", 4, 0, "12-02 02:00")]
    [InlineData("Date,Signed on,Signed off\n2026-12-01,09:00,12:00", 3, 0, "12-01 12:00")]
    [InlineData("Date (dd.mm.yyyy),Start (hh:mm),End (hh:mm)\n01.12.2026,09:00,12:00", 3, 0, "12-01 12:00")]
    // Start dates
    [InlineData("Date In,Time In,Date Out,Time Out\n2026-12-01,22:00,2026-12-02,06:00", 8, 0, "12-02 06:00")]
    [InlineData("Start Date,Start Time,Duration\n2026-12-01,09:00:00,01:00:00", 1, 0, "12-01 10:00")]
    [InlineData("Start date,Start time,End time\n2026-12-01,23:00,01:00", 2, 0, "12-02 01:00")]
    // Breaks
    [InlineData("Date,Time In,Lunch Out,Lunch In,Time Out\n2026-12-01,09:00,12:00,13:00,17:00", 7, 0, "12-01 17:00")]
    [InlineData("Date,Start,End,Break\n2026-12-01,09:00,17:00,1h\n2026-12-01,18:00,20:00,none", 9, 0, "12-01 20:00")]
    [InlineData("Date,Start,End,Break (min)\n2026-12-01,09:00,17:00,60", 7, 0, "12-01 17:00")]
    [InlineData("Date,Start,End,Break\n2026-12-01,09:00,17:00,0:30", 7.5, 0, "12-01 17:00")]
    [InlineData("Date,Start,End,Lunch\n2026-12-01,09:00,17:00,0.5", 7.5, 0, "12-01 17:00")]
    [InlineData("Date,Start,End,Pause\n2026-12-01,09:00,17:00,45", 7.25, 0, "12-01 17:00")]
    [InlineData("Date,Start,Lunch start,Lunch end,End\n2026-12-01,09:00,12:30,1:00,17:00", 7.5, 0, "12-01 17:00")]
    [InlineData("Date,Start,End,Break (min),Hours\n2026-12-01,09:00,17:00,60,7", 7, 0, "12-01 17:00")]
    // Durations and counts
    [InlineData("Date,Duration (mm:ss)\n2026-12-01,45:00", 0.75, 0, "12-01 08:45")]
    [InlineData("Date,Hours (hh:mm)\n2026-12-01,7:30", 7.5, 0, "12-01 15:30")]
    [InlineData("Submitted at,WorkTimeInSeconds\n2026-12-01 10:00,900\n2026-12-01 11:00,900", 0.5, 2, "12-01 11:00")]
    [InlineData("finished at,Seconds to Label\n2026-12-01 10:00,90", 0.025, 1, "12-01 10:00")]
    [InlineData("finished at,timeSpentInSeconds\n2026-12-01 10:00,360", 0.1, 1, "12-01 10:00")]
    [InlineData("start,duration\n2026-12-01T10:00:00Z,PT1H30M", 1.5, 0, "12-01 11:30")]
    [InlineData("start,duration\n2026-12-01T10:00:00Z,P0DT0H5M60.000S", 0.1, 0, "12-01 10:06")]
    [InlineData("start,duration\n2026-12-01T10:00:00Z,0 days 01:30:00", 1.5, 0, "12-01 11:30")]
    [InlineData("Date,Images annotated,Hours worked\n2026-12-01,120,6", 6, 120, "12-01 14:00")]
    [InlineData("Date,Tasks completed,Hours\n2026-12-01,30,2", 2, 30, "12-01 10:00")]
    [InlineData("Date,# of frames,Hours\n2026-12-01,30,2", 2, 30, "12-01 10:00")]
    [InlineData("Date,Images,Hours\n2026-12-01,a.png,2", 2, 0, "12-01 10:00")]
    [InlineData("Date,Images\n2026-12-01,n/a\n2026-12-01,NaN\n2026-12-01,3", 0, 3, "12-01 08:00")]
    // Kinds of hours
    [InlineData(
        "Date,Type,Minutes\n2026-12-01,speech,2\n2026-12-01,pause,2\n2026-12-01,music,2",
        0.1,
        3,
        "12-01 08:06"
    )]
    [InlineData("Date,Type,Hours\n2026-12-01,Regular,8\n2026-12-02,Overtime,2", 10, 0, "12-02 10:00")]
    [InlineData("Date,Category,Hours\n2026-12-01,Annotation,6\n2026-12-02,Sick leave,8", 6, 0, "12-01 14:00")]
    [InlineData("Date,Category,Seconds\n2026-12-01,regular,36", 0.01, 1, "12-01 08:00")]
    // Zone names
    [InlineData("Timestamp,seconds\n2026/12/01 10:00:00 AM GMT+1,36", 0.01, 1, "12-01 09:00")]
    [InlineData("Timestamp,seconds\n1 Dec 2026 at 10:00 GMT+5:30,36", 0.01, 1, "12-01 04:30")]
    [InlineData("SubmitTime,seconds\nTue Dec 01 10:00:57 PST 2026,36", 0.01, 1, "12-01 18:00")]
    [InlineData("finished at,seconds\n2026-12-01 10:00:00 CET,36", 0.01, 1, "12-01 09:00")]
    public async Task A_table_is_read_without_parameters_or_warnings(
        string table,
        double hours,
        int objects,
        string end
    )
    {
        var result = await ImportAsync(table, Ada);
        Assert.Null(result.Problem);
        Assert.Empty(result.Session.Rejections);
        Assert.Empty(result.Session.Warnings);
        Assert.Equal(
            (hours, objects, end),
            (
                Imported.HoursOf(result),
                result.Objects.Count(),
                result.Events.Max(e => e.At).UtcDateTime.ToString("MM-dd HH:mm")
            )
        );
    }

    [Theory]
    [InlineData("Date,Start,End\n2026-12-01,9:00,12:00\n2026-12-01,12:30,4:30", "", 7, "assumed_afternoon", "row 3")]
    [InlineData("Date,In,Out\n2026-12-01,9.00,5.00", "", 8, "assumed_afternoon", "row 2")]
    [InlineData("Date,Hours,Break (min)\n2026-12-01,8,60", "break=Break (min)", 7, null, null)]
    [InlineData("Date,Start,End,Away\n2026-12-01,9:00,17:00,90 min", "break=Away", 6.5, null, null)]
    [InlineData("Date,Hours,Images,Frames\n2026-12-01,8,120,7", "", 8, "unused_column", "Images, Frames")]
    [InlineData("Date,Hours,Key frames\n2026-12-01,8,120", "", 8, "unused_column", "count=Key frames")]
    [InlineData("Date,Hours,Amount of images\n2026-12-01,8,120", "", 8, "unused_column", "count=Amount of images")]
    [InlineData("Date,Document,Pages\n2026-12-01,a.pdf,12", "", 0, "unused_column", "count=Pages")]
    [InlineData("finished at,label,Keypoints\n2026-12-01 10:00,person,17", "", 0, "unused_column", "count=Keypoints")]
    [InlineData("Date,Type,Start,End\n2026-12-01,Remote,9:00,17:00", "", 8, "rows_are_objects", "hours_type=Type")]
    [InlineData("Start,End\n2026-12-01 09:00,2026-12-01 17:00", "", 8, "rows_are_objects", "default_count=0")]
    [InlineData("Date,Hours,Client id,Hourly rate,Amount,Note\n2026-12-01,8,17,20,160,ok", "", 8, null, null)]
    [InlineData("Date,Type,Hours\n2026-12-01,Nachtschicht,8", "", 8, "rows_are_objects", "hours_type=Type")]
    [InlineData("Date,Type,Hours\n2026-12-01,Nachtschicht,8", "hours_type=Type", 8, null, null)]
    [InlineData(
        "Name,Date,Hours\nAda,2026-12-01,1\nada.,2026-12-02,1\nADA,2026-12-03,1",
        "",
        3,
        "similar_names",
        "Ada and ada., Ada and ADA"
    )]
    public async Task An_uncertain_interpretation_gets_one_warning_that_explains_what_to_do(
        string table,
        string query,
        double hours,
        string? reason,
        string? detail
    )
    {
        var result = await ImportAsync(table, Ada + query);
        Assert.Null(result.Problem);
        Assert.Equal(hours, Imported.HoursOf(result));
        Assert.Equal(reason is null ? [] : [reason], result.Warnings);
        Assert.All(result.Session.Warnings, w => Assert.Contains(detail!, w.Detail, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Start date,Start time,End date,End time\n2026-12-01,09:00:00,2026-12-03,10:00:00", "too_long")]
    [InlineData(
        "Start date,Start time,End date,End time\n2026-12-02,09:00:00,2026-12-01,10:00:00",
        "ends_before_start"
    )]
    [InlineData("Date,Start,End,Break (min)\n2026-12-01,09:00,09:30,60", "break_too_long")]
    [InlineData("Date,Start,End,Lunch start,Lunch end\n2026-12-01,09:00,17:00,12:00,", "missing_value")]
    public async Task A_row_with_impossible_times_is_rejected(string table, string reason)
    {
        var result = await ImportAsync(table, Ada);
        Assert.Equal(reason, Assert.Single(result.Session.Rejections).Reason);
        Assert.Empty(result.Events);
    }

    [Theory]
    [InlineData("finished at\n2026-12-01 10:00 CST", "time_zone")]
    [InlineData("Date,Start,End\n2026-12-01,9.50,17.75", "time_of_day")]
    public async Task An_ambiguous_time_rejects_the_table(string table, string parameter) =>
        Assert.Equal(parameter, (await ImportAsync(table, Ada)).Problem?.Parameter);

    [Theory]
    [InlineData("CST", "America/Chicago", "16:00")]
    [InlineData("CST", "Asia/Shanghai", "02:00")]
    [InlineData("IST", "Asia/Kolkata", "04:30")]
    [InlineData("PST", "Asia/Manila", "02:00")]
    [InlineData("PST", "Europe/Berlin", "18:00")]
    public async Task The_time_zone_parameter_resolves_an_ambiguous_zone_abbreviation(
        string name,
        string zone,
        string utc
    )
    {
        var result = await ImportAsync($"finished at\n2026-12-01 10:00 {name}", $"{Ada}time_zone={zone}");
        Assert.Equal(utc, Assert.Single(result.Events).At.UtcDateTime.ToString("HH:mm"));
    }
}
