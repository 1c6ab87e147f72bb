using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Features.People.Names;
using Pipeline.Helpers.Imports;

namespace Pipeline.Unit.Tests.Features.Imports.LabelStudio;

/// <summary>
/// Exports as Label Studio writes them, and as people and programs modify them. All inputs are synthetic.
/// </summary>
public sealed class LabelStudioExportTests
{
    readonly LabelStudioInMemory _tool = new();

    public LabelStudioExportTests()
    {
        _tool.AddTasks(3);
        _tool.Submit(1, 5, 60, "rectanglelabels");
        _tool.Submit(2, 6, 30, "rectanglelabels");
        _tool.Update(100, 6, 20);
    }

    /// <summary>A task with one annotation, for tests to modify.</summary>
    static string Task(string annotation, string task = "\"id\":1,\"project\":7,") =>
        $$"""{{{task}}"data":{"text":"a"},"annotations":[{{{annotation}}}]}""";

    const string Fields =
        "\"id\":17,\"task\":1,\"created_at\":\"2026-12-01T09:00:00Z\",\"lead_time\":4.5,\"completed_by\":5,\"result\":[]";

    static string Describe(LabelStudioResult result) =>
        string.Join(
            '\n',
            result.Events.Select(e => $"{e.SourceKey} {e.UserId} {e.ProjectId} {e.TotalMs} {e.Data.ToJsonString()}")
        );

    [Fact]
    public async Task Only_tasks_without_annotations_are_reported_as_created()
    {
        Assert.DoesNotContain((await LabelStudioResult.ReadAsync(_tool.Export())).Events, e =>
            e.SourceKey.StartsWith("task:")
        );
        var created = (await LabelStudioResult.ReadAsync(_tool.Export(allTasks: true))).Events.Where(e =>
            e.SourceKey.StartsWith("task:")
        );
        Assert.Equal("3", Assert.Single(created).TaskId);
        // The snapshot omits skipped annotations, but the task's counter includes them.
        var skipped = """[{"id":4,"project":7,"data":{},"annotations":[],"cancelled_annotations":1}]""";
        Assert.Empty((await LabelStudioResult.ReadAsync(skipped)).Events);
    }

