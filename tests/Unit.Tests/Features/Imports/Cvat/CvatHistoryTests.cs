using System.Text.Json.Nodes;
using Pipeline.Contracts.Events;
using Pipeline.Helpers.Imports;
using static Pipeline.Helpers.Imports.CvatBody;

namespace Pipeline.Unit.Tests.Features.Imports.Cvat;

/// <summary>
/// Uploads, handovers and deletions within one file. <see cref="CvatStoredTests"/> spreads them over several requests.
/// </summary>
public sealed class CvatHistoryTests
{
    const int Ada = 7,
        Ben = 8,
        Manager = 1;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Uploaded_objects_belong_to_the_system_user_in_either_order(bool isReversed)
    {
        JsonObject[] events =
        [
            Event("import:dataset", "server").With("job_id", null).In("""{"id":"a1"}"""),
            Objects("delete:tags", null, 3).In("""{"id":"a1"}"""),
            Objects("create:shapes", "mask", 41, 42).In("""{"id":"a1"}"""),
            Objects("create:tracks", "mask", 43).With("job_id", 13).In("""{"id":"a1"}"""),
            Objects("create:shapes", "polygon", 44).In("""{"id":"b2"}"""),
        ];
        if (isReversed)
            System.Array.Reverse(events);
        foreach (var body in new[] { Lines(events), Export(",", events) })
        {
            var users = (await ReadAsync(body)).Events.ToLookup(e => e.UserId, e => (string?)e.Data["objectId"]);
            Assert.Equal(["shape-44"], users["cvat:7"]);
            Assert.Equal(4, users["cvat:nobody"].Count());
        }
    }

    [Theory]
    [InlineData("""{"id":"a1","user_agent":null}""", "cvat:nobody")]
    [InlineData("""{"id":"a1","user_agent":"Mozilla/5.0"}""", "cvat:7")]
    [InlineData("""{"id":"a1"}""", "cvat:7")]
    [InlineData("""{"id":7}""", "cvat:7")]
    [InlineData("null", "cvat:7")]
    public async Task Objects_of_a_background_job_belong_to_the_system_user_and_keep_their_key(
        string request,
        string user
    )
    {
        var e = (await ReadAsync(Objects("create:shapes", "mask", 41).In(request))).One;
        Assert.Equal((user, "create:shapes|1777887000123|7|3|5|12|mask||41"), (e.UserId, e.SourceKey));
    }

    [Fact]
    public async Task A_save_without_a_request_belongs_to_its_user() =>
        Assert.Equal(
            "complete 7 10, ",
            await StepsAsync(
                Event("import:dataset", "server", 5),
                Save(Ada, 10).With("payload", """{"shapes":[{"id":1}]}"""),
                JobChange("stage", "validation", Manager, 30)
            )
        );

    [Theory]
    [InlineData("stage", "validation", "")]
    [InlineData("stage", "acceptance", "mark_valid 1 90, ")]
    [InlineData("state", "completed", "complete 1 90, ")]
    public async Task A_job_that_its_annotator_never_completed_is_submitted_at_the_last_save(
        string property,
        string value,
        string managerStep
    )
    {
        JsonObject[] events = [Save(Ben, 10), Save(Ada, 20), JobChange(property, value, Manager, 90)];
        Assert.Equal($"complete 7 20, {managerStep}", await StepsAsync(events));
        Assert.Equal($"complete 7 20, {managerStep}", await StepsAsync([.. events.Reverse()]));
    }

    [Fact]
    public async Task A_job_that_its_annotator_completed_gets_no_second_submission() =>
        Assert.Equal(
            "complete 7 30, complete 8 70, mark_valid 1 80, ",
            await StepsAsync(
                Save(Ada, 10),
                Save(Manager, 20),
                JobChange("state", "completed", Ada, 30),
                Save(Ada, 40),
                JobChange("stage", "validation", Manager, 50),
                Save(Ben, 60),
                JobChange("state", "completed", Ben, 70),
                JobChange("stage", "acceptance", Manager, 80)
            )
        );

    [Fact]
    public async Task A_returned_job_is_submitted_again_and_the_reviewer_gets_no_submission() =>
        Assert.Equal(
            "complete 7 10, mark_invalid 8 40, complete 8 45, mark_invalid 1 50, complete 7 60, mark_valid 1 90, ",
            await StepsAsync(
                Save(Ada, 10),
                JobChange("stage", "validation", Manager, 20),
                Save(Ben, 30),
                JobChange("state", "rejected", Ben, 40),
                JobChange("state", "completed", Ben, 45),
                JobChange("stage", "annotation", Manager, 50),
                Save(Ada, 60),
                JobChange("stage", "validation", Manager, 70),
                Save(Ben, 80),
                JobChange("stage", "acceptance", Manager, 90)
            )
        );

