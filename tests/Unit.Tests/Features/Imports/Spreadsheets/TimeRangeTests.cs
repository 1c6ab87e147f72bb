using System.Globalization;
using Pipeline.Helpers.Imports;
using static Pipeline.Helpers.Imports.TableUnderTest;

namespace Pipeline.Unit.Tests.Features.Imports.Spreadsheets;

/// <summary>A range such as 09:00-13:00 has the form of a time with a UTC offset.</summary>
public sealed class TimeRangeTests
{
    [Theory]
    [InlineData("09:00-13:00")]
    [InlineData("8:00-10:30")]
    [InlineData("08:00 -11:00")]
    [InlineData("22:00-06:00")]
    [InlineData("16:00-00:00")]
    [InlineData("9:00-13")]
    [InlineData("9:00 AM-11:00")]
    [InlineData("08:00:00-11:00")]
    [InlineData("08:00:00-12:00:00")]
    [InlineData("09:00-13:00 CET")]
    [InlineData("０９：００－１１：００")]
    [InlineData("上午9:00-11:00")]
    [InlineData("2026-11-27 09:00-11:00")]
    [InlineData("2026-11-27 09:00:00-13:00")]
    [InlineData("2026-11-27T09:00-13:00")]
    [InlineData("27.11.2026 22:00-06:00")]
    [InlineData("2026年11月27日 周五 09:00-11:00")]
    public async Task A_range_is_never_read_as_a_start(string range)
    {
        const string Header = "Name,Project,Date,Start,Hours\n";

        var alone = await ImportAsync($"{Header}ada,p,2026-11-27,{range},2", "start=Start");
        var mixed = await ImportAsync($"{Header}ada,p,2026-11-26,09:00,1\nada,p,2026-11-27,{range},2");

        Assert.Equal(("unreadable_column", 0), (alone.Problem?.Code, alone.Events.Count));
        Assert.Equal(("unreadable_time", 1), (Assert.Single(mixed.Session.Rejections).Reason, Imported.HoursOf(mixed)));
    }

    [Theory]
    [InlineData("2026-11-27T09:00-11:00", "20:00")]
    [InlineData("2026-11-27T03:00:00-05:00", "08:00")]
    [InlineData("2026-11-27T03:00:00-12:00", "15:00")]
    [InlineData("2026-11-27 03:00:00.000-05", "08:00")]
    [InlineData("2026-11-27 03:00 -05:00", "08:00")]
    [InlineData("2026-11-27 14:05-05:00", "19:05")]
    [InlineData("2026-11-27 03:00-0500", "08:00")]
    [InlineData("2026-11-27 03:00-05", "08:00")]
    [InlineData("2026-11-27 03:00 GMT-5", "08:00")]
    [InlineData("2026-11-27 14:00+13:00", "01:00")]
    [InlineData("09:00:00-05:00", "14:00")]
    public async Task A_time_with_an_offset_keeps_it(string time, string utc)
    {
        var result = await ImportAsync($"Name,Project,Date,End time\nada,p,2026-11-27,{time}");

        Assert.Equal(
            DateTimeOffset.Parse($"2026-11-27T{utc}Z", CultureInfo.InvariantCulture),
            Assert.Single(result.Events).At
        );
    }

    [Theory]
    [InlineData("Timestamp,Hours\n2026-11-27 20:00-05:00,1\n2026-11-28 14:00-05:00,1", "28 01:00,28 19:00")]
    [InlineData("Start,End\n2026-11-27 22:00-05:00,2026-11-28 06:00-05:00", "28 11:00")]
    public async Task A_time_that_could_be_a_range_has_the_offset_that_another_cell_shows(string table, string ends)
    {
        var result = await ImportAsync(table, "default_user_id=ada&default_project_id=p&default_count=1");

        Assert.Equal(
            ends.Split(','),
            result.Objects.Select(e => e.At.UtcDateTime.ToString("dd HH:mm", CultureInfo.InvariantCulture))
        );
    }

    [Fact]
    public async Task One_cell_with_an_offset_does_not_turn_a_column_of_ranges_into_times()
    {
        var result = await ImportAsync(
            "Timestamp,Hours\n2026-11-26 09:00-13:00,4\n2026-11-27 09:00 -11:00,2\n2026-11-30 09:00-11:00,2",
            "default_user_id=ada&default_project_id=p"
        );

        Assert.Equal(["unreadable_time", "unreadable_time"], result.Session.Rejections.Select(r => r.Reason));
    }

    [Theory]
    [InlineData(
        "Name;Projekt;Datum;Uhrzeit;Stunden\nJo Ng;p;27.11.2026;09:00-13:00;4\nJo Ng;p;30.11.2026;08:00-11:00;3\nJo Ng;p;30.11.2026;12:00-14:00;2"
    )]
    [InlineData("Name,Project,Date,Time,Hours\nada,p,2026-11-27,09:00-13:00,4\nada,p,2026-11-30,09:00-14:00,5")]
    [InlineData("Name,Project,Date,Shift\nada,p,2026-11-27,08:00-12:00\nada,p,2026-11-30,13:00-18:00")]
    public async Task The_suggestion_keeps_the_hours_of_a_range_on_their_day(string table)
    {
        var result = await ImportAsync(table, (await ImportAsync(table)).SuggestedQuery);

        var days = result.Events.GroupBy(e => e.At.UtcDateTime.Day);
        Assert.Equal(
            [(27, 4), (30, 5)],
            days.Select(day => (day.Key, Imported.HoursOf(result with { Events = [.. day] })))
        );
        Assert.Empty(result.Objects);
    }

    [Theory]
    [InlineData("09:00-13:00,\n2026-11-30,12:00-16:00,", "09:00,13:00,\n2026-11-30,12:00,16:00,")]
    [InlineData("22:00-06:00,", "22:00,06:00,")]
    [InlineData("9 AM-5 PM,30\n2026-12-01,〃,60", "09:00,17:00,30\n2026-12-01,09:00,17:00,60")]
    public async Task A_range_is_a_start_and_an_end(string ranges, string times)
    {
        const string Defaults = "default_user_id=ada&default_project_id=p";
        var expected = await ImportAsync($"Date,Start,End,Break\n2026-11-30,{times}", Defaults);

        Assert.NotEmpty(expected.Events);
        var result = await ImportAsync($"Date,Hours,Break\n2026-11-30,{ranges}", Defaults);
        Assert.Equal(expected.Text, result.Text);
    }

    [Theory]
    [InlineData("9-17")]
    [InlineData("9:00 - 5:00")]
    public async Task An_unclear_range_is_rejected_with_the_forms_that_work(string range)
    {
        var table = $"Name,Project,Date,Hours\nada,p,2026-11-30,{range}";

        Assert.Contains("9:00-17:00", (await ImportAsync(table)).Problem?.Detail, StringComparison.Ordinal);
        var rejection = Assert.Single((await ImportAsync($"{table}\nada,p,2026-11-27,4")).Session.Rejections);
        Assert.Contains("9:00-17:00", rejection.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Name,Project,Date,Hours\nada,p,2026-11-27 09:00-13:00,4", "")]
    [InlineData("Wer,Wann,Stunden\nada,27.11.2026 09:00-11:00,2", "")]
    [InlineData("Name,Project,Date,Shift,Hours\nada,p,2026-11-27,09:00-13:00,4", "start=Shift")]
    public async Task The_error_names_the_range_as_its_cause(string table, string query) =>
        Assert.Contains("range of times", (await ImportAsync(table, query)).Problem?.Detail, StringComparison.Ordinal);
}
