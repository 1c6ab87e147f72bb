using Pipeline.Features.People.Names;

namespace Pipeline.Features.Imports.Cvat;

/// <summary>
/// Maps a CVAT event to the event contract. CVAT reports the same work twice: the server lists the objects that a save
/// changed, and the browser reports how long each gesture took. So objects come from server events, and time comes from
/// browser events.
/// </summary>
sealed class CvatMapping
{
    /// <summary>CVAT counts a pause up to this length as work (cvat/apps/events/const.py).</summary>
    const long PauseMsMax = 100_000;

    /// <summary>The browser timestamps these events when they start, and all others when they end.</summary>
    static readonly HashSet<string> StampedAtStart =
    [
        "save:job",
        "action:undo",
        "action:redo",
        "change:frame",
        "zoom:image",
        "run:annotations_action",
    ];

    readonly CvatEvent _e;
    readonly ImportSession _session;
    readonly CvatHistory _history;
    readonly string _project;

    CvatMapping(CvatEvent e, ImportSession session, CvatHistory history, string project) =>
        (_e, _session, _history, _project) = (e, session, history, project);

    string? Job => _e.JobId is { } job ? CvatIds.Job(job) : null;

    /// <returns>Empty if the event is irrelevant. Null if it reports changed objects without their ids.</returns>
    public static IEnumerable<ImportedEvent>? Map(CvatEvent e, ImportSession session, CvatHistory history)
    {
        if (CvatIds.Project(session, e.ProjectId, e.TaskId) is not { } project)
            return [];
        session.SetName(NamedKind.Project, project, TitleIn(e));
        return new CvatMapping(e, session, history, project).Events();
    }

    /// <summary>The name of the project, if this event contains it.</summary>
    static string? TitleIn(CvatEvent e) =>
        (e.Scope, e.ObjName) switch
        {
            ("create:project", _) => e.ObjName,
            ("update:project", "name") => e.ObjVal,
            ("create:task", _) when e.ProjectId is null => e.ObjName,
            ("update:task", "name") when e.ProjectId is null => e.ObjVal,
            _ => null,
        };

    IEnumerable<ImportedEvent>? Events() =>
        _e.Scope.Split(':') switch
        {
            [("create" or "update" or "delete") and var change, ("shapes" or "tracks" or "tags") and var kinds] =>
                Objects(change, kinds),
            ["create", "job"] when Job is not null => [NewJob()],
            // CVAT also logs this for each job of a task or project that is deleted.
            ["delete", "job"] when Job is not null => [TaskStatus("delete")],
            ["update", "job"] when Job is not null => JobChange(),
            ["send", "exception"] => [Error()],
            ["send", "working_time"] => [Presence()],
            ["debug", _] => [],
            _ => _e.IsFromBrowser ? [Gesture()] : [],
        };

    /// <summary>One event per changed object.</summary>
    IEnumerable<ImportedEvent>? Objects(string change, string kinds)
    {
        var ids = _e.ObjectIds();
        if (ids is null or [])
            // A merge of consensus replicas logs its objects as updated, before they have ids.
            return change == "update" && _e.Request() is { IsBackground: true } ? [] : null;
        var kind = kinds[..^1];
        var type = kind switch
        {
            "tag" => kind,
            "track" => $"{_e.ObjName} track",
            _ => _e.ObjName ?? kind,
        };
        var events = ids.Select(id =>
            CreateEvent(
                EventType.Annotation,
                new JsonObject
                {
                    ["type"] = change,
                    ["annotationType"] = type.Trim(),
                    ["duration"] = 0,
                    ["success"] = true,
                    ["objectId"] = $"{kind}-{id}",
                },
                $"{id}"
            )
        );
        return _history.IsAutomatic(_e) ? events.Select(e => e with { UserId = _session.SystemUser }) : events;
    }

    /// <summary>
    /// Creates the task with <c>reset</c>, because CVAT reuses job ids after it is reinstalled or restored from a
    /// backup.
    /// </summary>
    ImportedEvent NewJob()
    {
        var create = TaskStatus("create");
        create.Data["reset"] = true;
        return create;
    }

    ImportedEvent TaskStatus(string type) =>
        CreateEvent(EventType.TaskStatus, new JsonObject { ["type"] = type, ["taskId"] = Job });

