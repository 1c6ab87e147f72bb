using Pipeline.Sinks.Postgres.AnnotationTasks.Times;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Sinks.Postgres.AnnotationTasks.Following;

/// <summary>
/// Extracts task steps (status changes) and marks (times of work) from the stored events of one partition, at the
/// offsets [from, to).
/// </summary>
sealed class EventRange(NpgsqlConnection session, int logId, long from, long to)
{
    const string InRange = """log_id = $1 AND "offset" >= $2 AND "offset" < $3 AND event_type <= 4""";

    /// <summary>Reads the marks of packed rows from their columns, grouped by person, task and day.</summary>
    const string PackedMarksSql = $"""
        SELECT tenant, project_id, task_id, user_id, min(occurred_at), max(occurred_at),
            array_agg(begun_at) FILTER (WHERE begun_at IS NOT NULL), array_agg(occurred_at) FILTER (WHERE is_change)
        FROM events WHERE {InRange}
        GROUP BY task_id, user_id, project_id, tenant, date_bin('24 hours', occurred_at, 'epoch')
        """;

    /// <summary>Selects task_status events, and unpacked rows that may have a task id.</summary>
    const string EventsToParseSql = $"""
        SELECT {StoredEvents.MetadataColumns}, value FROM unpacked_events e
        WHERE {InRange} AND CASE WHEN event_type = 2 THEN true WHEN is_packed THEN false
            ELSE position('task'::bytea IN value) > 0 OR position('\\u'::bytea IN value) > 0 END
        """;

    readonly List<FollowedEvent> _steps = [];
    readonly TaskMarkRows _marks = new();
    readonly ChangedTasks _tasks = new();
    readonly HashSet<PersonDay> _days = [];

    /// <summary>Stores the steps and marks, and queues their tasks and days, in the caller's transaction.</summary>
    public async Task ExtractAsync(Tombstones tombstones, CancellationToken cancellationToken)
    {
        await ReadPackedMarksAsync(cancellationToken);
        await ParseAsync(tombstones, cancellationToken);
        await TaskStepRows.AddAsync(session, _steps, cancellationToken);
        await _marks.WriteAsync(session, cancellationToken);
        await _tasks.EnqueueAsync(session, logId, from, cancellationToken);
        await ChangedTaskDays.AddAsync(session, _days, cancellationToken);
    }

    async Task ReadPackedMarksAsync(CancellationToken cancellationToken)
    {
        await using var command = session.Command(PackedMarksSql, logId, from, to);
        await using var row = await command.ExecuteReaderAsync(cancellationToken);
        while (await row.ReadAsync(cancellationToken))
        {
            // An event without a task id still adds time to the person's current task, so queue its days too.
            var person = new PersonKey(row.GetString(0), row.GetString(3), row.GetString(1));
            foreach (var day in ChangedTaskDays.GetAffectedDays(row.GetDateTime(4), row.GetDateTime(5)))
                _days.Add(new PersonDay(person, day));
            if (row.IsDBNull(2))
                continue;
            var task = new AnnotationTaskKey(person.Tenant, person.ProjectId, row.GetString(2));
            var (startUs, changedUs) = (ReadTimes(6), ReadTimes(7));
            _marks.Add(task, person.UserId, startUs, changedUs);
            if (changedUs.Length > 0)
                _tasks.Add(task, changedUs.Min());
        }

        long[] ReadTimes(int column) =>
            row.IsDBNull(column) ? [] : Array.ConvertAll(row.GetFieldValue<DateTime[]>(column), TaskStepRows.ToUnixUs);
    }

    /// <summary>Extracts steps and marks from the events' JSON. Skips events that it can't parse.</summary>
    async Task ParseAsync(Tombstones tombstones, CancellationToken cancellationToken)
    {
        var version = await session.Command(Tombstones.ReadVersion).SingleAsync<long>(cancellationToken);
        await tombstones.RefreshAsync(session, version, cancellationToken);
        var rules = await StoredCountingRules.ReadAsync(session, cancellationToken);
        await using var command = session.Command(EventsToParseSql, logId, from, to);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
        {
            if (
                StoredEvents.Read(reader, out _) is not { Row: var row } stored
                || FollowedEvent.FromStored(stored, rules.GetRules(stored)) is not { } followed
            )
                continue;
            // The event may assign the task to a user who was erased later.
            if (
                followed.Assignee is { } assignee
                && tombstones.Covers(row.Tenant, assignee, row.ReceivedAtUs, row.OccurredAtUs)
            )
                followed = followed with { Assignee = null };
            _marks.Add(followed);
            if (followed.Action != TaskAction.None)
                _steps.Add(followed);
            if (followed.Action != TaskAction.None || followed.ChangesObject)
                _tasks.Add(followed.Task, followed.CanAffectReview ? followed.OccurredAtUs : null);
        }
    }
}
