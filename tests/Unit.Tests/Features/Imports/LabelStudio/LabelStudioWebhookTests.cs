using System.Text.Json.Nodes;
using Pipeline.Contracts.Events;
using Pipeline.Features.People.Names;
using Pipeline.Helpers.Imports;

namespace Pipeline.Unit.Tests.Features.Imports.LabelStudio;

public sealed class LabelStudioWebhookTests
{
    readonly LabelStudioInMemory _tool = new();

    public LabelStudioWebhookTests() => _tool.AddTasks(3);

    [Fact]
    public async Task A_new_annotation_is_an_object_and_a_submission()
    {
        var result = await LabelStudioResult.ReadAsync(_tool.Submit(2, 5, 37.13, "rectanglelabels", "rectanglelabels"));
        Assert.Collection(
            result.Events,
            work =>
            {
                Assert.Equal((EventType.Annotation, 37130d), (work.Type, work.TotalMs));
                Assert.Equal(
                    """{"type":"create","annotationType":"rectanglelabels","duration":0,"success":true,"objectId":"annotation:100","source":"manual"}""",
                    work.Data.ToJsonString()
                );
            },
            status =>
            {
                Assert.Equal((EventType.TaskStatus, null), (status.Type, status.TotalMs));
                Assert.Equal(
                    """{"type":"submit","taskId":"2","annotationCount":2,"submissionId":"100@2026-12-01T09:02:00.000000Z"}""",
                    status.Data.ToJsonString()
                );
            }
        );
        Assert.All(result.Events, e =>
            Assert.Equal(
                ("label-studio:5", "label-studio:7", "2", new DateTimeOffset(2026, 12, 1, 9, 2, 0, default)),
                (e.UserId, e.ProjectId, e.TaskId, e.At)
            )
        );
        Assert.Equal([new NamedId(NamedKind.Project, "label-studio:7", "Street scenes")], result.Session.Names);
        Assert.True(result.Session.IsWebhook);
    }

    [Fact]
    public async Task A_skip_records_time_but_completes_nothing()
    {
        var result = await LabelStudioResult.ReadAsync(_tool.Skip(1, 5, 12));
        Assert.Equal(["start", "skip"], result.Events.Select(e => (string?)e.Data["type"]));
        Assert.Equal(12_000, result.Events[0].TotalMs);
    }

    [Theory]
    [InlineData("empty", 0)]
    [InlineData("choices", 1, "choices")]
    [InlineData("mixed", 3, "rectanglelabels", "rectanglelabels", "choices")]
    [InlineData("brushlabels", 1, "brushlabels", "relation")]
    public async Task The_annotation_type_comes_from_the_regions(string kind, int count, params string[] regions)
    {
        var result = await LabelStudioResult.ReadAsync(_tool.Submit(1, 5, 1, regions));
        Assert.Equal(kind, (string?)result.Events[0].Data["annotationType"]);
        Assert.Equal(count, (int?)result.Events[1].Data["annotationCount"]);
    }

    /// <summary>
    /// If the shape and its label are separate controls, Label Studio writes two results with one id.
    /// </summary>
    [Fact]
    public async Task A_region_with_several_results_counts_once()
    {
        var result = await LabelStudioResult.ReadAsync(
            _tool.Submit(1, 5, 1, "rectangle", "labels").Replace("\"r1\"", "\"r0\"", StringComparison.Ordinal)
        );
        Assert.Equal("rectangle", (string?)result.Events[0].Data["annotationType"]);
        Assert.Equal(1, (int?)result.Events[1].Data["annotationCount"]);
    }

    [Theory]
    [InlineData("\"parent_prediction\":null", "\"parent_prediction\":9", "model", "label-studio:5")]
    [InlineData("\"import_id\":null", "\"import_id\":9", "imported", "label-studio:nobody")]
    [InlineData("\"completed_by\":5,\"updated_by\":5", "\"completed_by\":null", "manual", "label-studio:nobody")]
    public async Task The_source_of_an_annotation_is_recorded(
        string field,
        string replacement,
        string source,
        string user
    )
    {
        var body = _tool.Submit(1, 5, 1, "choices").Replace(field, replacement, StringComparison.Ordinal);
        var result = await LabelStudioResult.ReadAsync(body);
        Assert.Equal((source, user), ((string?)result.Events[0].Data["source"], result.Events[0].UserId));
    }

