using System.Text.Json.Nodes;
using Npgsql;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;
using static Pipeline.Features.Tests.Labels.LabelCalls;
using static Pipeline.Features.Tests.Labels.LabelImportCalls;

namespace Pipeline.Features.Tests.Labels;

/// <summary>How a question's scale is detected from a file or set by a lead, and how the API reports it.</summary>
public class ScaleTests
{
    const string Settings = "projects/p/label-settings",
        Scale = "scale is_scale_detected";

    /// <summary>Two people rate 30 tasks from 1 to 5, and differ by at most 1.</summary>
    static string Table(string column) =>
        $"worker,task,{column}\n"
        + string.Concat(Enumerable.Range(0, 30).Select(t => $"ada,{t},{"12345"[t % 5]}\nben,{t},{"22454"[t % 5]}\n"));

    static void AssertAlpha(double expected, JsonNode question) =>
        Assert.Equal(expected, (double)question["alpha"]!, 2);

    [Fact]
    public async Task The_column_name_distinguishes_ratings_from_class_codes()
    {
        var team = await TeamWithLabelsAsync("table");
        await team.PreviewAsync(Table("rating"), "default_project_id=codes");
        await team.ImportAsync(Table("label"), "default_project_id=codes");
        await team.ImportAsync(Table("rating"), "default_project_id=p");

        var (ratings, codes) = (await team.OnlyQuestionAsync(), await team.OnlyQuestionAsync("codes"));

        Assert.Equal("label ordinal true moderate null", Team.Fields(ratings, $"question {Scale} verdict scale_note"));
        AssertAlpha(0.74, ratings);
        Assert.Equal(0.8, (double)ratings["agreement"]!, 1e-12);
        Assert.Equal("nominal true low true", Team.Fields(codes, $"{Scale} verdict has_numbers"));
        AssertAlpha(-0.04, codes);
        Assert.NotNull(codes["scale_note"]);
    }

    [Fact]
    public async Task Ratings_are_imported_with_a_scale_note_if_their_scale_cannot_be_stored()
    {
        var team = await TeamWithLabelsAsync("table");
        // The import's insert waits for this transaction, and times out.
        await using var blocker = await team.Stores.Database.OpenAsync();
        await using var insert = new NpgsqlCommand(
            $"BEGIN; INSERT INTO control.rated_questions VALUES ('{team.Tenant}', 'p', 'label')",
            blocker
        );
        await insert.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);

        await team.ImportAsync(Table("rating"), "default_project_id=p");

        var question = await team.OnlyQuestionAsync();
        Assert.Equal("nominal 60", Team.Fields(question, "scale labels"));
        Assert.NotNull(question["scale_note"]);
    }

    [Theory]
    [InlineData("rating", 5, "ordinal")]
    [InlineData("number", 500, "interval")]
    public async Task Label_Studio_ratings_are_ordinal_and_its_numbers_are_on_an_interval_scale(
        string type,
        int value,
        string scale
    )
    {
        var team = await TeamWithLabelsAsync("label-studio");
        string Annotation(int user, int number) =>
            $$"""
                {"id":{{user}},"completed_by":{{user}},"created_at":"2025-11-03T09:00:00Z","lead_time":5,
                "result":[{"type":"{{type}}","from_name":"quality","value":{"{{type}}":{{number}} } }]}
                """;

        await team.ImportAsync(
            $$"""[{"id":1,"project":7,"data":{},"annotations":[{{Annotation(1, 1)}},{{Annotation(2, value)}}]}]"""
        );

        Assert.Equal($"{scale} true 2", Team.Fields(await team.OnlyQuestionAsync("label-studio:7"), $"{Scale} labels"));
    }

    [Fact]
    public async Task A_scale_that_a_lead_sets_survives_other_changes_to_the_settings()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(
            Choice(1, "1").By("ada"),
            Choice(1, "2").By("ben"),
            Choice(2, "5").By("ada", project: "copy")
        );
        Assert.Equal("nominal true", Team.Fields(await team.OnlyQuestionAsync(), Scale));
        const string Interval = """{"scales": {"q": "interval"}}""";

        Assert.Equal(403, (await (team with { Role = "producer" }).SendAsync("PATCH", Settings, Interval)).Status);
        await team.OkAsync("PATCH", Settings, Interval);
        Assert.Equal("interval false", Team.Fields(await team.OnlyQuestionAsync(), Scale));
        Assert.Contains(Settings, (await team.SendAsync("GET", "ops/audit")).Text, StringComparison.Ordinal);

        var linked = await team.OkAsync("PATCH", "projects/copy/label-settings", """{"linked_project_ids": ["p"]}""");
        Assert.Equal("interval", (string?)linked["scales"]!["q"]);
        Assert.Equal("interval false 0.75", Team.Fields(await team.OnlyQuestionAsync(), $"{Scale} agreement"));

        await team.OkAsync("PATCH", Settings, """{"scales": {"q": "nominal"}}""");
        Assert.Equal("nominal false null", Team.Fields(await team.OnlyQuestionAsync(), $"{Scale} scale_note"));
        await team.OkAsync("PATCH", Settings, """{"scales": {"q": "auto"}}""");
        Assert.Equal("nominal true", Team.Fields(await team.OnlyQuestionAsync(), Scale));
        foreach (var scales in (string[])["""{"q": "ratio"}""", """{"q": null}""", """{"": "ordinal"}"""])
            (await team.SendAsync("PATCH", Settings, $$"""{"scales": {{scales}} }""")).AssertProblem(
                400,
                "invalid_parameter"
            );
        (await team.SendAsync("PATCH", Settings, """{"scales": {"rating": "ordinal"}}""")).AssertProblem(
            404,
            "unknown_question"
        );
    }
}