    [Theory]
    [InlineData("state", "completed", "complete")]
    [InlineData("stage", "acceptance", "mark_valid")]
    public async Task Rework_stays_with_the_annotator_when_the_reviewer_fixes_it(
        string property,
        string value,
        string type
    ) =>
        Assert.Equal(
            $"complete 7 10, mark_invalid 8 30, complete 7 40, {type} 8 60, ",
            await StepsAsync(
                Save(Ada, 10),
                JobChange("stage", "validation", Manager, 20),
                JobChange("state", "rejected", Ben, 30),
                Save(Ada, 40),
                Save(Ben, 50),
                JobChange(property, value, Ben, 60)
            )
        );

    [Fact]
    public async Task An_annotator_who_takes_a_job_back_is_not_its_reviewer() =>
        Assert.Equal(
            "complete 7 10, mark_invalid 7 30, complete 7 60, ",
            await StepsAsync(
                Save(Ada, 10),
                JobChange("stage", "validation", Ada, 20),
                JobChange("stage", "annotation", Ada, 30),
                Save(Ada, 40),
                Save(Manager, 50),
                JobChange("state", "completed", Ada, 60)
            )
        );

    [Theory]
    [InlineData(Ben, "complete 7 10, mark_invalid 8 20, ")]
    [InlineData(Ada, "mark_invalid 7 20, ")]
    public async Task A_rejection_by_another_user_also_submits_work_that_was_never_completed(int user, string steps) =>
        Assert.Equal(steps, await StepsAsync(Save(Ada, 10), JobChange("state", "rejected", user, 20)));

    [Fact]
    public async Task The_report_lists_no_submission_for_a_manager_or_a_reviewer()
    {
        var result = await ReadAsync(
            Save(Ada, 10),
            JobChange("state", "completed", Manager, 20),
            JobChange("stage", "validation", Manager, 30),
            JobChange("state", "rejected", Ben, 40),
            Save(Ada, 50),
            JobChange("state", "completed", Ada, 60),
            JobChange("state", "completed", Ben, 70)
        );
        Assert.Equal(
            ["cvat:1 0", "cvat:7 2", "cvat:8 0"],
            result.Session.Totals.ToList(_ => null, isChecked: false).Select(t => $"{t.UserId} {t.Tasks}")
        );
    }

    [Fact]
    public async Task Uploaded_annotations_do_not_count_as_a_save() =>
        Assert.Equal(
            "complete 7 10, ",
            await StepsAsync(
                Save(Ada, 10),
                Event("import:dataset", "server", 15).In("""{"id":"a1"}"""),
                Save(Manager, 20).In("""{"id":"a1"}"""),
                Save(Manager, 25).In("""{"id":"b2","user_agent":null}"""),
                JobChange("stage", "validation", Manager, 30)
            )
        );

    [Fact]
    public async Task Reviewing_a_job_that_no_person_annotated_adds_no_submission() =>
        Assert.Equal(
            "prefill nobody 30, ",
            await StepsAsync(JobChange("stage", "validation", Manager, 30), JobChange("state", "completed", Ben, 40))
        );

    [Theory]
    [InlineData("null", "prefill", "cvat:nobody")]
    [InlineData("\"Mozilla/5.0\"", "complete", "cvat:1")]
    public async Task A_consensus_merge_is_not_a_submission_and_has_the_key_of_a_completion(
        string agent,
        string type,
        string user
    )
    {
        var completed = JobChange("state", "completed", Manager, 30).In($$"""{"id":"a1","user_agent":{{agent}}}""");
        var e = (await ReadAsync(completed)).One;
        Assert.Equal(
            (type, user, "update:job|1777887030000|1|3|5|12|state||"),
            ((string?)e.Data["type"], e.UserId, e.SourceKey)
        );
    }

    [Theory]
    [InlineData("null", 0)]
    [InlineData("\"Mozilla/5.0\"", 1)]
    public async Task Objects_without_ids_are_rejected_unless_a_background_job_updated_them(string agent, int rejected)
    {
        var result = await ReadAsync(
            Event("update:shapes", "server")
                .With("payload", """{"shapes":[{"id":null}]}""")
                .In($$"""{"id":"a1","user_agent":{{agent}}}""")
        );
        Assert.Equal((0, rejected), (result.Events.Count, result.Session.Rejections.Count));
    }

    [Fact]
    public async Task A_new_job_with_a_reused_id_ignores_earlier_saves() =>
        Assert.Equal(
            "delete 7 20, create 7 30, complete 8 40, ",
            await StepsAsync(
                Save(Ada, 10),
                Event("delete:job", "server", 20),
                Event("delete:task", "server", 20).With("job_id", null),
                Event("create:job", "server", 30),
                JobChange("state", "completed", Ben, 40)
            )
        );

    /// <returns>The type, user and second of each task_status event.</returns>
    static async Task<string> StepsAsync(params JsonObject[] events) =>
        string.Concat(
            (await ReadAsync(events))
                .Events.Where(e => e.Type == EventType.TaskStatus)
                .OrderBy(e => e.At)
                .Select(e => $"{e.Data["type"]} {e.UserId["cvat:".Length..]} {e.At.ToUnixTimeSeconds() - Morning}, ")
        );
}
