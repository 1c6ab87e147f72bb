using System.Globalization;
using Pipeline.Helpers.Samples;
using Pipeline.Oracle;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>The findings, trends and estimates at the top of the team lead's dashboards.</summary>
[Collection(nameof(LoadedQuarter))]
[Slow]
public sealed class HeadlineTests(LoadedQuarter quarter)
{
    const string Tenant = "headlines";

    /// <summary>August 11 to 20. The previous period is August 1 to 10.</summary>
    Viewer Viewer =>
        quarter.Viewer.With($"pipeline.tenant={Tenant}").Between("2026-08-11T12:00Z", "2026-08-21T00:00Z") with
        {
            Zone = "UTC",
        };

    internal static IEnumerable<TraceEvent> Events() =>
        [
            // 30 of 40 tasks are done, 28 of them in the last 14 days.
            .. Tasks("flowing", "ada", day: 1, count: 2, "create", "submit", "mark_valid"),
            .. Tasks("flowing", "ada", day: 12, count: 28, "create", "submit", "mark_valid"),
            .. Tasks("flowing", "ada", day: 2, count: 10, "create"),
            .. Tasks("queue", "ada", day: 12, count: 2, "submit", "mark_valid"),
            .. Tasks("queue", "ada", day: 13, count: 9, "submit"),
            .. Tasks("rework", "bo", day: 12, count: 2, "submit", "mark_valid"),
            .. Tasks("rework", "bo", day: 13, count: 8, "submit", "mark_invalid"),
            // Half of these are returned, but two verdicts are too few to be significant.
            .. Tasks("rework", "cy", day: 14, count: 1, "submit", "mark_valid"),
            .. Tasks("rework", "cy", day: 15, count: 1, "submit", "mark_invalid"),
            .. Tasks("stalled", "ada", day: 1, count: 1, "submit", "mark_valid"),
            .. Tasks("stalled", "ada", day: 2, count: 3, "start"),
            .. Tasks("unreviewed", "ada", day: 12, count: 6, "submit"),
            .. Tasks("finished", "ada", day: 12, count: 1, "submit", "mark_valid"),
        ];

    static IEnumerable<TraceEvent> Tasks(string project, string user, int day, int count, params string[] steps) =>
        from task in Enumerable.Range(0, count)
        from step in steps.Index()
        select Raw.Event(
            string.Create(CultureInfo.InvariantCulture, $"2026-08-{day:D2}T{10 + step.Index}:{task:D2}:00Z"),
            "task_status",
            $$"""{"type":"{{step.Item}}","taskId":"{{day}}-{{task}}"}""",
            step.Item.StartsWith("mark", StringComparison.Ordinal) ? "rita" : user,
            project
        ) with
        {
            Tenant = Tenant,
        };

    [Theory]
    [InlineData("flowing", "Work is flowing", "green", "0 of 10 remaining tasks are awaiting review")]
    [InlineData("queue", "Review is the bottleneck", "orange", "9 of 9 remaining tasks are awaiting review")]
    [InlineData("rework", "Rework is piling up", "orange", "9 of 9 remaining tasks were returned for rework")]
    [InlineData("stalled", "Stalled", "red", "None of 3 remaining tasks finished in 14 days")]
    [InlineData("unreviewed", "No reviews yet", "neutral", "6 of 6 remaining tasks are awaiting review")]
    [InlineData("finished", "Finished", "green", "No tasks are left")]
    public async Task A_project_shows_its_main_finding(string project, string text, string color, string caption) =>
        Assert.Equal(
            new(caption, text, color, null),
            (await Viewer.OpenAsync("pipeline-project", ("project", project)))["What is slowing it down?"].Stat
        );

    [Fact]
    public async Task A_project_shows_its_progress_trend_and_target()
    {
        var page = await Viewer.OpenAsync("pipeline-project", ("project", "flowing"));
        Assert.Equal(new("75% of all tasks", "30 of 40", "neutral", null), page["How many tasks are done?"].Stat);
        // Users' own panels may still show this estimate.
        await using var command = quarter.Grafana.CreateCommand(
            $"""
            SET pipeline.tenant = '{Tenant}';
            SELECT finish::text FROM pipeline.panel_progress('2026-08-21T00:00Z', 'UTC', 'flowing', '')
            """
        );
        Assert.Equal("2026-08-25", await command.SingleAsync<string>(TestContext.Current.CancellationToken));
        Assert.Equal(
            new("Previous period: 100% · target ≥ 85%", "100%", "green", null),
            page["What is the acceptance rate?"].Stat
        );
        var annotator = await Viewer.OpenAsync("pipeline-annotator", ("project", "flowing"), ("person", "ada"));
        Assert.Equal(
            new("▲ Previous period: 2", "28", "neutral", null),
            annotator["How many tasks were submitted?"].Stat
        );
    }

    [Fact]
    public async Task The_overview_starts_with_the_project_that_is_held_up()
    {
        var page = await Viewer.OpenAsync("pipeline-efficiency");
        Assert.StartsWith("queue: 9 of 9", page.Panels[0].Stat.Name, StringComparison.Ordinal);
        Assert.Equal(
            ["queue", "rework", "stalled", "flowing", "unreviewed", "finished"],
            page["Which project needs attention?"].Column("Project").Select(c => c.Text)
        );
    }

    [Fact]
    public async Task A_person_with_few_verdicts_gets_a_wide_range_and_is_not_highlighted()
    {
        var page = await Viewer.OpenAsync("pipeline-people");
        Assert.Equal(("bo", "orange"), (page.Panels[0].Stat.Text, page.Panels[0].Stat.Color));
        var table = page["How is each person doing?"];
        var ranges = table
            .Column("Person")
            .Zip(table.Column("Likely range"), (person, range) => $"{person.Text} {range.Text}");
        Assert.Equal(["ada 89–100%", "bo 6–51%", "cy 9–91%", "rita –"], ranges.Order(StringComparer.Ordinal));
        Assert.Equal("50%", page["What is the team’s median?"].Rows[0].Single(c => c.Name == "Acceptance").Text);
        Assert.Equal(
            ["Person", "08/15", "08/14", "08/13", "08/12"],
            page["How many hours did each person work?"].Rows[0].Select(c => c.Name)
        );
    }
}
