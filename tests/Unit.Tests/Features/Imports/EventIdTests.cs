using Pipeline.Features.Imports;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Helpers.Imports;
using Pipeline.Unit.Tests.Features.Imports.LabelStudio;

namespace Pipeline.Unit.Tests.Features.Imports;

/// <summary>These ids must never change. Otherwise, a file that is imported again after an upgrade counts twice.</summary>
public sealed class EventIdTests
{
    [Fact]
    public async Task Ids_of_table_rows_are_stable()
    {
        var table = await TableUnderTest.ImportAsync(
            """
            id,user,project,task,date,start,end,minutes,count,type,status
            ,ada,streets,7,2026-12-01,09:00,09:20,20,1,box,submitted
            r5,bob,streets,8,2026-12-01,,,,2,box,
            """
        );
        Assert.Equal(
            [
                "737263a7-37ec-857f-9516-c990d72b54bd",
                "737263e0-cbd2-816a-8faf-4a65d1c9d83e",
                "73726388-b193-892a-8cce-0212e7cfe0aa",
                "737263a8-d9a2-87a2-9040-59746a5976d6",
                "73726317-e1fc-8db7-8a08-876081266609",
                "73726369-421e-8e0d-a009-e1d8c42ac300",
            ],
            Ids("table", table.Events)
        );
    }

    /// <summary>These are the ids that commit c51b9c4 stored. It didn't recognize these statuses yet.</summary>
    [Fact]
    public async Task Ids_of_statuses_that_became_task_actions_are_stable()
    {
        var table = await TableUnderTest.ImportAsync(
            """
            user,project,task,date,status
            ada,streets,1,2026-12-01,Deleted
            ada,streets,2,2026-12-01,Reopened
            ada,streets,3,2026-12-01,resubmitted
            ada,streets,4,2026-12-01,Task prefilled
            ada,streets,5,2026-12-01,delete
            """
        );
        Assert.Equal(
            [
                "737263fa-24b7-8db1-b629-3457c7af29ed",
                "737263de-58f5-88be-adef-64534fb994fa",
                "7372630b-816d-8e46-835a-669cdfb10a0f",
                "73726323-0991-83c5-81be-60749996066e",
                "7372637f-96bc-8572-9e9b-ce7232018a90",
            ],
            Ids("table", table.Events)
        );
    }

    [Fact]
    public async Task Ids_of_Label_Studio_annotations_are_stable()
    {
        var result = await LabelStudioResult.ReadAsync(
            """{"id":17,"task":1,"project":7,"created_at":"2026-12-01T09:00:00Z","completed_by":5,"result":[]}"""
        );
        Assert.Equal(
            ["73726399-b560-898d-a2f0-d298708a7466", "73726371-2119-80eb-af17-c9707fc42210"],
            Ids("label-studio", result.Events)
        );
    }

    [Fact]
    public async Task Keys_of_Label_Studio_tasks_imports_edits_and_reviews_are_stable()
    {
        var result = await LabelStudioResult.ReadAsync(
            """
            {"id":1,"project":7,"created_at":"2026-12-01T08:00:00Z","data":{},"annotations":[]}
            {"id":17,"task":2,"project":7,"created_at":"2026-12-01T09:00:00Z","result":[],"import_id":3,
             "updated_at":"2026-12-01T10:00:00Z","updated_by":5,
             "reviews":[{"id":4,"accepted":true,"created_at":"2026-12-01T11:00:00Z"}]}
            """
        );
        Assert.Equal(
            [
                "task:1:2026-12-01T08:00:00.000000Z",
                "annotation:17:2026-12-01T09:00:00.000000Z",
                "submission:17:2026-12-01T09:00:00.000000Z",
                "annotation:17:2026-12-01T10:00:00.000000Z",
                "submission:17:2026-12-01T10:00:00.000000Z",
                "review:4:2026-12-01T11:00:00.000000Z",
            ],
            result.Events.Select(e => e.SourceKey)
        );
    }

    [Fact]
    public async Task Ids_of_CVAT_events_are_stable()
    {
        var result = await CvatBody.ReadAsync(CvatBody.Objects("create:shapes", "polygon", 41));
        Assert.Equal(["73726353-14d8-87b7-98a8-ba33c2e92f15"], Ids("cvat", result.Events));
    }

    static IEnumerable<string> Ids(string source, IEnumerable<ImportedEvent> events) =>
        events.Select(e => ImportBatchWriter.IdsOf(source, e)[0].ToString());
}
