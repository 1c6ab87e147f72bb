using Pipeline.Helpers.Imports;
using static Pipeline.Helpers.Imports.TableUnderTest;

namespace Pipeline.Unit.Tests.Features.Imports.Spreadsheets;

/// <summary>The exports of known tools need no parameters.</summary>
public sealed class TablePresetTests
{
    const string MTurk = """
        HITId,HITTypeId,Title,Reward,CreationTime,MaxAssignments,AssignmentDurationInSeconds,AssignmentId,WorkerId,AssignmentStatus,AcceptTime,SubmitTime,ApprovalTime,WorkTimeInSeconds,LifetimeApprovalRate,Input.url,Answer.label
        H1,T1,Tag streets,$0.05,Tue Dec 01 09:00:00 PST 2026,2,3600,A1,W1,Approved,Tue Dec 01 10:00:00 PST 2026,Tue Dec 01 10:06:00 PST 2026,2026-12-02 08:00:00 UTC,360,100% (5/5),a.png,car
        H1,T1,Tag streets,$0.05,Tue Dec 01 09:00:00 PST 2026,2,3600,A2,W2,Rejected,Tue Dec 01 11:00:00 PST 2026,Tue Dec 01 11:12:00 PST 2026,,720,0% (0/1),a.png,bus
        """;

    const string LabelboxCsv = """
        ID,DataRow ID,Labeled Data,Label,Created By,Project Name,Created At,Updated At,Seconds to Label,External ID,Agreement,Dataset Name,Reviews
        L1,D1,a.png,"{""objects"":[]}",ada@example.org,Streets,2026-12-01T10:00:00.000Z,2026-12-01T10:00:09.000Z,359.999,a.png,,City,[]
        L2,D2,b.png,Skip,ada@example.org,Streets,2026-12-01T11:00:00.000Z,2026-12-01T11:00:00.000Z,36.001,b.png,,City,[]
        """;

    const string LabelboxJson = """
        [{"ID":"L1","DataRow ID":"D1","Label":{"objects":[{}]},"Created By":"ada@example.org","Project Name":"Streets","Created At":"2026-12-01T10:00:00.000Z","Seconds to Label":359.999,"Skipped":false},
        {"ID":"L2","DataRow ID":"D2","Label":{},"Created By":"ada@example.org","Project Name":"Streets","Created At":"2026-12-01T11:00:00.000Z","Seconds to Label":36.001,"Skipped":true}]
        """;

    const string LabelboxNdjson = """
        {"data_row":{"id":"D1"},"projects":{"P":{"name":"Streets","labels":[{"id":"L1","label_details":{"created_at":"2026-12-01T10:00:00.000+00:00","created_by":"ada@example.org"},"performance_details":{"seconds_to_create":359.999,"skipped":false}}]}}}
        {"data_row":{"id":"D2"},"projects":{"P":{"name":"Streets","labels":[{"id":"L2","label_details":{"created_at":"2026-12-01T11:00:00.000+00:00","created_by":"ada@example.org"},"performance_details":{"seconds_to_create":36.001,"skipped":true}}]}}}
        {"data_row":{"id":"D3"},"projects":{"P":{"name":"Streets","labels":[]}}}
        """;

    const string Toggl = """
        User,Email,Client,Project,Task,Description,Billable,Start date,Start time,End date,End time,Duration,Tags,Amount (USD)
        Ada,ada@example.org,City,Streets,,boxes,Yes,2026-12-01,23:00:00,2026-12-02,00:30:00,01:30:00,,30.00
        Ada,ada@example.org,,,,mail,No,2026-12-02,09:00:00,2026-12-02,09:30:00,00:30:00,,
        """;

    const string TogglWithStop = """
        "Description","Duration","Member","Email","Project","Tags","Start date","Start time","Stop date","Stop time"
        "boxes","2:00:00","Ada","ada@example.org","Streets","-","2026-12-01","23:00:00","2026-12-02","01:00:00"
        """;

    const string Clockify = """
        Project,Client,Description,Task,User,Group,Email,Tags,Type,Billable,Start Date,Start Time,End Date,End Time,Duration (h),Duration (decimal),Billable Rate (USD),Billable Amount (USD)
        Streets,City,boxes,,Ada,,ada@example.org,,Regular,Yes,12/14/2026,09:00:00 AM,12/14/2026,01:00:00 PM,04:00:00,4.00,20.00,80.00
        ,,,,Ada,,ada@example.org,,Break,No,12/14/2026,01:00:00 PM,12/14/2026,01:30:00 PM,00:30:00,0.50,0.00,0.00
        """;

    [Theory]
    [InlineData(MTurk, "MTurk batch results", 0.3, 2, "W1 Tag streets")]
    [InlineData(LabelboxCsv, "Labelbox export", 0.11, 1, "ada@example.org Streets")]
    [InlineData(LabelboxJson, "Labelbox export", 0.11, 1, "ada@example.org Streets")]
    [InlineData(LabelboxNdjson, "Labelbox export", 0.11, 1, "ada@example.org Streets")]
    [InlineData(Toggl, "Toggl Track detailed report", 2, 0, "Ada Streets")]
    [InlineData(TogglWithStop, "Toggl Track detailed report", 2, 0, "Ada Streets")]
    [InlineData(Clockify, "Clockify detailed report", 4, 0, "Ada Streets")]
    public async Task An_export_is_recognized_and_read(
        string table,
        string format,
        double hours,
        int objects,
        string first
    )
    {
        var result = await ImportAsync(table);
        Assert.Null(result.Problem);
        Assert.Empty(result.Session.Rejections);
        Assert.Equal(
            (format, hours, objects, first),
            (
                result.Session.Format,
                Imported.HoursOf(result),
                result.Objects.Count(),
                $"{result.Events[0].UserId} {result.Events[0].ProjectId}"
            )
        );
        Assert.Empty(result.Warnings);
    }

    [Fact]
    public async Task Each_assignment_of_a_HIT_gets_its_own_verdict() =>
        Assert.Equal(
            ["H1 A1 submit", "H1 A1 mark_valid", "H1 A2 submit", "H1 A2 mark_invalid"],
            (await ImportAsync(MTurk))
                .Events.Where(e => e.Data.ContainsKey("taskId"))
                .Select(e => $"{e.TaskId} {e.Data["submissionId"]} {e.Data["type"]}")
        );

    [Fact]
    public async Task All_Labelbox_exports_give_the_same_events()
    {
        var csv = await ImportAsync(LabelboxCsv);
        Assert.Equal("D2", Assert.Single(csv.Of("type", "skip")).TaskId);
        Assert.Equal(csv.Text, (await ImportAsync(LabelboxJson)).Text);
        Assert.Equal(csv.Text, (await ImportAsync(LabelboxNdjson)).Text);
    }

    [Fact]
    public async Task Parameters_win_over_the_preset()
    {
        var result = await ImportAsync(MTurk, "default_project_id=streets&default_count=0&task_id=");
        Assert.Equal(0.3, Imported.HoursOf(result));
        Assert.All(result.Events, e => Assert.Equal(("streets", "heartbeat"), (e.ProjectId, $"{e.Data["action"]}")));
    }
}
