using System.Text.Json.Nodes;
using Pipeline.Contracts.Events;
using Pipeline.Features.People.Names;
using Pipeline.Helpers.Imports;

namespace Pipeline.Unit.Tests.Features.Imports.Cvat;

/// <summary>How each CVAT event is mapped.</summary>
public sealed class CvatMappingTests
{
    static readonly DateTimeOffset At = DateTimeOffset.FromUnixTimeMilliseconds(CvatBody.Morning * 1000 + 123);

    [Theory]
    [InlineData("create:shapes", "polygon", "create", "polygon", "shape-41")]
    [InlineData("update:shapes", "mask", "update", "mask", "shape-41")]
    [InlineData("delete:tracks", "rectangle", "delete", "rectangle track", "track-41")]
    [InlineData("create:tags", null, "create", "tag", "tag-41")]
    public async Task A_save_becomes_one_event_per_changed_object(
        string scope,
        string? shape,
        string type,
        string annotationType,
        string objectId
    )
    {
        var result = await CvatBody.ReadAsync(CvatBody.Objects(scope, shape, 41));
        var (e, data) = (result.One, result.One.Data);
        Assert.Equal((EventType.Annotation, At), (e.Type, e.At));
        Assert.Equal(("cvat:7", "cvat:3", "job-12"), (e.UserId, e.ProjectId, e.TaskId));
        Assert.Equal(
            $$"""{"type":"{{type}}","annotationType":"{{annotationType}}","duration":0,"success":true,"objectId":"{{objectId}}"}""",
            data.ToJsonString()
        );
    }

    [Fact]
    public async Task A_drawn_object_counts_once_although_CVAT_reports_it_twice()
    {
        var result = await CvatBody.ReadAsync(
            CvatBody.Event("draw:object").With("duration", 8_000).With("count", 1),
            CvatBody.Event("save:job", after: 30).With("duration", 400),
            CvatBody.Objects("create:shapes", "polygon", 41).With("timestamp", $"{CvatBody.Morning + 30}.2")
        );
        Assert.Single(result.Events, e => e.Type == EventType.Annotation);
        Assert.Equal(3, result.Events.Count);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("{}")]
    [InlineData("""{"shapes":[]}""")]
    [InlineData("""{"shapes":[{"frame":3}]}""")]
    [InlineData("""{"shapes":[{"id":41},{"id":4""")]
    public async Task Changed_objects_without_ids_are_rejected(string? payload)
    {
        var result = await CvatBody.ReadAsync(CvatBody.Objects("create:shapes", "mask", 41).With("payload", payload));
        Assert.Empty(result.Events);
        Assert.Contains("create:shapes", Assert.Single(result.Session.Rejections).Detail);
    }

    [Theory]
    [InlineData("load:job", "load", 0)]
    [InlineData("save:job", "save", 400)]
    [InlineData("action:undo", "undo", 400)]
    [InlineData("change:frame", "frame_switch", 400)]
    public async Task Known_actions_get_their_contract_name_and_end_time(string scope, string action, int endsAfter)
    {
        var result = await CvatBody.ReadAsync(CvatBody.Event(scope).With("duration", 400).With("count", 1));
        Assert.Equal((EventType.ToolEfficiency, At.AddMilliseconds(endsAfter)), (result.One.Type, result.One.At));
        Assert.Equal(
            $$"""{"tool":"{{scope}}","action":"{{action}}","duration":400,"success":true}""",
            result.One.Data.ToJsonString()
        );
    }

    [Theory]
    [InlineData("draw:object", 1, 0)]
    [InlineData("click:element", 1, 0)]
    [InlineData("zoom:image", 6, 9_000)]
    [InlineData("change:frame", 6, 9_000)]
    [InlineData("a_later:gesture", 1, 0)]
    public async Task Other_gestures_become_interactions_with_a_duration(string scope, int count, int endsAfter)
    {
        var result = await CvatBody.ReadAsync(CvatBody.Event(scope).With("duration", 9_000).With("count", count));
        Assert.Equal((EventType.UserInteraction, At.AddMilliseconds(endsAfter)), (result.One.Type, result.One.At));
        Assert.Equal($$"""{"action":"{{scope}}","duration":9000,"count":{{count}}}""", result.One.Data.ToJsonString());
    }

    [Theory]
    [InlineData(-5L)]
    [InlineData(4_294_967_291L)]
    public async Task A_duration_from_a_clock_that_was_set_back_is_ignored(long duration)
    {
        var result = await CvatBody.ReadAsync(CvatBody.Event("save:job").With("duration", duration));
        Assert.Equal((At, 0L), (result.One.At, (long)result.One.Data["duration"]!));
    }

    [Theory]
    [InlineData(40_000, 0)]
    [InlineData(120_000, 20_000)]
    public async Task Working_time_marks_presence_without_adding_a_duration(int duration, int after)
    {
        var result = await CvatBody.ReadAsync(
            CvatBody.Event("send:working_time", "server").With("duration", duration).With("count", 1)
        );
        Assert.Equal((EventType.UserInteraction, At.AddMilliseconds(after)), (result.One.Type, result.One.At));
        Assert.Equal("""{"action":"send:working_time"}""", result.One.Data.ToJsonString());
        Assert.Null(result.One.TaskId);
    }

