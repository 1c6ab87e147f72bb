using System.Text.RegularExpressions;
using Pipeline.Contracts.Events;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;
using static Pipeline.Features.Tests.Labels.LabelCalls;

namespace Pipeline.Features.Tests.Labels;

/// <summary>How label events affect the rest of the API.</summary>
public class LabelEventTests
{
    static readonly string[] Reports =
    [
        "users",
        "projects",
        "projects/p/tasks",
        "projects/p/tasks/1",
        "users/ada/open-tasks",
        .. from path in (string[])
            [
                "events/stats/ada",
                "events/raw-stats/ada",
                "stats/people",
                "stats/projects/p",
                "stats/projects/p/users",
                "stats/projects/p/leaderboard",
                "stats/timesheet",
                "stats/export",
            ]
        select $"{path}?{Team.November}",
    ];

    [Fact]
    public async Task Statistics_and_the_timesheet_are_identical_with_and_without_labels()
    {
        var team = await Team.CreateAsync();
        await team.WorkAsync("11-03T08:30", 30, project: "p");
        await team.TrackAsync(PayCalls.Step("ada", "p", PayCalls.At("11-03T09:00"), "submit", "1"));
        await Until.DoneAsync(
            "the task has its time",
            () =>
                team.Stores.Database.ValueAsync<long>(
                    "SELECT count(*) FROM pipeline.task_times WHERE tenant = $1",
                    team.Tenant
                ),
            rows => rows > 0
        );
        await team.TasksCountedAsync();
        // The server caches for a second whether any tasks exist.
        await Until.DoneAsync(
            "the submission is reported",
            () => team.OkAsync("GET", $"events/stats/ada?{Team.November}"),
            statistics => (int)statistics["tasks_submitted"]! == 1
        );
        var before = await ReadReportsAsync(team);

        await team.TrackAsync(
            Choice(1, "cat").By("ada", 2),
            Choice(2, "cat").By("ada", 1500, "other"),
            Choice(1, "dog").By("ben")
        );
        await team.OkAsync("PUT", "team/people/ben", new { team = "Crowd" });
        await team.TasksCountedAsync();

        foreach (var (expected, actual) in before.Zip(await ReadReportsAsync(team)))
            Assert.Equal(expected, actual);
    }

    [Fact]
    public async Task Rejected_labels_do_not_affect_work_events_and_are_counted_as_invalid_labels()
    {
        var team = await Team.CreateAsync();
        object[] events =
        [
            Choice(1, new string('a', 257)).By("ada"),
            Choice(2, new string('a', EventLimits.EventBytesMax)).By("ada"),
            .. PayCalls.Stint("ada", "p", PayCalls.At("11-03T09:00"), 3600),
        ];

        var results = (await team.OkAsync("POST", "events/batch", new { events }))["results"]!.AsArray();

        Assert.Equal(["invalid_label", "too_large"], results.Select(r => (string)r!["reason"]!));
        Assert.Contains("data.answers[0].choices[0]", (string?)results[0]!["detail"], StringComparison.Ordinal);
        Assert.Equal(1, await team.HoursAsync());
        await Until.DoneAsync(
            "both are counted as labels",
            () => team.OkAsync("GET", "stats/quality"),
            quality => (int?)quality["rejected"]!["invalid_label"] == 2
        );
    }

    [Fact]
    public async Task People_with_only_labels_can_be_renamed_merged_and_erased()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(Choice(1, "cat").By("ada"), Choice(2, "cat").By("ada2"), Choice(1, "dog").By("ben"));
        async Task<IEnumerable<string>> PeopleAsync() =>
            (await team.ListAsync("team/people")).Select(p => Team.Fields(p, "user_id user_name"));

        await team.OkAsync("PUT", "team/people/ada", new { user_name = "Ada" });
        await team.MergeAsync("ada2", "ada");
        Assert.Equal(["ada Ada", "ben null"], await PeopleAsync());
        Assert.Empty(await team.ListAsync("users"));

        await team.EraseAsync("ada");
        Assert.Equal(["ben null"], await PeopleAsync());
        Assert.Equal(1, (int)(await team.OnlyQuestionAsync())["labels"]!);
    }

    static async Task<List<string>> ReadReportsAsync(Team team)
    {
        List<string> reports = [];
        foreach (var path in Reports)
        {
            var response = await team.SendAsync("GET", path);
            Assert.True(response.Status == 200, $"{path}: {response.Text}");
            // These fields depend on the time of the request.
            reports.Add(Regex.Replace(response.Text, "\"(\\w*complete_to|last_updated)\":[^,}]*", ""));
        }
        return reports;
    }
}
