using Npgsql;
using Pipeline.Contracts.Events;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>
/// Reads the stored events that name an annotation task. A packed row has what the follower needs in its columns, so only
/// task_status events and rows that are not packed are parsed again.
/// </summary>
static class FollowedEventReader
{
    const string Sql = $"""
        SELECT {StoredEvents.Attributes}, CASE WHEN event_type = 2 OR NOT is_packed THEN value END,
            task_id, begun_at, is_change
        FROM unpacked_events e WHERE log_id = $1 AND "offset" >= $2 AND "offset" < $3 AND event_type <= 4
            AND CASE WHEN is_packed THEN task_id IS NOT NULL
                ELSE event_type = 2 OR position('task'::bytea IN value) > 0 OR position('\\u'::bytea IN value) > 0 END
        """;

    const int EventId = 2,
        OccurredAt = 3,
        Tenant = 6,
        Tool = 7,
        UserId = 8,
        ProjectId = 9,
        Value = 11,
        TaskId = 12,
        BegunAt = 13,
        IsChange = 14;

    /// <summary>The events at the offsets [from, to), except those that this version can't parse.</summary>
    public static async Task<List<FollowedEvent>> ReadAsync(
        NpgsqlConnection session,
        int logId,
        long from,
        long to,
        Tombstones tombstones,
        CancellationToken cancellationToken
    )
    {
        var rules = await StoredRules.ReadAsync(session, cancellationToken);
        var events = new List<FollowedEvent>();
        await using var command = session.Command(Sql, logId, from, to);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
            if ((reader.IsDBNull(Value) ? FromColumns(reader) : Parse(reader, rules, tombstones)) is { } followed)
                events.Add(followed);
        return events;
    }

    static FollowedEvent FromColumns(NpgsqlDataReader reader) =>
        new(
            new AnnotationTaskKey(reader.GetString(Tenant), reader.GetString(ProjectId), reader.GetString(TaskId)),
            reader.GetString(UserId),
            reader.IsDBNull(Tool) ? "" : reader.GetString(Tool),
            reader.GetGuid(EventId),
            TaskStepRows.Us(reader.GetDateTime(OccurredAt)),
            reader.IsDBNull(BegunAt) ? null : TaskStepRows.Us(reader.GetDateTime(BegunAt)),
            TaskAction.None,
            Assignee: null,
            reader.GetBoolean(IsChange)
        );

    static FollowedEvent? Parse(NpgsqlDataReader reader, StoredRules rules, Tombstones tombstones)
    {
        if (StoredEvents.Read(reader, out _) is not { Row: var row } stored)
            return null;
        var followed = FollowedEvent.Of(stored, rules.Of(stored));
        // Another person's event can assign a task to somebody who has been erased since.
        return
            followed?.Assignee is { } assignee
            && tombstones.Covers(row.Tenant, assignee, row.ReceivedAtUs, row.OccurredAtUs)
            ? followed with
            {
                Assignee = null,
            }
            : followed;
    }
}
