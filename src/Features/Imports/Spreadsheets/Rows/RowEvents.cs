using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>Turns a row into events, so that the metrics show the row's object count, time and task status.</summary>
static class RowEvents
{
    /// <summary>The maximum number of objects in a row. It allows one every three seconds for a working day.</summary>
    public const int ObjectsMax = 10_000;

    /// <summary>
    /// The duration of one heartbeat event. An event's duration isn't counted if it exceeds <c>--longest-duration</c>,
    /// so long work is reported as a series of heartbeats that are each well below that limit.
    /// </summary>
    public static readonly TimeSpan HeartbeatInterval = TimeSpan.FromMinutes(15);

    /// <param name="systemUser">The user for review results if the row names no reviewer.</param>
    public static IEnumerable<ImportedEvent> Create(ReadRow row, string systemUser)
    {
        var work = row.Work!;
        var shares = StatesTime(row) ? new PayableShares(row) : null;
        // Heartbeats and objects cover the same time, so only one of the two kinds gets the payable time.
        var paidType = HasHeartbeats(work, row.Time.End - row.Time.Begin)
            ? EventType.UserInteraction
            : EventType.Annotation;
        foreach (var e in Create(work, row.Key, row.Time, systemUser))
        {
            if (shares is not null)
            {
                var (ms, extraMs) = e.Type == paidType ? shares.TakeUntil(e.At) : default;
                e.Data[DataField.StatedMs.Name()] = ms;
                if (extraMs > 0)
                    e.Data[DataField.StatedExtraMs.Name()] = extraMs;
                if (work.HasOnlyDate)
                    e.Data[DataField.TimeUnknown.Name()] = true;
            }
            yield return e;
        }
    }

    /// <summary>
    /// Whether the row is paid for the time that it specifies. A row with only a start or only an end isn't: it is a
    /// log entry, which is paid by active time like any other event.
    /// </summary>
    public static bool StatesTime(ReadRow row) =>
        row.IsStated
        && (
            row.LacksTime
            || row.Work
                is { Milliseconds: not null }
                    or { Start: not null, End.TimeOfDay: not null }
                    or { HasOnlyDate: true }
        );

    public static bool HasHeartbeats(WorkEntry work, TimeSpan duration) =>
        (work.Objects == 0 || duration / work.Objects > HeartbeatInterval) && duration <= WorkTimeline.DurationMax;

    static IEnumerable<ImportedEvent> Create(
        WorkEntry work,
        string key,
        (DateTimeOffset Begin, DateTimeOffset End) time,
        string systemUser
    )
    {
        var duration = time.End - time.Begin;
        var share = duration / Math.Max(1, work.Objects);
        for (var i = 1; i <= work.Objects; i++)
            yield return Event(
                work,
                i == 1 ? key : $"{key}\n{i}",
                time.Begin + (duration * ((double)i / work.Objects)),
                EventType.Annotation,
                Object(work, share)
            );
        if (HasHeartbeats(work, duration))
            for (var (begin, i) = (time.Begin, 1); begin < time.End; begin += HeartbeatInterval, i++)
            {
                var end = begin + HeartbeatInterval < time.End ? begin + HeartbeatInterval : time.End;
                yield return Event(
                    work,
                    $"{key}\ntime {i}",
                    end,
                    EventType.UserInteraction,
                    new JsonObject { ["action"] = "heartbeat", ["duration"] = (end - begin).TotalMilliseconds }
                );
            }
        if (work is not { Status: { } status, TaskId: { } task })
            yield break;
        foreach (var (type, isReview) in TaskStates.EventsOf(status))
        {
            var data = new JsonObject { ["type"] = type, ["taskId"] = task };
            if (work.SubmissionId is { } submission)
                data["submissionId"] = submission;
            if (work.Objects > 0 && !isReview)
                data["annotationCount"] = work.Objects;
            var at = time.End.AddMicroseconds(TaskStates.RankOf(type));
            yield return Event(work, $"{key}\n{type}", at, EventType.TaskStatus, data) with
            {
                UserId = isReview ? work.Reviewer ?? systemUser : work.UserId,
            };
        }
    }

    /// <summary>
    /// The event keys to look up. If the row was imported, at least one of them is stored, even if the row had a
    /// different count then.
    /// </summary>
    public static IEnumerable<string> ProbeKeys(WorkEntry work, string key)
    {
        if (work.Id is not null || work.Objects > 0)
            yield return key;
        if (work.Id is not null || work.Objects == 0)
            yield return $"{key}\ntime 1";
        if (work is { Objects: 0, Status: { } status })
            yield return $"{key}\n{TaskStates.EventsOf(status)[0].Type}";
    }

    static ImportedEvent Event(WorkEntry work, string key, DateTimeOffset at, EventType type, JsonObject data) =>
        new(key, type, at, work.UserId, work.ProjectId, data) { TaskId = work.TaskId };

    /// <summary>The row's id is an object id only if the row is a single object.</summary>
    static JsonObject Object(WorkEntry work, TimeSpan duration)
    {
        var data = new JsonObject
        {
            ["type"] = "create",
            ["annotationType"] = work.AnnotationType ?? "object",
            ["duration"] = duration.TotalMilliseconds,
            ["success"] = true,
        };
        if (work is { Id: { } id, Objects: 1 })
            data["objectId"] = id;
        return data;
    }
}
