using Pipeline.Metrics;
using Pipeline.Operations.Replays;
using Pipeline.Sinks;
using Pipeline.Sinks.Postgres.AnnotationTasks;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure.Postgres;

/// <summary>
/// Erases from the tables of annotation tasks. State changes and the fact that objects were changed are kept
/// anonymously, because other people's metrics depend on them. Everything else about the user is deleted. The caller
/// has locked every partition's offset, which also blocks the task follower.
/// </summary>
/// <param name="salt">
/// Generated for this erasure and then forgotten, so the person can be distinguished from others within a task, but not
/// across tasks.
/// </param>
sealed class AnnotationTaskErasure(NpgsqlConnection session, Guid salt)
{
    static readonly short[] KeptActions =
    [
        (short)TaskAction.Create,
        (short)TaskAction.Assign,
        (short)TaskAction.Complete,
        (short)TaskAction.Submit,
        (short)TaskAction.Skip,
        (short)TaskAction.MarkValid,
        (short)TaskAction.MarkInvalid,
        (short)TaskAction.Resubmit,
        (short)TaskAction.Prefill,
        (short)TaskAction.Reopen,
        (short)TaskAction.Delete,
        (short)TaskAction.ReviewFix,
    ];

    /// <summary>The user's steps in the range, except those received after the tombstone.</summary>
    const string Erased =
        "tenant = $1 AND user_id = $2 AND occurred_at >= $3 AND occurred_at < $4 AND event_id <> ALL ($5)";

    const string Who = $"{TaskStepRows.PseudonymSql}::uuid";

    /// <param name="begin">The bucket of the earliest slot of any erased event.</param>
    public async Task EraseAsync(
        ErasureRequest request,
        DateTime begin,
        UserScan scan,
        StoredCountingRules rules,
        CancellationToken cancellationToken
    )
    {
        // Add the steps that the follower hasn't read yet, because their events are gone.
        var erased = Followed(scan.Erased, rules);
        await TaskStepRows.AddAsync(
            session,
            erased.Where(e => KeptActions.Contains((short)e.Action)),
            cancellationToken
        );
        var tasks = await EraseStepsAsync(request, scan, cancellationToken);
        await EraseMarksAsync(
            request,
            begin,
            erased,
            Followed(scan.Kept.Concat(scan.Adjacent), rules),
            tasks,
            cancellationToken
        );
        await Recount.RebuildTasksAsync(session, tasks, cancellationToken);
    }

    static List<FollowedEvent> Followed(IEnumerable<StoredEvent> events, StoredCountingRules rules) =>
        [.. events.Select(e => FollowedEvent.FromStored(e, rules.GetRules(e))).OfType<FollowedEvent>()];

    async Task<HashSet<AnnotationTaskKey>> EraseStepsAsync(
        ErasureRequest request,
        UserScan scan,
        CancellationToken cancellationToken
    )
    {
        object[] values =
        [
            request.Tenant,
            request.UserId,
            request.OccurredFrom,
            request.OccurredTo,
            scan.Kept.Select(e => e.Row.EventId).ToArray(),
            KeptActions,
        ];
        var tasks = new HashSet<AnnotationTaskKey>();
        await CollectAsync(
            $"DELETE FROM task_steps WHERE {Erased} AND action <> ALL ($6)",
            values,
            tasks,
            cancellationToken
        );
        await CollectAsync(
            $"UPDATE task_steps SET user_id = NULL, who = {string.Format(CultureInfo.InvariantCulture, Who, "$7")} WHERE {Erased} AND action = ANY ($6)",
            [.. values, salt.ToString()],
            tasks,
            cancellationToken
        );
        await CollectAsync(
            "UPDATE task_steps SET assignee = NULL WHERE tenant = $1 AND " + SinkTables.StepAssignsErasedUser.In(""),
            request.Parameters,
            tasks,
            cancellationToken
        );
        return tasks;
    }