    /// <summary>A user chose "Create annotations from predictions" for a list of tasks.</summary>
    [Fact]
    public async Task Annotations_created_from_predictions_in_bulk_are_not_submissions()
    {
        string[] webhooks = [_tool.Submit(1, 5, 1, "choices"), _tool.Submit(2, 5, 1, "choices")];
        var annotations = webhooks
            .Select(m => JsonNode.Parse(m)!["annotation"]!.ToJsonString())
            .Select(a => a.Replace("\"lead_time\":1", "\"lead_time\":null", StringComparison.Ordinal))
            .Select(a => a.Replace("\"parent_prediction\":null", "\"parent_prediction\":3", StringComparison.Ordinal));
        var result = await LabelStudioResult.ReadAsync(
            $$"""{"action":"ANNOTATIONS_CREATED","annotation":[{{string.Join(',', annotations)}}],"project":{"id":7} }"""
        );
        Assert.Equal(["1", "1", "2", "2"], result.Events.Select(e => e.TaskId));
        Assert.Equal(["create", "prefill", "create", "prefill"], result.Types);
        Assert.All(result.Events, e => Assert.Equal("label-studio:nobody", e.UserId));

        // After a correction, the annotation looks as if a person had created it. Its submission must be a duplicate.
        var corrected = JsonNode.Parse(webhooks[0])!["annotation"]!.ToJsonString();
        var later = await LabelStudioResult.ReadAsync(
            $$"""{"action":"ANNOTATION_UPDATED","annotation":{{corrected}},"project":{"id":7} }"""
        );
        Assert.Equal(result.Events.Take(2).Select(e => e.SourceKey), later.Events.Take(2).Select(e => e.SourceKey));
    }

    [Fact]
    public async Task Deletions_and_new_tasks_belong_to_the_system_user()
    {
        var deleted = await LabelStudioResult.ReadAsync(_tool.Delete(17, 18));
        Assert.Equal(["deletion:17", "deletion:18"], deleted.Events.Select(e => e.SourceKey));
        Assert.Equal("annotation:18", (string?)deleted.Events[1].Data["objectId"]);
        var created = await LabelStudioResult.ReadAsync(_tool.AddTasks(2));
        Assert.Equal(["4", "5"], created.Events.Select(e => e.TaskId));
        Assert.All(created.Events, e => Assert.Equal("create", (string?)e.Data["type"]));
        Assert.All([.. deleted.Events, .. created.Events], e => Assert.Equal("label-studio:nobody", e.UserId));
    }

    [Fact]
    public async Task A_disconnect_cancels_a_file_but_not_a_webhook()
    {
        var created = await LabelStudioResult.ReadAsync(_tool.AddTasks(3500), isDisconnected: true);
        Assert.Equal(3500, created.Events.Count);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            LabelStudioResult.ReadAsync(_tool.Export(allTasks: true), isDisconnected: true)
        );
    }

    [Theory]
    [InlineData("PROJECT_DELETED")]
    [InlineData("LABEL_LINK_CREATED")]
    [InlineData("REVIEW_CREATED")]
    public async Task Unsupported_actions_are_ignored_and_counted_by_name(string action)
    {
        var result = await LabelStudioResult.ReadAsync($$"""{"action":"{{action}}","tasks":[{"id":1}]}""");
        Assert.Null(result.Problem);
        Assert.Equal(1, result.Session.Ignored[action]);
    }

    [Fact]
    public async Task The_error_for_a_webhook_without_a_payload_names_the_setting()
    {
        var result = await LabelStudioResult.ReadAsync("""{"action":"ANNOTATION_CREATED"}""");
        Assert.Null(result.Problem);
        Assert.Contains("Send payload", Assert.Single(result.Session.Rejections).Detail, StringComparison.Ordinal);
        // Label Studio sends this action without a payload when a skip is undone.
        result = await LabelStudioResult.ReadAsync("""{"action":"ANNOTATIONS_DELETED"}""");
        Assert.Equal(0, result.Session.Rejected);
    }
}
