using System.Text.Json;
using Pipeline.Helpers.Samples;
using Pipeline.Oracle;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>
/// Ids that look like numbers, or contain quotes or URL separators, are passed on and shown unchanged.
/// </summary>
[Collection(nameof(LoadedQuarter))]
[Slow]
public sealed class UnusualIdTests(LoadedQuarter quarter)
{
    const string Tenant = "awkward",
        Numeric = "2026",
        Quoted = """Cars "night" O'Neil \"x\" R&D+#1 50%""",
        Reviewer = "0042",
        Tool = "say \"box\"";

    static readonly (string Project, string Person)[] Members =
    [
        (Numeric, "1234"),
        (Quoted, """a+b&c#d "e" f'g"""),
        ("label-studio:7", "1e3"),
    ];

    Viewer Viewer => quarter.Viewer.With($"pipeline.tenant={Tenant}");

    /// <summary>In each project, task 007 is returned and task 104233 waits for a verdict.</summary>
    internal static IEnumerable<TraceEvent> Events() =>
        from member in Members
        from step in new (string Time, string User, string Type, string Task)[]
        {
            ("09:00", member.Person, "start", "007"),
            ("09:01", member.Person, "submit", "007"),
            ("09:02", member.Person, "submit", "104233"),
            ("10:00", Reviewer, "mark_invalid", "007"),
        }
        select Raw.Event(
            $"2026-08-05T{step.Time}:00Z",
            "task_status",
            $$"""{"type":"{{step.Type}}","taskId":"{{step.Task}}"}""",
            JsonEncodedText.Encode(step.User).Value,
            JsonEncodedText.Encode(member.Project).Value
        ) with
        {
            Tenant = Tenant,
            BatchTool = Tool,
        };

    [Theory]
    [Release]
    [InlineData(Numeric)]
    [InlineData(Quoted)]
    [InlineData(DashboardFiles.AllValue)]
    public async Task Every_link_keeps_the_project_and_opens_what_was_clicked(string project)
    {
        var walk = new LinkWalk(Viewer);
        foreach (var uid in DashboardFiles.Efficiency)
            await walk.FromAsync(await Viewer.OpenAsync(uid, ("project", project), ("postgres", "theirs")));
        Assert.Empty(DashboardFiles.Efficiency.Except(walk.Reached));
        Assert.True(walk.CellLinks > Members.Length, $"{walk.CellLinks} links in cells");
    }

    [Fact]
    public async Task Panels_find_the_rows_of_each_id_and_show_it_unchanged()
    {
        foreach (var (project, person) in Members)
        {
            var stuck = (await Viewer.OpenAsync("pipeline-project", ("project", project)))["Which tasks are stuck?"];
            Assert.Equal(["104233", "007"], stuck.Column("Task").Select(c => c.Text));
            Assert.Equal(["A reviewer", person], stuck.Column("Waiting for").Select(c => c.Text));
            Assert.All(stuck.Column("Waiting"), cell => Assert.Matches(@"^\d+\.\d days$", cell.Text));
            var annotator = await Viewer.OpenAsync("pipeline-annotator", ("project", project), ("person", person));
            Assert.Equal("2", annotator["How many tasks were submitted?"].Stat.Text);
            Assert.Equal(Reviewer, Assert.Single(annotator["Which tasks were returned?"].Column("By")).Text);
            var tools = await Viewer.OpenAsync("pipeline-tools", ("project", project), ("tool", Tool));
            Assert.Equal(Tool, Assert.Single(tools["Which tools are slow or failing?"].Column("Tool")).Text);
        }
    }

    [Fact]
    public async Task All_in_a_link_to_a_dashboard_of_one_project_shows_every_project()
    {
        var people = await Viewer.OpenAsync("pipeline-people");
        var project = await Viewer.FollowAsync(
            people.Links.Single(l => l.Href.Contains("/pipeline-project?", StringComparison.Ordinal)).Href
        );
        Assert.Equal("All", project.Variable("project")!.Text);
        Assert.Equal("0 of 6", project["How many tasks are done?"].Stat.Text);
        Assert.Equal(6, project["Which tasks are stuck?"].Rows.Length);
    }

    [Theory]
    [InlineData("label-studio:7", "7")]
    [InlineData(Quoted, Quoted)]
    public async Task A_task_links_to_the_tool_once_its_address_is_set(string project, string inTool)
    {
        var viewer = quarter.Viewer.With(
            $"pipeline.tenant={Tenant}",
            "pipeline.task_url=https://tool.example/?p={project}&t={task}"
        );
        var waiting = (await viewer.OpenAsync("pipeline-reviews", ("project", project)))[
            "Which submissions have waited longest?"
        ];
        var query = System.Web.HttpUtility.ParseQueryString(new Uri(Assert.Single(waiting.Column("Task")).Href!).Query);
        Assert.Equal((inTool, "104233"), (query["p"], query["t"]));
    }
}
