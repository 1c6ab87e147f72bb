using System.Data;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Aggregates;
using Pipeline.Sinks.Postgres.Events.Packing;
using Pipeline.Sinks.Postgres.Events.Subjects;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Imports.Undo.Postgres;

/// <summary>
/// The events of one revision that a slice removes, and the remaining ones that the recount needs. Finding those takes
/// table scans, so they are read in one snapshot before anything is locked. <see cref="TryAddSinceAsync"/> then reads,
/// under the lock, what was stored after the snapshot.
/// </summary>
sealed class UndoScan(NpgsqlConnection session, UndoSlice slice)
{
    const string Select = $"SELECT {StoredEvents.MetadataColumns}, e.value FROM";

    const string SelectRemoved = $"""
        {Select} unnest($2::uuid[], $3::timestamptz[]) AS s (event_id, received_from)
            CROSS JOIN LATERAL (SELECT * FROM event_ledger WHERE event_id = s.event_id AND tenant = $1 OFFSET 0) l
            CROSS JOIN LATERAL (SELECT * FROM unpacked_events
                WHERE (log_id, "offset", logged_at) = (l.log_id, l."offset", l.logged_at) OFFSET 0) e
        WHERE e.received_at BETWEEN s.received_from AND $4
        """;

    /// <summary>
    /// Selects the events that may have the same object or task as a removed event. The caller must filter them,
    /// because only a packed row has its task as a column, and no row has its object as one.
    /// </summary>
    static readonly string SelectRelated = $"""
        {Select} (SELECT log_id, "offset", logged_at FROM events WHERE tenant = $1 AND event_id <> ALL ($2)
            AND (event_type = 1 AND project_id = ANY ($3) AND {EventPacker.MayContainObjectSql("$6")}
                OR event_type = 2 AND project_id = ANY ($4) AND (task_id IS NULL OR task_id = ANY ($5)))) k
        CROSS JOIN LATERAL (SELECT * FROM unpacked_events
            WHERE (log_id, "offset", logged_at) = (k.log_id, k."offset", k.logged_at) OFFSET 0) e
        """;

    /// <summary>
    /// Selects the events of the same people, projects and days that have the same tool or task. Rows of
    /// <c>activity</c> are per tool, and rows of <c>task_marks</c> are per task.
    /// </summary>
    const string SelectNearby = $"""
        {Select} unpacked_events e WHERE e.logged_at >= @firstDay - {EventSql.MaxSkew}
            AND (coalesce(e.tool, '') = ANY (@tools) OR e.task_id = ANY (@taskIds)
                OR NOT e.is_packed AND cardinality(@taskIds) > 0)
            AND e.tenant = @tenant AND e.event_id <> ALL (@ids) AND {EventSql.IsAggregated}
            AND ((e.user_id, e.project_id, date_bin('1 day', e.occurred_at, 'epoch'))
                IN (SELECT * FROM unnest(@userIds::text[], @projectIds::text[], @days::timestamptz[]))) IS TRUE
        """;

    const string SelectSince = $"""
        {Select} offsets o LEFT JOIN unnest($2::int[], $3::bigint[]) AS h (log_id, head) USING (log_id)
            CROSS JOIN LATERAL (SELECT * FROM unpacked_events
                WHERE log_id = o.log_id AND "offset" >= coalesce(h.head, 0) OFFSET 0) e
        WHERE e.tenant = $1 AND (e.project_id = ANY ($4) OR e.event_id = ANY ($5))
        """;

    /// <summary>
    /// How far from its time an event can affect <c>activity</c>. Its slots can be in a row up to two buckets before
    /// its start.
    /// </summary>
    const long ReachUs = CountingRules.MaxLookbackUs + (2 * ActivityBuckets.BucketUs);

    readonly HashSet<(bool IsTask, SubjectKey Key)> _subjects = [];
    readonly Dictionary<(int LogId, long Offset), StoredEvent> _kept = [];
    List<(int LogId, long Next)> _offsets = [];

    public List<StoredEvent> Removed { get; private set; } = [];

    /// <summary>
    /// The remaining events that share an object, task or aggregate with a changed one. It may include others too.
    /// </summary>
    public IEnumerable<StoredEvent> Kept => _kept.Values;

    /// <summary>The UTC days on which the changed events may count.</summary>
    public List<(string UserId, string ProjectId, DateTime Day)> Days { get; private set; } = [];

    public Removal Removal()
    {
        var ids = Removed.Select(e => e.Row.EventId).ToHashSet();
        return new(Removed, _subjects, [.. Kept.Where(IsRelated)], first => ids.Contains(first.EventId));
    }

