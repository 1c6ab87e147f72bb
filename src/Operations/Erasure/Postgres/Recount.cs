using Pipeline.Metrics;
using Pipeline.Sinks.Postgres.AnnotationTasks;
using Pipeline.Sinks.Postgres.AnnotationTasks.Times;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Aggregates;
using Pipeline.Sinks.Postgres.Events.Rows;
using Pipeline.Sinks.Postgres.Events.Subjects;
using Pipeline.Sinks.Postgres.Queues;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure.Postgres;

/// <summary>The events that an erasure or an undo removes, and the objects and tasks that they were about.</summary>
/// <param name="Related">All remaining events, of any user, about those objects and tasks.</param>
/// <param name="IsRemoved">Decides for an event whose row retention may have dropped.</param>
sealed record Removal(
    IReadOnlyCollection<StoredEvent> Events,
    IReadOnlyCollection<(bool IsTask, SubjectKey Key)> Subjects,
    IReadOnlyCollection<StoredEvent> Related,
    Func<FirstEvent, bool> IsRemoved
);

/// <summary>
/// The steps that erasures and undos share. They work on the revision in the session's search path, in a transaction
/// that has run <see cref="LockOffsets"/>.
/// </summary>
sealed class Recount(NpgsqlConnection session)
{
    /// <summary>
    /// Writers wait for this lock, so the queries that run under it must use indexes. It also tells the trigger on table
    /// <c>events</c> that rows aren't being deleted by hand.
    /// </summary>
    public const string LockOffsets = $"{BackgroundTransaction.UseIndexes}; LOCK TABLE offsets IN EXCLUSIVE MODE";

    const int TasksPerStatement = 2000;

    /// <summary>The sums that come from the states of objects and tasks, not from single events.</summary>
    static readonly SumColumn<ActivitySums>[] CreditSums =
    [
        .. SumColumn.Activity.Where(c => c.Stored!.Source == SumSource.ObjectOrTask),
    ];

    readonly RowBuffer _buffer = new();

    /// <returns>How many of the events still had a row.</returns>
    public Task<int> DeleteRowsAsync(IReadOnlyCollection<StoredEvent> events, CancellationToken cancellationToken) =>
        session
            .Command(
                """
                DELETE FROM events e USING unnest($1::int[], $2::bigint[], $3::timestamptz[]) AS k (log_id, "offset", logged_at)
                WHERE e.log_id = k.log_id AND e."offset" = k."offset" AND e.logged_at = k.logged_at
                """,
                events.Select(e => e.LogId).ToArray(),
                events.Select(e => e.Row.Offset).ToArray(),
                events.Select(e => UnixTime.FromUs(e.Row.LoggedAtUs)).ToArray()
            )
            .RunAsync(cancellationToken);

    /// <summary>Rebuilds the states of objects and tasks as if the removed events had never existed.</summary>
    /// <param name="buckets">Receives the resulting changes to every user's counts.</param>
    /// <returns>How many states were deleted entirely.</returns>
    public async Task<(long Objects, long Tasks)> RebuildSubjectsAsync(
        Removal removal,
        ActivityBuckets buckets,
        CancellationToken cancellationToken
    ) =>
        (
            await RebuildAsync(ObjectTable.Instance, isTask: false, removal, buckets, cancellationToken),
            await RebuildAsync(TaskTable.Instance, isTask: true, removal, buckets, cancellationToken)
        );