    [Theory]
    [InlineData("state", "in progress", "start")]
    [InlineData("state", "completed", "complete")]
    [InlineData("state", "rejected", "mark_invalid")]
    [InlineData("stage", "annotation", "mark_invalid")]
    [InlineData("stage", "acceptance", "mark_valid")]
    public async Task Job_states_and_stages_become_task_statuses(string property, string value, string type)
    {
        var result = await CvatBody.ReadAsync(
            CvatBody.Event("update:job", "server").With("obj_name", property).With("obj_val", value)
        );
        Assert.Equal((EventType.TaskStatus, "job-12"), (result.One.Type, result.One.TaskId));
        Assert.Equal($$"""{"type":"{{type}}","taskId":"job-12"}""", result.One.Data.ToJsonString());
    }

    [Fact]
    public async Task Job_creation_assignment_and_unassignment_become_task_statuses()
    {
        var result = await CvatBody.ReadAsync(
            CvatBody.Event("create:job", "server").With("obj_id", 12),
            CvatBody
                .Event("update:job", "server")
                .With("obj_name", "assignee")
                .With("obj_id", 8)
                .With("obj_val", "{'id': 8, 'username': 'ben'}"),
            CvatBody
                .Event("update:job", "server", after: 60)
                .With("obj_name", "assignee")
                .With("obj_id", null)
                .With("obj_val", "None")
        );
        Assert.Equal(
            [
                """{"type":"create","taskId":"job-12","reset":true}""",
                """{"type":"assign","taskId":"job-12","assignee":"cvat:8"}""",
                """{"type":"assign","taskId":"job-12"}""",
            ],
            result.Events.Select(e => e.Data.ToJsonString())
        );
    }

    [Theory]
    [InlineData("client", """{"message":"no canvas","line":3}""", "browser", "no canvas")]
    [InlineData("server", """{"message":"ValueError: no frames"}""", "server", "ValueError: no frames")]
    [InlineData("server", "broken", "server", "send:exception")]
    public async Task Exceptions_become_error_events(string source, string payload, string type, string message)
    {
        var result = await CvatBody.ReadAsync(CvatBody.Event("send:exception", source).With("payload", payload));
        Assert.Equal(EventType.Error, result.One.Type);
        Assert.Equal($$"""{"type":"{{type}}","message":"{{message}}"}""", result.One.Data.ToJsonString());
    }

    [Fact]
    public async Task Irrelevant_events_are_counted_by_scope()
    {
        JsonObject[] irrelevant =
        [
            CvatBody.Event("create:label", "server"),
            CvatBody.Event("export:dataset", "server"),
            CvatBody.Event("debug:info"),
            CvatBody.Event("update:job", "server").With("obj_name", "updated_date").With("obj_val", "2026-05-04"),
            CvatBody.Event("update:job", "server").With("obj_name", "state").With("obj_val", "new"),
            // A click in the task list, before any task was opened.
            CvatBody.Event("click:element").With("project_id", null).With("task_id", null).With("job_id", null),
        ];
        var result = await CvatBody.ReadAsync(irrelevant);
        Assert.Empty(result.Events);
        Assert.Equal((0, irrelevant.Length), (result.Session.Rejected, result.Session.Ignored.Values.Sum()));
        Assert.Equal(2, result.Session.Ignored["update:job"]);
    }

    [Fact]
    public async Task A_task_without_a_project_becomes_its_own_project()
    {
        var result = await CvatBody.ReadAsync(
            CvatBody.Event("draw:object").With("project_id", null),
            CvatBody.Event("create:task", "server").With("project_id", null).With("obj_name", "Night, part 2")
        );
        Assert.Equal("cvat:task-5", Assert.Single(result.Events).ProjectId);
        Assert.Contains(new NamedId(NamedKind.Project, "cvat:task-5", "Night, part 2"), result.Session.Names);
    }

    [Fact]
    public async Task User_and_project_names_are_taken_from_events()
    {
        var result = await CvatBody.ReadAsync(
            CvatBody.Event("create:project", "server").With("obj_name", "Streets"),
            CvatBody.Event("update:project", "server").With("obj_name", "name").With("obj_val", "Streets of May"),
            CvatBody.Event("update:project", "server").With("obj_name", "status").With("obj_val", "completed"),
            CvatBody.Event("create:task", "server").With("obj_name", "Part 1"),
            CvatBody.Event("draw:object")
        );
        Assert.Equal(
            [new NamedId(NamedKind.Project, "cvat:3", "Streets of May"), new NamedId(NamedKind.User, "cvat:7", "ada")],
            result.Session.Names
        );
    }

    [Fact]
    public async Task An_event_without_a_user_belongs_to_the_system_user()
    {
        var result = await CvatBody.ReadAsync(
            CvatBody.Objects("delete:shapes", "mask", 41).With("user_id", null).With("user_name", null)
        );
        Assert.Equal("cvat:nobody", result.One.UserId);
    }
}
