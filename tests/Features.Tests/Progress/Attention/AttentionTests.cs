using Pipeline.Features.People.Names;
using Pipeline.Features.Progress.Attention;
using static Pipeline.Features.Tests.Progress.Attention.SteadyTeam;

namespace Pipeline.Features.Tests.Progress.Attention;

[Slow]
public sealed class AttentionTests(AttentionStore store) : IClassFixture<AttentionStore>
{
    /// <summary>A Thursday, before work starts.</summary>
    static readonly DateTime Now = March(27, 6);

    [Fact]
    public async Task A_steady_team_needs_no_attention_at_any_hour_in_any_zone()
    {
        var team = await store.AddTeamAsync(Work());

        foreach (var zone in (string[])["UTC", "Asia/Kathmandu", "America/Los_Angeles", "Pacific/Auckland"])
            for (var now = March(2); now <= Now; now = now.AddHours(11))
                Assert.Empty((await store.FindAsync(team, now, zone: zone)).Items);
        Assert.True(await store.FindAsync(team, Now) is { Projects: 1, People: 5, More: 0 });
    }

    [Fact]
    public async Task Stalled_reviews_are_a_backlog_until_the_reviewer_catches_up()
    {
        var team = await store.AddTeamAsync(
            Work()
                .Where(e => !e.Is("skip") || e.Timestamp < March(20))
                .Select(e => e.UserId == "rev" && e.Timestamp > March(20) ? e with { Timestamp = March(27, 8) } : e)
        );

        var item = await SingleAsync(team, "review_backlog");
        AssertEvidence(item, ("waiting", 200), ("waiting_over_3_days", 80), ("reviewed_in_14_days", 200));
        Assert.Equal((Now - March(20, 9)).TotalSeconds, item.Evidence["longest_wait_s"]);
        Assert.Equal(["ann-20-0", "ben-20-0", "cy-20-0"], item.TaskIds);
        Assert.Empty((await store.FindAsync(team, March(27, 9))).Items);
    }

    [Fact]
    public async Task A_project_has_a_backlog_only_if_its_tasks_need_a_review()
    {
        var team = await store.AddTeamAsync(Work().Where(e => e.UserId != "rev" || e.Timestamp > March(26)));

        Assert.Empty((await store.FindAsync(team, March(26))).Items);
        await SingleAsync(team, "review_backlog");
        await store.PlanAsync(team, "streets", new(DoneWhen: "submitted"));
        Assert.Empty((await store.FindAsync(team, Now)).Items);
        await store.PlanAsync(team, "streets", new(DoneWhen: "accepted"));
        await SingleAsync(team, "review_backlog", March(26));
    }

    [Fact]
    public async Task One_day_of_unreviewed_tasks_is_a_backlog_if_reviews_are_usually_fast()
    {
        var team = await store.AddTeamAsync([
            .. Work(),
            .. Repeat(40, n => Status(March(21, 9), "ann", "submit", $"x{n}")),
        ]);

        AssertEvidence(await SingleAsync(team, "review_backlog"), ("waiting_over_3_days", 40));
    }

    [Fact]
    public async Task An_overlooked_review_is_listed_once_nothing_else_is_left()
    {
        var team = await store.AddTeamAsync([.. Work(), Status(March(4), "ann", "submit", "overlooked")]);

        Assert.Empty((await store.FindAsync(team, Now)).Items);
        await store.PlanAsync(team, "streets", new(721));
        Assert.Equal(["overlooked"], (await SingleAsync(team, "review_backlog")).TaskIds);
    }

    [Theory]
    [InlineData("submit", "review_backlog")]
    [InlineData("start", "stuck_tasks")]
    public async Task Any_task_is_listed_after_four_weeks(string action, string kind)
    {
        var team = await store.AddTeamAsync([.. Work(), Status(Now.AddDays(-28), "on-leave", action, "old")]);

        Assert.Empty((await store.FindAsync(team, Now)).Items);
        Assert.Equal(["old"], (await SingleAsync(team, kind, Now.AddHours(1))).TaskIds);
    }

    [Fact]
    public async Task An_old_task_is_listed_again_when_work_in_its_abandoned_project_resumes()
    {
        var team = await store.AddTeamAsync([Status(March(-90), "on-leave", "start", "old"), Work().First()]);

        Assert.Empty((await store.FindAsync(team, March(3))).Items);
        await SingleAsync(team, "stuck_tasks", March(4));
    }

    [Theory]
    [InlineData("ann", "start", 1)]
    [InlineData("ann", "mark_invalid", 1)]
    [InlineData("on-leave", "start", 0)]
    [InlineData("on-leave", "mark_invalid", 0)]
    public async Task One_task_is_stuck_if_its_annotator_works_on_others(string user, string action, int items)
    {
        PlainEvent[] task =
            action == "start"
                ? [Status(March(17), user, action, "x")]
                : [Status(March(17), user, "submit", "x"), Status(March(18), "rev", action, "x")];
        var team = await store.AddTeamAsync([.. Work(), .. task]);

        Assert.Equal(
            Enumerable.Repeat("stuck_tasks", items),
            (await store.FindAsync(team, Now)).Items.Select(i => i.Kind)
        );
    }

