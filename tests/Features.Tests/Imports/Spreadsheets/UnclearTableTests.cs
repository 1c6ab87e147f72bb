using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Helpers.Imports;
using Pipeline.Support;
using static Pipeline.Features.Tests.Imports.Uploads.Team;

namespace Pipeline.Features.Tests.Imports.Spreadsheets;

[Slow]
public sealed class UnclearTableTests
{
    [Theory]
    [InlineData("admin")]
    [InlineData("producer")]
    public async Task Clock_times_need_a_zone_and_dates_do_not(string role)
    {
        const string Night = Hours + "ada,p,2025-11-30,22:00-06:00";
        var team = await WithoutZoneAsync();
        var sender = team with { Role = role };

        var refused = await sender.SendAsync("POST", "sources", Night);
        refused.AssertProblem(400, "ambiguous_table");
        Assert.Equal("time_zone", (string?)JsonNode.Parse(refused.Text)!["parameter"]);
        var preview = await sender.PreviewAsync(Night);
        Assert.Equal(8, (double)preview["question"]!["choices"]![0]!["hours"]!);

        await sender.ImportAsync(Hours + "ada,p,2025-11-03,5");
        Assert.Equal(5, await team.HoursAsync());
        await sender.ImportAsync(Night, "time_zone=UTC");
        Assert.Equal(7, await team.HoursAsync());
    }

    [Fact]
    public async Task Chosen_sheets_are_remembered_until_another_sheet_has_hours()
    {
        var team = await CreateAsync();
        async Task<string?> RecallAsync(byte[] workbook) =>
            (string?)(await team.OkAsync("POST", "sources?dry_run=true", workbook))["remembered_settings"]?["sheet"];

        await team.OkAsync("POST", "sources?sheet=Week 1,Week 2", Weeks("3", "10", null));

        Assert.Equal(16, await team.HoursAsync());
        Assert.Equal("Week 1,Week 2", await RecallAsync(Weeks("4", "11", null)));
        Assert.Null(await RecallAsync(Weeks("4", "11", "17")));
        Assert.Null(await RecallAsync(Weeks("4", "11", null, "24")));
    }

    [Fact]
    public async Task A_status_does_not_take_the_time_of_the_next_task()
    {
        var team = await CreateAsync();
        await team.ImportAsync(
            "Annotator,Project,Task,Status,Date,Start,End\nada,p,a,Submitted,2025-11-03,09:00,09:10\n"
                + "ada,p,b,Approved,2025-11-03,09:10,09:30\nada,p,c,Submitted,2025-11-03,09:30,10:30",
            "time_zone=UTC"
        );

        // The last submission takes a slot of its own.
        await Until.DoneAsync(
            "the tasks have their times",
            async () => (await team.OkAsync("GET", "projects/p/tasks"))["tasks"]!.AsArray(),
            tasks =>
                tasks
                    .Select(t => Fields(t, "task_id annotating_s"))
                    .Order()
                    .SequenceEqual(["a 600", "b 1200", "c 3610"])
        );
    }

    /// <param name="days">For each sheet, a day of November with 8 hours, or null for no rows.</param>
    static byte[] Weeks(params string?[] days) =>
        days.Index()
            .Aggregate(new TestWorkbook(), (workbook, week) =>
                workbook.Sheet(
                    $"Week {week.Index + 1}",
                    [
                        TestWorkbook.Row("Name", "Project", "Date", "Hours"),
                        week.Item is null ? "" : TestWorkbook.Row("ada", "p", $"2025-11-{week.Item}", "8"),
                    ]
                )
            )
            .ToBytes();
}