    /// <summary>The session's search path must be the revision.</summary>
    public async Task ReadAsync(CancellationToken cancellationToken)
    {
        await using var snapshot = await session.BeginTransactionAsync(
            IsolationLevel.RepeatableRead,
            cancellationToken
        );
        await ReadOffsetsAsync(cancellationToken);
        Removed = await Query(SelectRemoved, [slice.Ids, slice.ReceivedFrom, slice.ReceivedUntil], cancellationToken)
            .ToListAsync(cancellationToken);
        if (Removed.TrueForAll(e => !e.Row.Type.IsAggregated()))
            return;
        foreach (var stored in Removed)
            if (SubjectOf(stored) is { } subject)
                _subjects.Add(subject);
        Guid[] ids = [.. Removed.Select(e => e.Row.EventId)];
        string[] Projects(bool isTask) =>
            [.. _subjects.Where(s => s.IsTask == isTask).Select(s => s.Key.ProjectId).Distinct()];
        string[] objects = [.. Removed.Select(e => e.Row.ObjectId).OfType<string>().Distinct()];
        if (_subjects.Count > 0)
            await KeepAsync(
                Query(
                        SelectRelated,
                        [ids, Projects(false), Projects(true), TasksOf(Removed), objects],
                        cancellationToken
                    )
                    .Where(IsRelated)
            );

        // Remaining events with a running total may change too, because their duration is the increase over the
        // previous total.
        List<StoredEvent> changed = [.. Removed, .. Kept.Where(e => e.Row.TotalUs is not null)];
        Days = [.. changed.SelectMany(e => DaysAround(e.Row)).Distinct()];
        var nearby = new
        {
            slice.Tenant,
            ids,
            tools = changed.Select(e => e.Row.Tool ?? "").Distinct().ToArray(),
            taskIds = TasksOf(changed),
            userIds = Days.Select(d => d.UserId).ToArray(),
            projectIds = Days.Select(d => d.ProjectId).ToArray(),
            days = Days.Select(d => d.Day).ToArray(),
            firstDay = Days.Min(d => d.Day),
        };
        await KeepAsync(StoredEvents.ReadAsync(session.NamedCommand(SelectNearby, nearby), cancellationToken));
    }

    /// <summary>Reads what the partitions stored since the snapshot or the previous call.</summary>
    /// <returns>False if the scan must be repeated, because the slice would change one of the new events.</returns>
    public async Task<bool> TryAddSinceAsync(CancellationToken cancellationToken)
    {
        object[] values =
        [
            _offsets.Select(o => o.LogId).ToArray(),
            _offsets.Select(o => o.Next).ToArray(),
            Days.Select(d => d.ProjectId).Distinct().ToArray(),
            slice.Ids,
        ];
        await ReadOffsetsAsync(cancellationToken);
        var (ids, days) = (slice.Ids.ToHashSet(), Days.ToHashSet());
        await foreach (var stored in Query(SelectSince, values, cancellationToken))
        {
            var row = stored.Row;
            if (ids.Contains(row.EventId) || (row.TotalUs is not null && IsRelated(stored)))
                return false;
            if (IsRelated(stored) || days.Contains(DayOf(row, 0)))
                _kept.TryAdd((stored.LogId, row.Offset), stored);
        }
        return true;
    }

    async Task ReadOffsetsAsync(CancellationToken cancellationToken) =>
        _offsets = await session
            .Command("SELECT log_id, next_offset FROM offsets")
            .ToListAsync<(int, long)>(cancellationToken);

    IAsyncEnumerable<StoredEvent> Query(string sql, object[] values, CancellationToken cancellationToken) =>
        StoredEvents.ReadAsync(session.Command(sql, [slice.Tenant, .. values]), cancellationToken);

    async Task KeepAsync(IAsyncEnumerable<StoredEvent> events)
    {
        await foreach (var stored in events)
            _kept.TryAdd((stored.LogId, stored.Row.Offset), stored);
    }

    bool IsRelated(StoredEvent stored) => SubjectOf(stored) is { } subject && _subjects.Contains(subject);

    /// <summary>
    /// The object or task that the event affects. An event with a running total always affects its object's total, even
    /// if it comes from the system user and doesn't change the object.
    /// </summary>
    static (bool IsTask, SubjectKey Key)? SubjectOf(StoredEvent stored) =>
        stored.Row.TotalUs is null ? stored.Subject : (false, RunningTotals.GetKey(stored.Row));

    static string[] TasksOf(List<StoredEvent> events) =>
        [.. events.Select(e => e.Task?.TaskId).OfType<string>().Distinct()];

    static (string, string, DateTime)[] DaysAround(EventRow row) => [DayOf(row, -ReachUs), DayOf(row, ReachUs)];

    static (string, string, DateTime) DayOf(EventRow row, long shiftUs) =>
        (row.UserId, row.ProjectId, UnixTime.FromUs(row.OccurredAtUs + shiftUs).Date);
}