    [Theory]
    [InlineData(12, 0)]
    [InlineData(60, 1)]
    public async Task Many_errors_are_found_on_the_first_day(int errors, int items)
    {
        var team = await store.AddTeamAsync([
            .. Work(3),
            .. Repeat(errors, _ => Error(March(3, 10), "ann", "timeout")),
        ]);

        Assert.Equal(
            Enumerable.Repeat("failing_tool", items),
            (await store.FindAsync(team, March(3, 18))).Items.Select(i => i.Kind)
        );
    }

    [Fact]
    public async Task Started_tasks_are_stuck_unless_someone_works_on_them_or_deletes_them()
    {
        var started = Repeat(6, n => Status(March(10 + n, 10), "ann", "start", $"old-{n}"));
        var stillInWork = Work().First() with { Timestamp = March(26, 15), TaskId = "old-0" };
        var team = await store.AddTeamAsync([
            .. Work(),
            .. started,
            stillInWork,
            Status(March(26, 15), "ann", "delete", "old-1"),
        ]);

        var item = await SingleAsync(team, "stuck_tasks");
        AssertEvidence(item, ("in_work", 4), ("returned", 0));
        Assert.Equal(["old-2", "old-3", "old-4"], item.TaskIds);
        AssertEvidence(await SingleAsync(team, "stuck_tasks", March(26, 6)), ("in_work", 6));
    }

    [Theory]
    [InlineData("eve", 135, 150, 7, 10, null)]
    [InlineData("eve", 9, 10, 28, 40, null)]
    [InlineData("eve", 135, 150, 24, 40, "acceptance_drop")]
    [InlineData("eve", 0, 0, 12, 40, "low_acceptance")]
    [InlineData("import:nobody", 135, 150, 12, 40, null)]
    public async Task A_person_is_flagged_only_if_chance_does_not_explain_their_acceptance_rate(
        string user,
        int acceptedBefore,
        int judgedBefore,
        int accepted,
        int judged,
        string? kind
    )
    {
        IEnumerable<PlainEvent> Judged(int day, int good, int all) =>
            [
                .. Repeat(all, n => Status(March(day, 9), user, "submit", $"{day}-{n}")),
                .. Repeat(all, n =>
                    Status(March(day, 10), "rev", n < good ? "mark_valid" : "mark_invalid", $"{day}-{n}")
                ),
                .. Repeat(all - good, n => Status(March(day, 11), user, "skip", $"{day}-{good + n}")),
            ];
        var team = await store.AddTeamAsync([
            .. Work(),
            .. Judged(4, acceptedBefore, judgedBefore),
            .. Judged(21, accepted, judged),
        ]);
        await store.Names.SetAsync(team, [new(NamedKind.User, "eve", "Eve Adams")], CancellationToken.None);

        var items = (await store.FindAsync(team, Now)).Items;
        Assert.Equal(kind, items.SingleOrDefault()?.Kind);
        if (items is not [var item])
            return;
        Assert.Equal(("eve", "Eve Adams", "streets"), (item.UserId, item.UserName, item.ProjectId));
        Assert.Contains("Eve Adams", item.Text, StringComparison.Ordinal);
        AssertEvidence(item, ("accepted", accepted), ("judged", judged));
        // Wilson intervals of 24 and 12 out of 40, and of 135 out of 150 and 360 out of 400.
        Assert.Equal(
            kind == "acceptance_drop" ? (0.446, 0.737, 0.842) : (0.181, 0.454, 0.867),
            (
                Math.Round(item.Evidence["rate_low"], 3),
                Math.Round(item.Evidence["rate_high"], 3),
                Math.Round(item.Evidence["baseline_rate_low"], 3)
            )
        );
    }

    [Fact]
    public async Task A_quiet_day_in_all_projects_is_one_item_and_its_date_is_local()
    {
        var team = await store.AddTeamAsync(
            Work()
                .Concat(Work(project: "fields"))
                .Where(e => e.Timestamp < March(25, 9.5) || e.Timestamp > March(26))
                .Where(e => !(e.Is("submit") && e.Timestamp == March(25, 9.25)))
        );

        var item = await SingleAsync(team, "unusual_day");
        AssertEvidence(item, ("count", 8), ("usual_count", 80), ("people", 4));
        Assert.Equal((null, March(25), "tasks"), (item.ProjectId, item.Since, item.Measure));
        var local = Assert.Single((await store.FindAsync(team, Now, "fields", "Asia/Kathmandu")).Items);
        Assert.Equal(("fields", March(25, -5.75)), (local.ProjectId, local.Since));
    }

    [Fact]
    public async Task A_busy_day_is_unusual_and_an_absence_is_not()
    {
        var team = await store.AddTeamAsync([
            .. Work().Where(e => e.UserId != "ann" || e.Timestamp < March(26)),
            .. Repeat(90, n => Status(March(27, 7), "ben", "submit", $"extra-{n}")),
        ]);

        Assert.Empty((await store.FindAsync(team, Now)).Items);
        AssertEvidence(await SingleAsync(team, "unusual_day", March(27, 8)), ("count", 90), ("usual_count", 40));
    }