    /// <summary>
    /// Marks are stored at an event's start, but a range selects events by their end. So all affected marks are
    /// deleted, and the remaining events are marked again. Object changes are kept anonymously.
    /// </summary>
    async Task EraseMarksAsync(
        ErasureRequest request,
        DateTime begin,
        List<FollowedEvent> erased,
        List<FollowedEvent> kept,
        HashSet<AnnotationTaskKey> tasks,
        CancellationToken cancellationToken
    )
    {
        // The changes of events that the follower hasn't read yet, and then those of events whose rows were dropped.
        var changes = erased.Where(e => e.ChangesObject).Select(e => (e.Task, Us: e.OccurredAtUs)).ToHashSet();
        const string Delete = """
            DELETE FROM task_marks WHERE tenant = $1 AND user_id = $2 AND bucket >= $3 AND bucket < $4
            RETURNING tenant, project_id, task_id, bucket, changed
            """;
        await foreach (
            var mark in session
                .Command(Delete, request.Tenant, request.UserId, begin, request.OccurredTo)
                .StreamAsync<MarkRow>(cancellationToken)
        )
        {
            var task = new AnnotationTaskKey(mark.Tenant, mark.ProjectId, mark.TaskId);
            tasks.Add(task);
            changes.UnionWith(mark.Changed.Select(us => (task, mark.Bucket.ToUnixUs() + us)));
        }
        await TaskMarkRows.AddAsync(session, kept, cancellationToken);
        changes.ExceptWith(kept.Where(e => e.ChangesObject).Select(e => (e.Task, e.OccurredAtUs)));
        await TaskStepRows.AddErasedChangesAsync(session, changes, salt, cancellationToken);
        await ResetTimesAsync(request, begin, cancellationToken);
    }

    /// <summary>
    /// Marks days for recomputation, from the first one that changed to the last one that its work can carry over into.
    /// </summary>
    async Task ResetTimesAsync(ErasureRequest request, DateTime begin, CancellationToken cancellationToken)
    {
        if (request is { From: null, To: null })
            // No marker may name a user who is erased entirely.
            await session
                .Command(
                    "DELETE FROM changed_task_days WHERE tenant = $1 AND user_id = $2",
                    request.Tenant,
                    request.UserId
                )
                .RunAsync(cancellationToken);
        // Times are stored by whole days, so this reads task_marks from the lookback before the first day to the end of
        // the last one. The pause before an erased event can start in the previous bucket, and so on the day before.
        const string Mark = """
            WITH gone AS (DELETE FROM task_times WHERE tenant = $1 AND user_id = $2
                AND day >= date_trunc('day', $3, 'UTC') AND day <= $4 RETURNING project_id, day),
                left_there AS (SELECT DISTINCT project_id, date_trunc('day', bucket + reach, 'UTC') AS day
                    FROM task_marks CROSS JOIN (VALUES (interval '0'), (interval '8 hours')) AS r (reach)
                    WHERE tenant = $1 AND user_id = $2
                        AND bucket >= date_trunc('day', $3 - interval '15 minutes', 'UTC') - interval '8 hours'
                        AND bucket < date_trunc('day', $4, 'UTC') + interval '24 hours')
            INSERT INTO changed_task_days (tenant, user_id, project_id, day)
            SELECT $1, $2, project_id, day FROM left_there UNION SELECT $1, $2, project_id, day FROM gone
            WHERE EXISTS (SELECT FROM left_there)
            ON CONFLICT DO NOTHING
            """;
        var end = request.To is null ? request.OccurredTo : request.OccurredTo + TaskTimeline.Lookback;
        await session.Command(Mark, request.Tenant, request.UserId, begin, end).RunAsync(cancellationToken);
    }

    /// <summary>Runs the statement and collects the tasks whose rows it changed.</summary>
    async Task CollectAsync(
        string sql,
        object[] values,
        HashSet<AnnotationTaskKey> tasks,
        CancellationToken cancellationToken
    ) =>
        tasks.UnionWith(
            await session
                .Command($"{sql} RETURNING tenant, project_id, task_id", values)
                .ToListAsync<AnnotationTaskKey>(cancellationToken)
        );

    sealed record MarkRow(string Tenant, string ProjectId, string TaskId, DateTime Bucket, int[] Changed);
}