    async Task<long> RebuildAsync<TState>(
        SubjectTable<TState> table,
        bool isTask,
        Removal removal,
        ActivityBuckets buckets,
        CancellationToken cancellationToken
    )
        where TState : class
    {
        var keys = removal.Subjects.Where(s => s.IsTask == isTask).Select(s => s.Key).ToList();
        if (keys.Count == 0)
            return 0;
        Dictionary<SubjectKey, TState> StatesOf(IEnumerable<StoredEvent> events)
        {
            var built = keys.ToDictionary(k => k, _ => table.CreateState());
            foreach (var stored in events)
                if (stored.Subject is { } subject && subject.IsTask == isTask)
                    table.Add(built[subject.Key], stored.Row);
            return built;
        }
        var known = await SubjectStatements.ReadForUpdateAsync(table, session, keys, cancellationToken);
        var (states, present) = (StatesOf(removal.Related), StatesOf(removal.Related.Concat(removal.Events)));
        foreach (var (key, state) in known)
        {
            DroppedRows.Keep(states[key], state, present[key], removal.IsRemoved);
            table.AddCounts(state, key, buckets, -1);
        }
        foreach (var (key, state) in states)
            table.AddCounts(state, key, buckets, 1);
        await session.Command(table.Delete, SubjectStatements.GetHashes(keys)).RunAsync(cancellationToken);
        var remaining = states
            .Where(s => !table.IsEmpty(s.Value))
            .OrderBy(s => s.Key)
            .Select(s => (s.Key, s.Value))
            .ToList();
        await _buffer.CopyAsync(session, table.Layout, [.. remaining], table.WriteRow, cancellationToken);
        return keys.Count - remaining.Count;
    }

    /// <summary>Deletes rows of table <c>activity</c>, so that they can be rebuilt from the remaining events.</summary>
    /// <param name="rows">Follows <c>DELETE FROM activity a</c>.</param>
    /// <param name="buckets">Receives the sums that objects and tasks contributed, which events can't restore.</param>
    /// <returns>The number of rows, and of the events that they counted.</returns>
    public async Task<(long Rows, long Events)> DeleteActivityAsync(
        string rows,
        object[] values,
        ActivityBuckets buckets,
        CancellationToken cancellationToken
    )
    {
        var delete = $"""
            DELETE FROM activity a {rows}
            RETURNING a.tenant, a.user_id, a.project_id, a.bucket, a.event_type, a.tool, a.annotation_type, a.events,
                ARRAY[{string.Join(", ", CreditSums.Select(c => $"coalesce(a.{c.Name}, 0)::bigint"))}] AS credits
            """;
        var deleted = (Rows: 0L, Events: 0L);
        await foreach (var row in session.Command(delete, values).StreamAsync<ActivityRow>(cancellationToken))
        {
            var sums = buckets.GetOrAdd(row.Key);
            // Remaining events set the bucket's times. This keeps a bucket without events valid.
            sums.EnsureTimeRange(row.Key.BucketUs);
            foreach (var (column, value) in CreditSums.Zip(row.Credits))
                column.Add(sums, value);
            deleted = (deleted.Rows + 1, deleted.Events + row.Events);
        }
        return deleted;
    }

    /// <param name="logId">Any partition's, because readers sum over log ids.</param>
    public Task AppendActivityAsync(int logId, ActivityBuckets buckets, CancellationToken cancellationToken) =>
        ActivityStatement.AppendAsync(session, _buffer, logId, buckets, cancellationToken);

    /// <summary>Derives the states of annotation tasks again from their steps and marks.</summary>
    public static async Task RebuildTasksAsync(
        NpgsqlConnection session,
        IEnumerable<AnnotationTaskKey> tasks,
        CancellationToken cancellationToken
    )
    {
        foreach (var chunk in tasks.Chunk(TasksPerStatement))
        {
            await TaskStateRows.ReplaceAsync(session, chunk, cancellationToken);
            // Whether time counts as reviewing depends on who submitted the task.
            await ChangedTaskDays.AddTasksAsync(session, chunk.ToDictionary(task => task, _ => 0L), cancellationToken);
        }
    }

    sealed record ActivityRow(
        string Tenant,
        string UserId,
        string ProjectId,
        DateTime Bucket,
        EventType EventType,
        string Tool,
        string AnnotationType,
        long Events,
        long[] Credits
    )
    {
        public ActivityBuckets.Key Key =>
            new(Tenant, UserId, ProjectId, Bucket.ToUnixUs(), EventType, Tool, AnnotationType);
    }
}