    [Theory]
    [InlineData("editor")]
    [InlineData(null)]
    public async Task A_failing_tool_is_one_item_with_its_most_frequent_message(string? tool)
    {
        const string message = "\"Upload\" failed: <b>timeout</b> ✗";
        var errors = Repeat(30, n => Error(March(26, 10), n % 2 == 0 ? "ann" : "ben", n < 12 ? message : $"other {n}"));
        var team = await store.AddTeamAsync([
            .. Work(),
            .. Repeat(40, _ => Error(March(12, 10), "ann", "an earlier incident")),
            .. errors.Select(e => e with { Tool = tool }),
        ]);

        var item = await SingleAsync(team, "failing_tool");
        AssertEvidence(item, ("count", 30), ("usual_count", 0), ("people", 2));
        Assert.Equal((tool, null, message), (item.Tool, item.UserId, item.ErrorMessage));
        Assert.Equal("an earlier incident", (await SingleAsync(team, "failing_tool", March(12, 12))).ErrorMessage);
    }

    [Fact]
    public async Task A_tool_that_is_slow_in_two_projects_is_one_item_that_lasts_over_the_weekend()
    {
        var team = await store.AddTeamAsync(
            Work()
                .Concat(Work(project: "fields"))
                .Select(e => e.Is("load") && e.Timestamp.Day == 21 ? e.With("duration", 2000) : e)
        );

        var item = await SingleAsync(team, "slow_tool", March(23, 12));
        AssertEvidence(item, ("percentile", 50), ("measurements", 80), ("people", 4));
        Assert.Equal(2000, item.Evidence["duration_ms"], 20.0);
        Assert.Equal(500, item.Evidence["usual_duration_ms"], 5.0);
        Assert.Equal(("editor", null, "load"), (item.Tool, item.ProjectId, item.Measure));
        Assert.Empty((await store.FindAsync(team, March(24, 18))).Items);
    }

    [Fact]
    public async Task A_source_is_silent_once_it_misses_a_working_morning()
    {
        var team = await store.AddTeamAsync([
            .. Work(),
            .. Work(21, "fields", "mobile"),
            .. Work(21, "roofs", "mobile"),
        ]);

        Assert.Empty((await store.FindAsync(team, March(24, 10))).Items);
        AssertEvidence(await SingleAsync(team, "silent_source", March(24, 13)), ("missed_working_days", 1));
        var item = await SingleAsync(team, "silent_source");
        AssertEvidence(item, ("missed_working_days", 3), ("usual_events_per_day", 248), ("people", 5));
        Assert.Equal(("mobile", null, March(21, 12.25)), (item.Tool, item.ProjectId, item.Since));
    }

    [Fact]
    public async Task A_finished_project_is_not_silent()
    {
        var team = await store.AddTeamAsync([
            .. Work(21),
            Status(March(3), "ann", "create", "last"),
            Status(March(25, 23), "ann", "delete", "last"),
        ]);

        await SingleAsync(team, "silent_source", March(25, 18));
        Assert.Empty((await store.FindAsync(team, Now)).Items);
    }

    [Theory]
    [InlineData(600, 0)]
    [InlineData(601, 1)]
    public async Task A_project_that_has_reached_its_plan_is_not_silent(int totalTasks, int items)
    {
        var team = await store.AddTeamAsync(Work(21));
        await store.PlanAsync(team, "streets", new(totalTasks));

        Assert.Equal(items, (await store.FindAsync(team, Now)).Items.Count);
    }

    [Fact]
    public async Task The_list_is_limited_to_five_items_and_keeps_room_for_every_kind()
    {
        var stuck =
            from project in Enumerable.Range(3, 6)
            from e in Repeat(project, n => Status(March(10), "ann", "start", $"old-{n}"))
            select e with
            {
                ProjectId = $"p{project}",
            };
        var errors = Repeat(30, _ => Error(March(26, 10), "ann", "timeout"));
        var extra = Repeat(150, n => Status(March(26, 15), "ben", "submit", $"extra-{n}"));
        var team = await store.AddTeamAsync([.. Work(), .. stuck, .. errors, .. extra]);

        var list = await store.FindAsync(team, Now);
        Assert.Equal(
            ["failing_tool streets", "stuck_tasks p8", "stuck_tasks p7", "stuck_tasks p6", "unusual_day streets"],
            list.Items.Select(item => $"{item.Kind} {item.ProjectId}")
        );
        Assert.Equal(3, list.More);
        Assert.Equal("p3", Assert.Single((await store.FindAsync(team, Now, "p3")).Items).ProjectId);
    }

    async Task<AttentionItem> SingleAsync(string team, string kind, DateTime? now = null)
    {
        var item = Assert.Single((await store.FindAsync(team, now ?? Now)).Items);
        Assert.Equal(kind, item.Kind);
        return item;
    }

    static void AssertEvidence(AttentionItem item, params (string Name, double Value)[] expected) =>
        Assert.Equal(expected, expected.Select(e => (e.Name, item.Evidence[e.Name])));
}
