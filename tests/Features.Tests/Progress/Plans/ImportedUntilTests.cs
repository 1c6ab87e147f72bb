using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;

namespace Pipeline.Features.Tests.Progress.Plans;

/// <summary>A sheet has four people with 10 objects each on every day of November 2025, which makes 1,200.</summary>
[Slow]
public sealed class ImportedUntilTests
{
    static readonly string Sheet =
        "user,project,date,hours,objects\n"
        + string.Concat(
            from day in Enumerable.Range(1, 30)
            from user in "abcd"
            select $"{user},streets,2025-11-{day:00},0.333,10\n"
        );

    static async Task<JsonNode> ProjectAsync(Team team, int total, string due, string to)
    {
        await team.ChangeAsync("PUT", "projects/streets/plan", new { total_objects = total, due_date = due });
        var project = (await team.OkAsync("GET", $"projects/streets/forecast?to={to}"))["project"]!;
        Assert.Equal(
            $"{project}",
            $"{(await team.OkAsync("GET", $"stats/projects?to={to}&project_id=streets"))["projects"]![0]}"
        );
        return project;
    }

    [Fact]
    public async Task The_status_is_unknown_if_it_depends_on_days_that_are_not_imported_yet()
    {
        var team = await Team.CreateAsync();
        await team.ImportAsync(Sheet);
        await team.OkAsync("POST", "imports/entries", Team.Entry(1, ("date", "2025-12-02")));
        (int Total, string Due, string To, string Expected)[] cases =
        [
            (2000, "2026-01-29", "2025-12-31", "unknown not_imported 2025-11-30"),
            (2000, "2025-12-15", "2025-12-31", "unknown not_imported 2025-11-30"),
            (2000, "2025-11-20", "2025-12-31", "late not_imported 2025-11-30"),
            (1200, "2025-12-15", "2025-12-31", "finished nothing_left 2025-11-30"),
            (2000, "2025-12-24", "2025-12-09", "on_track ok 2025-11-30"),
            (9000, "2025-12-24", "2025-12-09", "late ok 2025-11-30"),
            (1280, "2025-12-24", "2025-12-09", "unknown not_imported 2025-11-30"),
            (2000, "2025-12-24", "2025-11-20", "on_track ok null"),
        ];
        foreach (var (total, due, to, expected) in cases)
        {
            var project = await ProjectAsync(team, total, due, to);
            var actual = $"{project["status"]} {project["forecast"]!["code"]} {Team.Fields(project, "data_until")}";
            Assert.Equal((total, due, to, expected), (total, due, to, actual));
        }
        Assert.Equal(
            40.96,
            (double)(await ProjectAsync(team, 2000, "2026-01-29", "2025-12-31"))["work"]!["payable_hours"]!
        );
        var attention = await team.OkAsync("GET", "stats/attention?to=2025-12-04");
        Assert.Equal("[] 2025-11-30", Team.Fields(attention, "items data_until"));

        // The file doesn't affect another person's project, even if that project's source has the same name.
        var box = PayCalls.Box("e", "lanes", PayCalls.At("11-10 09:00"), "car");
        await team.OkAsync("POST", "events/batch", new { metadata = new { tool = "table" }, events = new[] { box } });
        var lanes = await team.OkAsync("GET", "projects/lanes/forecast?to=2025-12-31");
        Assert.Equal("null", Team.Fields(lanes["project"], "data_until"));

        // A tool that sends its own events has no days that still need to be imported.
        await team.TrackAsync(PayCalls.Box("a", "streets", PayCalls.At("12-03 09:00"), "car"));
        Assert.Equal(
            "at_risk null",
            Team.Fields(await ProjectAsync(team, 2000, "2026-01-29", "2025-12-31"), "status data_until")
        );
    }
}
