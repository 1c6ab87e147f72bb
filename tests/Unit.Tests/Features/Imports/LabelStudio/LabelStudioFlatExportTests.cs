using Microsoft.AspNetCore.WebUtilities;
using Pipeline.Features.Imports.LabelStudio;

namespace Pipeline.Unit.Tests.Features.Imports.LabelStudio;

/// <summary>JSON-MIN, CSV and TSV exports, and other input that doesn't specify its project.</summary>
public sealed class LabelStudioFlatExportTests
{
    const string Header = "annotation_id,annotator,created_at,id,lead_time,text\n",
        Row = "9,5,2026-12-01T10:00:00.123456Z,4,10.5,a\n";

    static string Recorded(string path) => File.ReadAllText(Repository.Fixture($"label-studio/{path}"));

    static Task<LabelStudioResult> ReadAsync(string body) => LabelStudioResult.ReadAsync(body, project: "7");

    static IEnumerable<string> Work(LabelStudioResult result) =>
        result
            .Events.Where(e => e.UserId != "label-studio:nobody")
            .Select(e =>
                $"{e.SourceKey} {e.ProjectId} {e.TaskId} {e.TotalMs} {e.Data["type"]} {e.Data["submissionId"]}"
            )
            .Order(StringComparer.Ordinal);

    [Theory]
    [InlineData("02-boxes-and-edits", "2", "export-min.json")]
    [InlineData("02-boxes-and-edits", "2", "export.csv")]
    [InlineData("02-boxes-and-edits", "2", "export.tsv")]
    [InlineData("06-three-annotators", "6", "export-min.json")]
    [InlineData("06-three-annotators", "6", "export.csv")]
    [InlineData("06-three-annotators", "6", "export.tsv")]
    public async Task Every_format_has_the_event_ids_of_the_JSON_export(string recording, string project, string file)
    {
        var json = await LabelStudioResult.ReadAsync(Recorded($"{recording}/export.json"));
        var flat = await LabelStudioResult.ReadAsync(Recorded($"{recording}/{file}"), project: project);
        Assert.NotEmpty(flat.Events);
        Assert.Equal(Work(json), Work(flat));
        Assert.Equal("incomplete_format", Assert.Single(flat.Session.Warnings).Reason);
    }

    [Theory]
    [InlineData("export-min.json", "JSON-MIN")]
    [InlineData("export.csv", "CSV")]
    [InlineData("export.tsv", "TSV")]
    public async Task Without_a_project_the_error_names_the_format_and_the_parameter(string file, string format)
    {
        var result = await LabelStudioResult.ReadAsync(Recorded($"06-three-annotators/{file}"));
        Assert.Equal((400, "missing_column"), (result.Problem?.Status, result.Problem?.Code));
        Assert.Matches($"{format} export.*default_project_id", result.Problem!.Detail);
        Assert.Empty(result.Events);
    }

    [Theory]
    [InlineData("Export of May\n\n" + Header + Row + ",,,,,\n")]
    [InlineData(Header + Header + Row)]
    [InlineData(
        "Annotation ID;Annotator;Created At;ID;Lead Time\r\n9.0;5.0;2026-12-01 10:00:00.123456+00:00;4;10,5\r\n"
    )]
    [InlineData("ID," + Header + "x," + Row)]
    // A task without annotations, from an export of all tasks.
    [InlineData(Header + ",{},,3,,b\n" + Row)]
    [InlineData(
        """
            [{"id":3,"annotator":"{}","annotation_id":null,"created_at":null,"lead_time":null},
             {"id":4,"annotator":5,"annotation_id":9,"created_at":"2026-12-01T10:00:00.123456Z","lead_time":10.5,
              "action":"RUN","project":"from the task's data"}]
            """
    )]
    public async Task Equivalent_files_produce_the_same_events(string body)
    {
        var result = await ReadAsync(body);
        Assert.Equal((null, 0, 2), (result.Problem, result.Session.Rejected, result.Events.Count));
        Assert.Equal(Work(await ReadAsync(Header + Row)), Work(result));
    }

    [Fact]
    public async Task A_cell_may_be_longer_than_in_a_spreadsheet() =>
        Assert.Equal(
            ["create", "submit"],
            (await ReadAsync(Header + Row.TrimEnd() + new string('a', 2_000_000))).Types
        );

    [Fact]
    public async Task A_row_without_a_lead_time_is_imported_as_prefilled()
    {
        var result = await ReadAsync(Header + Row.Replace("10.5", "", StringComparison.Ordinal));
        Assert.Equal(["create", "prefill"], result.Types);
        Assert.Empty(Work(result));
    }

    [Theory]
    [InlineData("8,5,yesterday,3,1,a\n", "invalid_value")]
    [InlineData(",5,2026-12-01T10:00:00Z,3,1,a\n", "missing_field")]
    [InlineData("8,5,2026-12-01T10:00:00Z\n", "unreadable_row")]
    [InlineData("8,5,2026-12-01T10:00:00Z,3,1,\"a\n7,5,2026-12-01T10:00:00Z,2,1,a\n", "unreadable_row")]
    public async Task An_invalid_row_is_rejected_and_the_others_are_imported(string row, string reason)
    {
        var result = await ReadAsync(Header + Row + row);
        var rejection = Assert.Single(result.Session.Rejections);
        Assert.Equal(("row 3", reason, 2), (rejection.Where, rejection.Reason, result.Events.Count));
    }

    [Fact]
    public async Task Times_without_microseconds_get_a_warning()
    {
        var result = await ReadAsync(
            "\"annotation_id\"\t\"annotator\"\t\"created_at\"\t\"id\"\t\"lead_time\"\n"
                + "9\t\"ada@example.org\"\t\"2026-12-01T10:00:00.5Z\"\t4\t10.5\n"
        );
        Assert.Equal(("label-studio:ada@example.org", 10_500), (result.Events[0].UserId, result.Events[0].TotalMs));
        Assert.Contains(result.Session.Warnings, w => w.Reason == "imprecise_times");
    }

    [Theory]
    [InlineData("annotations", "\"2026-12-01T10:00:00Z\"", "7")]
    [InlineData("completions", "1796119200", "label-studio:7")]
    public async Task A_parameter_supplies_the_project_of_a_task_that_has_none(
        string field,
        string created,
        string project
    )
    {
        var task = $$"""[{"id":1,"data":{},"{{field}}":[{"id":1,"completed_by":5,"created_at":{{created}}}]}]""";
        var rejection = Assert.Single((await LabelStudioResult.ReadAsync(task)).Session.Rejections);
        Assert.Contains("default_project_id", rejection.Detail, StringComparison.Ordinal);
        var result = await LabelStudioResult.ReadAsync(task, project: project);
        Assert.Equal(["label-studio:7", "label-studio:7"], result.Events.Select(e => e.ProjectId));
    }

    [Fact]
    public async Task The_project_in_the_file_takes_precedence() =>
        Assert.All((await ReadAsync(Recorded("06-three-annotators/export.json"))).Events, e =>
            Assert.Equal("label-studio:6", e.ProjectId)
        );

    [Theory]
    [InlineData("default_project_id=7&source=berlin&dry_run=true&api_key=k", null)]
    [InlineData("default_project_id=", "invalid_parameter")]
    [InlineData("default_project_id=7&default_project_id=8", "invalid_parameter")]
    [InlineData("duration_unit=s", "invalid_parameter")]
    public void Unknown_and_invalid_parameters_are_rejected(string query, string? code) =>
        Assert.Equal(code, new LabelStudioImporter().Configure(QueryHelpers.ParseQuery(query), out _)?.Code);
}
