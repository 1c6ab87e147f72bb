using System.Text.Json;
using Pipeline.Contracts.Labels;
using Pipeline.Features.Labels.Scoring;
using Pipeline.Helpers.Samples;
using Pipeline.Oracle;
using Pipeline.Pipeline.Tests.Metrics;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Dashboards;

[Collection(nameof(LoadedQuarter))]
[Slow]
public sealed class LabelPanelTests(LoadedQuarter quarter)
{
    const string Copy = "quarter-copy",
        Question = "animal's \"kind\"",
        OnlyInGold = "axolotl";

    static readonly string[] Users = ["5", "6", "guest", "newcomer", "lead"];

    /// <summary>User 5 always says cat. The guest has no work, and labels a linked copy of the project.</summary>
    internal static IEnumerable<TraceEvent> Events() =>
        from user in Users
        from task in Enumerable.Range(0, user == "newcomer" ? 3 : 60)
        let choice = (user, task) is ("lead", 0) ? OnlyInGold
        : user == "5" || task % 2 == 0 ? "cat"
        : "007"
        let label = new Label(
            $"{task:000}",
            [
                new(Question, AnswerKind.Choices) { Choices = [choice] },
                new("outline", AnswerKind.Boxes) { Regions = [new(0, 0, 9, 9, "pet")] },
            ]
        )
        {
            Role = user == "lead" ? LabelRole.Gold : LabelRole.Annotation,
        }
        select Raw.Event(
            "2026-08-05T09:00:00Z",
            "label",
            label.ToJson().ToJsonString(),
            user,
            user == "guest" ? Copy : LoadedQuarter.Project
        );

    internal static async Task AnalyzeAsync(TestDatabase database)
    {
        await database.RowsAsync(
            $"""
            INSERT INTO control.label_settings VALUES ('default', '{LoadedQuarter.Project}', ARRAY['{LoadedQuarter.Project}', '{Copy}'], false);
            INSERT INTO control.people (tenant, user_id, person_id, merged_into) VALUES ('default', 'guest', 'gus', 'gus'), ('default', 'gus', 'gus', NULL);
            INSERT INTO control.names VALUES ('default', 'user', 'gus', 'Gus');
            """,
            _ => 0
        );
        await using var session = await database.OpenAsync();
        await LabelAnalysisJob.RunAsync(session, "default", Copy, TestContext.Current.CancellationToken);
    }

    [Theory]
    [InlineData(LoadedQuarter.Project)]
    [InlineData(Copy)]
    public async Task The_label_panels_have_the_values_of_the_API(string project)
    {
        var page = await quarter.Viewer.OpenAsync("pipeline-labels", ("project", project));
        var question = (await StatisticsApiTests.QueryAsync(quarter.Ingest, $"stats/projects/{project}/agreement"))
            .GetProperty("questions")
            .EnumerateArray()
            .Single(q => DashboardFiles.Text(q, "question") == Question);

        Assert.Equal([LoadedQuarter.Project, Copy], page.Variable("project")!.Options);
        Assert.Equal(
            new($"{project} · {Question}", "Low agreement", "red", null),
            page["Can I trust these labels?"].Stat
        );
        AssertColumns(page["How well do people agree?"], [question], ("Value", "agreement"));
        AssertColumns(page["Is that better than chance?"], [question], ("Value", "alpha"));
        AssertColumns(
            page["How often is each class used?"],
            List("classes"),
            ("Class", "class"),
            ("Uses", "count"),
            ("Share", "share")
        );
        AssertColumns(
            page["Which classes get confused?"],
            List("confusions"),
            ("Class", "class"),
            ("Confused with", "other_class"),
            ("Tasks", "tasks")
        );
        AssertColumns(
            page["Which tasks should be reviewed first?"],
            List("review"),
            ("Task", "task_id"),
            ("People", "labels"),
            ("Certainty", "certainty")
        );
        var people = page["Who needs help?"];
        AssertColumns(
            people,
            List("people"),
            ("Accuracy on gold", "accuracy"),
            ("Agreement", "agreement"),
            ("Time per task", "time_per_task_s"),
            ("Labels", "labels")
        );
        Assert.True(List("people")[0].GetProperty("time_per_task_s").GetDouble() > 0);
        Assert.Equal(["Kim", "Kim", "Gus", "newcomer"], people.Column("Person").Select(c => c.Text));
        Assert.Equal(["May need help", "–", "–", "–"], people.Column("Status").Select(c => c.Text));
        Assert.Equal("36% to 61% on 60 tasks", people.Column("Likely accuracy").First().Text);
        Assert.Equal("Too little data", people.Column("Likely accuracy").Last().Text);

        var boxes = await quarter.Viewer.OpenAsync(
            "pipeline-labels",
            ("project", project),
            ("question", "outline (boxes)")
        );
        Assert.Equal("100%", boxes["How well do people agree?"].Stat.Text);

        JsonElement[] List(string name) => [.. question.GetProperty(name).EnumerateArray()];
    }

    [Theory]
    [InlineData("projects")]
    [InlineData("questions")]
    [InlineData("people")]
    public async Task The_label_views_have_no_gold_answer(string view)
    {
        await using var command = quarter.Grafana.CreateCommand(
            $"SELECT json_agg(v) FROM pipeline.panel_label_{view} v"
        );
        var rows = Assert.IsType<string>(await command.ExecuteScalarAsync(TestContext.Current.CancellationToken));
        Assert.DoesNotContain(OnlyInGold, rows, StringComparison.Ordinal);
    }

    static void AssertColumns(Panel panel, JsonElement[] expected, params (string Column, string Field)[] columns)
    {
        Assert.NotEmpty(expected);
        foreach (var (column, field) in columns)
            Assert.Equal(
                expected.Select(row => ValueOf(row.GetProperty(field))),
                panel.Fields.Single(f => f.Name == column).Values.Select(ValueOf)
            );
    }

    static object? ValueOf(JsonElement json) =>
        json.ValueKind switch
        {
            JsonValueKind.Object => json.GetProperty("has_enough_data").GetBoolean()
                ? ValueOf(json.GetProperty("value"))
                : null,
            JsonValueKind.Number => json.GetDouble(),
            _ => json.GetString(),
        };
}