    [Fact]
    public async Task A_single_task_and_NDJSON_are_read_like_an_array()
    {
        var export = _tool.Export(allTasks: true);
        var whole = Describe(await LabelStudioResult.ReadAsync(export));
        var lines = JsonNode.Parse(export)!.AsArray().Select(t => t!.ToJsonString()).ToList();
        Assert.Equal(whole, Describe(await LabelStudioResult.ReadAsync(string.Join("\r\n", lines) + "\r\n\r\n")));
        Assert.StartsWith(Describe(await LabelStudioResult.ReadAsync(lines[0])), whole, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Windows_encodings_are_supported()
    {
        var export = _tool.Export().Replace("0.png", "Zoë.png", StringComparison.Ordinal);
        var clean = Describe(await LabelStudioResult.ReadAsync(export));
        foreach (var encoding in (Encoding[])[Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode])
        {
            var body = new MemoryStream([.. encoding.GetPreamble(), .. encoding.GetBytes(export)]);
            Assert.Equal(clean, Describe(await LabelStudioResult.ReadAsync(body)));
        }
    }

    [Theory]
    [InlineData(
        "{\"id\":5,\"email\":\"ada@example.org\",\"first_name\":\"Ada\",\"last_name\":\"Lovelace\"}",
        "Ada Lovelace"
    )]
    [InlineData("{\"id\":5,\"email\":\"ada@example.org\",\"first_name\":\"\",\"last_name\":\"\"}", "ada@example.org")]
    [InlineData("{\"id\":5,\"email\":\"ada@example.org\",\"username\":\"ada\"}", "ada")]
    [InlineData("5", null)]
    public async Task A_user_may_be_an_id_or_an_object_with_a_name(string person, string? name)
    {
        var result = await LabelStudioResult.ReadAsync(
            Task(Fields.Replace("\"completed_by\":5", $"\"completed_by\":{person}", StringComparison.Ordinal))
        );
        Assert.All(result.Events, e => Assert.Equal("label-studio:5", e.UserId));
        Assert.Equal(name is null ? [] : [new NamedId(NamedKind.User, "label-studio:5", name)], result.Session.Names);
    }

    [Theory]
    [InlineData("\"id\":17,", "\"id\":\"17\",")]
    [InlineData("\"id\":17,", "\"id\":17.0,")]
    [InlineData("\"lead_time\":4.5", "\"lead_time\":\"4.5\"")]
    [InlineData("09:00:00Z", "09:00:00.000000")]
    [InlineData("2026-12-01T09:00:00Z", "2026-12-01 09:00:00")]
    [InlineData("2026-12-01T09:00:00Z", "2026-12-01T10:00:00+01:00")]
    [InlineData("\"2026-12-01T09:00:00Z\"", "1796115600000")]
    [InlineData("\"result\":[]", "\"result\":null,\"updated_at\":null,\"import_id\":null,\"agreement\":{\"new\":[1]}")]
    [InlineData("\"task\":1,", "")]
    public async Task Equivalent_notations_produce_the_same_events(string field, string replacement) =>
        Assert.Equal(
            Describe(await LabelStudioResult.ReadAsync(Task(Fields))),
            Describe(
                await LabelStudioResult.ReadAsync(Task(Fields.Replace(field, replacement, StringComparison.Ordinal)))
            )
        );

    [Theory]
    [InlineData("\"lead_time\":null")]
    [InlineData("\"lead_time\":-3")]
    public async Task An_annotation_without_a_valid_lead_time_has_no_running_total(string leadTime)
    {
        var result = await LabelStudioResult.ReadAsync(
            Task(Fields.Replace("\"lead_time\":4.5", leadTime, StringComparison.Ordinal))
        );
        Assert.Null(result.Events[0].TotalMs);
    }

    [Theory]
    [InlineData("\"id\":17,", "", "missing_field", "id is missing.")]
    [InlineData("2026-12-01T09:00:00Z", "yesterday", "invalid_value", "created_at must be a time")]
    [InlineData("\"lead_time\":4.5", "\"lead_time\":\"4,5\"", "invalid_value", "it is \"4,5\".")]
    [InlineData("\"lead_time\":4.5", "\"lead_time\":1e308", "invalid_value", "it is 1e308.")]
    [InlineData(
        "\"completed_by\":5",
        "\"completed_by\":\"ada\"",
        "invalid_value",
        "completed_by must be a whole number"
    )]
    public async Task An_invalid_annotation_is_rejected_and_the_others_are_imported(
        string field,
        string replacement,
        string reason,
        string detail
    )
    {
        var bad = Fields.Replace(field, replacement, StringComparison.Ordinal);
        var result = await LabelStudioResult.ReadAsync($"[{Task(bad + "},{" + Fields)},{Task(Fields)}]");
        Assert.Null(result.Problem);
        Assert.Equal(4, result.Events.Count);
        var rejection = Assert.Single(result.Session.Rejections);
        Assert.Equal(reason, rejection.Reason);
        Assert.StartsWith("item 1, annotation ", rejection.Where, StringComparison.Ordinal);
        Assert.Contains(detail, rejection.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Reviews_accept_or_return_a_task_without_submitting_it()
    {
        const string Reviews = """
            "last_action":"accepted","updated_by":6,"updated_at":"2026-12-01T11:00:00Z","reviews":[
              {"id":1,"accepted":false,"created_at":"2026-12-01T10:00:00Z","created_by":{"id":6,"first_name":"Ben"}},
              {"id":2,"accepted":true,"created_at":"2026-12-01T11:00:00Z","created_by":6},
              {"id":3,"created_at":"2026-12-01T12:00:00Z","created_by":6}]
            """;
        var result = await LabelStudioResult.ReadAsync(Task($"{Fields},{Reviews}"));
        Assert.Equal(
            [
                ("create", "label-studio:5"),
                ("submit", "label-studio:5"),
                ("mark_invalid", "label-studio:6"),
                ("mark_valid", "label-studio:6"),
            ],
            result.Events.Select(e => ((string)e.Data["type"]!, e.UserId))
        );
        Assert.Equal("item 1, review 3", Assert.Single(result.Session.Rejections).Where);
    }

    [Fact]
    public async Task A_fix_by_a_reviewer_is_an_update_but_not_a_submission()
    {
        const string Fixed =
            "\"last_action\":\"fixed_and_accepted\",\"updated_by\":6,\"updated_at\":\"2026-12-01T11:00:00Z\"";
        var result = await LabelStudioResult.ReadAsync(Task($"{Fields},{Fixed}"));
        Assert.Equal(["create", "submit", "update"], result.Events.Select(e => (string?)e.Data["type"]));
    }

    [Theory]
    [InlineData("\"submitted\"", "create 61, submit 61")]
    [InlineData("\"updated\"", "create 61, submit 61, update 61, resubmit 61")]
    [InlineData("null", "create 61, submit 61, update 62, resubmit 62")]
    public async Task The_last_action_field_distinguishes_a_ground_truth_mark_from_an_edit(
        string lastAction,
        string expected
    )
    {
        var file = await File.ReadAllTextAsync(Repository.Fixture("imports/06-ground-truth.json"));
        var task = JsonNode.Parse(file.Replace("\"submitted\"", lastAction))![0]!;
        var export = await LabelStudioResult.ReadAsync($"{task}");
        Assert.Equal(expected, string.Join(", ", export.Events.Select(e => $"{e.Data["type"]} {e.UserId[^2..]}")));
        var webhook = await LabelStudioResult.ReadAsync(
            $$"""{"action":"ANNOTATION_UPDATED","annotation":{{task["annotations"]![0]}} }"""
        );
        Assert.Equal(export.Events.Select(e => e.SourceKey), webhook.Events.Select(e => e.SourceKey));
    }

    [Fact]
    public async Task An_annotation_from_a_target_storage_has_its_own_task_and_project()
    {
        var stored =
            $$"""{{{Fields.Replace("\"task\":1", "\"task\":{\"id\":1,\"data\":{}}", StringComparison.Ordinal)}},"project":7}""";
        Assert.Equal(
            Describe(await LabelStudioResult.ReadAsync(Task(Fields))),
            Describe(await LabelStudioResult.ReadAsync(stored))
        );
    }

    [Theory]
    [InlineData("", "empty_body", "empty")]
    [InlineData(" \r\n", "empty_body", "empty")]
    [InlineData("id,annotator\n1,5", "malformed_json", "must have the columns")]
    [InlineData("[{\"id\":1,", "malformed_json", "line 1")]
    [InlineData("[{\"id\":1,\"data\":{\"a\":NaN}}]", "malformed_json", "no NaN")]
    [InlineData("5", "unsupported_file", "not a Label Studio webhook")]
    [InlineData("{\"action\":\"opened\",\"issue\":{}}", "unsupported_file", "not a Label Studio webhook")]
    [InlineData("{\"images\":[],\"categories\":[],\"annotations\":[{}]}", "unsupported_file", "COCO")]
    [InlineData(
        "[{\"image\":\"a\",\"annotation_id\":1,\"lead_time\":2,\"annotator\":5}]",
        "unsupported_file",
        "JSON-MIN"
    )]
    [InlineData("{\"annotation_\\ud83d\":1}", "unsupported_file", "not a Label Studio webhook, task or annotation")]
    public async Task A_file_in_another_format_is_rejected(string body, string code, string detail)
    {
        var result = await LabelStudioResult.ReadAsync(body);
        Assert.Equal((400, code), (result.Problem?.Status, result.Problem?.Code));
        Assert.Contains(detail, result.Problem!.Detail, StringComparison.Ordinal);
        Assert.Empty(result.Events);
    }

    [Fact]
    public async Task A_task_with_a_lone_surrogate_in_a_field_name_is_rejected_and_the_others_are_imported()
    {
        var result = await LabelStudioResult.ReadAsync($$"""[{{Task(Fields + ",\"\\ud83d\":1")}},{{Task(Fields)}}]""");
        Assert.Equal((null, 2), (result.Problem, result.Events.Count));
        Assert.Equal("item 1", Assert.Single(result.Session.Rejections).Where);
    }

    [Fact]
    public async Task An_export_without_tasks_is_valid()
    {
        var result = await LabelStudioResult.ReadAsync("[]");
        Assert.Null(result.Problem);
        Assert.False(result.Session.IsWebhook);
        Assert.Empty(result.Events);
    }

    [Fact]
    public async Task The_error_for_a_truncated_file_names_the_last_complete_item()
    {
        var result = await LabelStudioResult.ReadAsync($"[{Task(Fields)},{Task(Fields)[..40]}");
        Assert.Contains("after item 1", result.Problem!.Detail, StringComparison.Ordinal);
    }
}
