using Pipeline.Sinks.Postgres.AnnotationTasks.Times;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Sinks.Postgres.AnnotationTasks.Following;

/// <summary>The offsets [From, To) of one partition.</summary>
readonly record struct OffsetRange(int LogId, long From, long To)
{
    public const string UnnestSql = "unnest($1::int[], $2::bigint[], $3::bigint[]) AS r (id, from_offset, to_offset)";

    /// <summary>Returns the parameters of <see cref="UnnestSql"/>.</summary>
    public static object[] ToArrays(List<OffsetRange> ranges) =>
        [
            ranges.Select(r => r.LogId).ToArray(),
            ranges.Select(r => r.From).ToArray(),
            ranges.Select(r => r.To).ToArray(),
        ];
}

/// <summary>
/// Extracts task steps (status changes) and marks (times of work) from stored events, in one range per partition.
/// </summary>
sealed class EventRanges(NpgsqlConnection session, List<OffsetRange> ranges)
{
    const string InRange = """log_id = r.id AND "offset" >= from_offset AND "offset" < to_offset AND event_type <= 4""";

    /// <summary>Reads the marks of packed rows from their columns, grouped by person, task and day.</summary>
    const string PackedMarksSql = $"""
        SELECT marks.*, r.id FROM {OffsetRange.UnnestSql}, LATERAL (
            SELECT tenant, project_id, task_id, user_id, min(occurred_at), max(occurred_at),
                array_agg(begun_at) FILTER (WHERE begun_at IS NOT NULL), array_agg(occurred_at) FILTER (WHERE is_change)
            FROM events WHERE {InRange}
            GROUP BY task_id, user_id, project_id, tenant, date_bin('24 hours', occurred_at, 'epoch')) AS marks
        """;

    /// <summary>Selects task_status events, and unpacked rows that may have a task id.</summary>
    const string EventsToParseSql = $"""
        SELECT unparsed.*, r.id FROM {OffsetRange.UnnestSql}, LATERAL (
            SELECT {StoredEvents.MetadataColumns}, value FROM unpacked_events e
            WHERE {InRange} AND CASE WHEN event_type = 2 THEN true WHEN is_packed THEN false
                ELSE position('task'::bytea IN value) > 0 OR position('\\u'::bytea IN value) > 0 END
            OFFSET 0) AS unparsed
        """;

    readonly List<FollowedEvent> _steps = [];
    readonly TaskMarkRows _marks = new();
    readonly Dictionary<int, ChangedTasks> _tasks = ranges.ToDictionary(r => r.LogId, _ => new ChangedTasks());
    readonly HashSet<PersonDay> _days = [];

    /// <summary>Stores the steps and marks, and queues their tasks and days, in the caller's transaction.</summary>
    public async Task ExtractAsync(Tombstones tombstones, CancellationToken cancellationToken)
    {
        await ReadPackedMarksAsync(cancellationToken);
        await ParseAsync(tombstones, cancellationToken);
        await TaskStepRows.AddAsync(session, _steps, cancellationToken);
        await _marks.WriteAsync(session, cancellationToken);
        await ChangedTasks.EnqueueAsync(session, ranges.Select(r => (r, _tasks[r.LogId])), cancellationToken);
        await ChangedTaskDays.AddAsync(session, _days, cancellationToken);
    }

    async Task ReadPackedMarksAsync(CancellationToken cancellationToken)
    {
        await using var command = session.Command(PackedMarksSql, OffsetRange.ToArrays(ranges));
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
                _tasks[row.GetInt32(8)].Add(task, changedUs.Min());
        }

        long[] ReadTimes(int column) =>
            row.IsDBNull(column) ? [] : Array.ConvertAll(row.GetFieldValue<DateTime[]>(column), UnixTime.ToUnixUs);
    }

    /// <summary>Extracts steps and marks from the events' JSON. Skips events that it can't parse.</summary>
    async Task ParseAsync(Tombstones tombstones, CancellationToken cancellationToken)
    {
        await tombstones.RefreshAsync(session, cancellationToken);
        var rules = await StoredCountingRules.ReadAsync(session, cancellationToken);
        await using var command = session.Command(EventsToParseSql, OffsetRange.ToArrays(ranges));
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
                _tasks[reader.GetInt32(reader.FieldCount - 1)]
                    .Add(followed.Task, followed.CanAffectReview ? followed.OccurredAtUs : null);
        }
    }
}
