using System.Text.Json.Nodes;

namespace Pipeline.Unit.Tests.Features.Imports.LabelStudio;

/// <summary>
/// How the importer determines an annotation's author and time. In all cases, the task was created at 09:00.
/// </summary>
public sealed class LabelStudioOriginTests
{
    const string Edited = "'updated_by':6,'updated_at':'2026-12-01T12:00:00Z'";

    static Task<LabelStudioResult> ReadAsync(string created, string fields)
    {
        var annotation = JsonNode.Parse($"{{{fields}}}".Replace('\'', '"'))!.AsObject();
        annotation.TryAdd("id", 17);
        annotation.TryAdd("completed_by", 5);
        annotation.TryAdd("created_at", $"2026-12-01T{created}Z");
        return LabelStudioResult.ReadAsync(
            $$"""{"id":1,"project":7,"created_at":"2026-12-01T09:00:00Z","data":{},"annotations":[{{annotation.ToJsonString()}}]}"""
        );
    }

    [Theory]
    // Imported from a file without ids, with and without a lead time, and in a large import.
    [InlineData("09:00:00.004", "'updated_by':null", "create nobody, prefill nobody")]
    [InlineData("09:00:00.004", "'updated_by':null,'lead_time':20", "create nobody, prefill nobody, start nobody")]
    [InlineData("09:00:40", "'updated_by':null,'lead_time':20", "create nobody, prefill nobody, start nobody")]
    [InlineData("09:00:00.004", "'updated_by':null,'was_cancelled':true", "start nobody, create nobody")]
    // Imported from an export without its ids.
    [InlineData(
        "09:00:00.004",
        "'updated_by':null,'lead_time':20,'parent_prediction':3",
        "create nobody, prefill nobody, start nobody"
    )]
    [InlineData(
        "09:05:00",
        "'updated_by':null,'lead_time':20,'draft_created_at':'2026-11-01T09:00:00Z'",
        "create nobody, prefill nobody, start nobody"
    )]
    // Created by a person soon after the import, and immediately marked as ground truth.
    [InlineData(
        "09:00:40",
        "'updated_by':6,'updated_at':'2026-12-01T09:00:50Z','lead_time':20,'ground_truth':true",
        "create 5, submit 5, update 6, resubmit 6"
    )]
    // Changed, but not by a person.
    [InlineData("09:00:00", "'updated_by':null,'updated_at':'2026-12-01T12:00:00Z'", "create nobody, prefill nobody")]
    // Imported and then edited.
    [InlineData("09:00:00.004", Edited + ",'lead_time':20", "create nobody, prefill nobody, update 6, submit 6")]
    [InlineData("09:00:40", Edited + ",'ground_truth':true", "create nobody, prefill nobody, update 6, submit 6")]
    // Sent through the API right after its task.
    [InlineData("09:00:00.050", "'updated_by':5,'lead_time':20", "create 5, submit 5")]
    // Created before Label Studio had the updated_by field.
    [InlineData("10:00:00", "'updated_by':null,'lead_time':20", "create 5, submit 5")]
    // Created by a person soon after the import, and then edited.
    [InlineData("09:00:10", Edited + ",'lead_time':20", "create 5, submit 5, update 6, resubmit 6")]
    [InlineData(
        "09:00:40",
        Edited + ",'ground_truth':true,'draft_created_at':'2026-12-01T09:00:20Z'",
        "create 5, submit 5, update 6, resubmit 6"
    )]
    // An edited prediction may have been created in bulk, unless it had a draft.
    [InlineData("10:00:00", Edited + ",'parent_prediction':3,'lead_time':20", "create 5, submit 5, update 6, submit 6")]
    [InlineData(
        "10:00:00",
        Edited + ",'parent_prediction':3,'lead_time':20,'draft_created_at':'2026-12-01T09:59:55Z'",
        "create 5, submit 5, update 6, resubmit 6"
    )]
    public async Task Only_an_annotation_that_a_person_created_or_edited_is_a_submission(
        string created,
        string fields,
        string expected
    )
    {
        var result = await ReadAsync(created, fields);
        Assert.Equal(
            expected,
            string.Join(", ", result.Events.Select(e => $"{e.Data["type"]} {e.UserId.Split(':')[1]}"))
        );
    }

    [Theory]
    [InlineData("'updated_by':null", 0)]
    [InlineData("'updated_by':null,'lead_time':600", 600)]
    [InlineData("'updated_by':6,'updated_at':'2026-12-01T09:00:30Z','lead_time':620", 590)]
    [InlineData("'updated_by':6,'updated_at':'2026-12-01T09:00:30Z','lead_time':20", 0)]
    public async Task An_imported_lead_time_is_the_baseline_for_later_edits(string fields, int seconds) =>
        Assert.Equal(seconds * 1000, (await ReadAsync("09:00:00", fields)).Events[0].TotalMs);

    [Fact]
    public async Task The_baseline_has_a_key_that_earlier_releases_did_not_store()
    {
        var baseline = (await ReadAsync("09:00:00", "'updated_by':null,'lead_time':600")).Events[^1];
        Assert.Equal(("baseline:17:2026-12-01T09:00:00.000000Z", 600_000), (baseline.SourceKey, baseline.TotalMs));
    }

    [Theory]
    [InlineData("10:00:00", "10:05:00")]
    [InlineData("15:49:00", "15:54:00")]
    // The editor was open from the draft to the submission, as it is in each of two tabs.
    [InlineData("15:50:06", "16:00:00")]
    [InlineData("16:00:05", "16:00:00")]
    public async Task Work_on_an_old_draft_is_dated_by_the_draft_and_keeps_its_id(string draft, string end)
    {
        var events = (await ReadAsync("16:00:00", $"'lead_time':600,'draft_created_at':'2026-12-01T{draft}Z'")).Events;
        Assert.Equal([end, "16:00:00"], events.Select(e => $"{e.At.TimeOfDay}"));
        Assert.Equal("annotation:17:2026-12-01T16:00:00.000000Z", events[0].SourceKey);
    }

    [Theory]
    [InlineData("'completed_by':'ada@example.org'")]
    [InlineData("'completed_by':{'email':'ada@example.org'}")]
    public async Task An_annotator_may_be_an_email_address(string fields)
    {
        var result = await ReadAsync("10:00:00", fields);
        Assert.Equal(
            ["label-studio:ada@example.org", "label-studio:ada@example.org"],
            result.Events.Select(e => e.UserId)
        );
        Assert.Equal("user_without_id", Assert.Single(result.Session.Warnings).Reason);
    }

    [Fact]
    public async Task An_annotation_without_an_annotator_gets_a_warning() =>
        Assert.Equal(
            "unknown_annotator",
            Assert.Single((await ReadAsync("10:00:00", "'completed_by':null")).Session.Warnings).Reason
        );
}