    /// <summary>
    /// Maps the change of one property of a job. Annotators and reviewers both complete a job, each in their own stage,
    /// and the event doesn't include the stage. So a change of stage is used as the review result, and only the first
    /// <c>complete</c> counts as a submission. If the annotator never completes the job, <see cref="CvatHistory"/> adds
    /// the submission.
    /// </summary>
    IEnumerable<ImportedEvent> JobChange()
    {
        if (_e.ObjName == "assignee")
        {
            // No assignee means that the job was unassigned.
            var assign = TaskStatus("assign");
            if (_e.ObjId is { } assignee)
                assign.Data["assignee"] = _session.QualifyId($"{assignee}");
            return [assign];
        }
        if (_e.IsMerge())
            return [TaskStatus("prefill") with { UserId = _session.SystemUser }];
        var type = (_e.ObjName, _e.ObjVal) switch
        {
            ("state", "in progress") => "start",
            ("state", "completed") => "complete",
            ("state", "rejected") or ("stage", "annotation") => "mark_invalid",
            ("stage", "acceptance") => "mark_valid",
            _ => null,
        };
        if (type == "complete" && _history.IsCompletedWithoutWork(Job!, _e.Timestamp))
            return [CreateEvent(EventType.UserInteraction, new JsonObject { ["action"] = _e.Scope })];
        if (type == "complete" && _history.IsCompletedWithoutSubmitting(Job!, _e.Timestamp))
            return [TaskStatus(type) with { IsRedundant = true }];
        return type is null ? [] : [TaskStatus(type)];
    }

    ImportedEvent Error()
    {
        var message = _e.FromPayload(payload => payload.GetProperty("message").GetString());
        return CreateEvent(
            EventType.Error,
            new JsonObject { ["type"] = _e.IsFromBrowser ? "browser" : "server", ["message"] = message ?? _e.Scope },
            message
        );
    }

    /// <summary>
    /// Maps <c>send:working_time</c>, which is CVAT's own measure of the working time since the browser last sent
    /// events. Its duration isn't counted, because the other events already provide the time. But it covers input that
    /// CVAT doesn't otherwise report, such as editing a mask, so it proves that the user was active. The event gets the
    /// latest time at which that is certain: the timestamp plus the duration, minus one pause that may have come before
    /// the timestamp.
    /// </summary>
    ImportedEvent Presence() =>
        CreateEvent(EventType.UserInteraction, new JsonObject { ["action"] = _e.Scope }) with
        {
            At = _e.Timestamp.AddMilliseconds(Math.Max(0, (_e.Duration ?? 0) - PauseMsMax)),
            // The user may already have moved to the next job.
            TaskId = null,
        };

    ImportedEvent Gesture()
    {
        var action = _e.Scope switch
        {
            "load:job" => "load",
            "save:job" => "save",
            "action:undo" => "undo",
            // For several frames in a row, the duration also includes the time spent looking at them.
            "change:frame" when _e.Count is null or 1 => "frame_switch",
            _ => null,
        };
        var gesture = action is not null
            ? CreateEvent(
                EventType.ToolEfficiency,
                new JsonObject
                {
                    ["tool"] = _e.Scope,
                    ["action"] = action,
                    ["duration"] = _e.Duration ?? 0,
                    ["success"] = true,
                }
            )
            : CreateEvent(
                EventType.UserInteraction,
                new JsonObject
                {
                    ["action"] = _e.Scope,
                    ["duration"] = _e.Duration ?? 0,
                    ["count"] = _e.Count ?? 1,
                }
            );
        return StampedAtStart.Contains(_e.Scope)
            ? gesture with
            {
                At = _e.Timestamp.AddMilliseconds(_e.Duration ?? 0),
            }
            : gesture;
    }

    /// <param name="part">Distinguishes several events that come from one CVAT event.</param>
    ImportedEvent CreateEvent(EventType type, JsonObject data, string? part = null)
    {
        var user = _e.UserId is { } id ? _session.QualifyId($"{id}") : _session.SystemUser;
        if (_e.UserId is not null)
            _session.SetName(NamedKind.User, user, _e.UserName);
        return new ImportedEvent($"{_e.Key}|{part}", type, _e.Timestamp, user, _project, data) { TaskId = Job };
    }
}
