using NpgsqlTypes;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Sinks.Postgres.AnnotationTasks;
using Pipeline.Sinks.Postgres.Events.Aggregates;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Imports.Undo.Postgres;

/// <summary>Removes events from the tables of annotation tasks. Unlike an erasure, it keeps nothing of them.</summary>
sealed class AnnotationTaskUndo(NpgsqlConnection session, StoredCountingRules rules)
{
    const string DeleteSteps = """
        DELETE FROM task_steps WHERE (tenant, project_id, task_id, occurred_at, event_id)
            IN (SELECT * FROM unnest($1::text[], $2::text[], $3::text[], $4::timestamptz[], $5::uuid[]))
        """;

    const string DeleteMarks = """
        DELETE FROM task_marks WHERE (tenant, project_id, task_id, user_id, bucket)
            IN (SELECT * FROM unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::timestamptz[]))
        """;

    /// <summary>
    /// Marks the affected days so that their task times are recomputed. Events without a task also contribute to those
    /// times.
    /// </summary>
    const string MarkDays = """
        INSERT INTO changed_task_days (tenant, user_id, project_id, day)
        SELECT DISTINCT tenant, user_id, project_id, day FROM unnest($2::text[], $3::text[], $4::timestamptz[])
            AS k (user_id, project_id, day) JOIN task_times USING (user_id, project_id, day)
        WHERE tenant = $1 ON CONFLICT DO NOTHING
        """;

    readonly HashSet<(AnnotationTaskKey Task, string UserId, long BucketUs)> _marks = [];

    /// <summary>
    /// Schedules the rows of <c>task_marks</c> for these events to be rebuilt. They can't be edited, because a mark
    /// doesn't record which event set it.
    /// </summary>
    public void Touch(IEnumerable<StoredEvent> events) => _marks.UnionWith(Followed(events).SelectMany(MarksOf));

    public async Task RunAsync(string tenant, UndoScan scan, CancellationToken cancellationToken)
    {
        var steps = Followed(scan.Removed).Where(e => e.Action != TaskAction.None).ToList();
        await session
            .Command(
                DeleteSteps,
                [
                    .. TaskStepRows.KeyArrays(steps.Select(e => e.Task)),
                    TaskStepRows.TimestampArray(steps.Select(e => e.OccurredAtUs)),
                    (steps.Select(e => e.EventId).ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Uuid),
                ]
            )
            .RunAsync(cancellationToken);
        await session
            .Command(
                DeleteMarks,
                [
                    .. TaskStepRows.KeyArrays(_marks.Select(m => m.Task)),
                    TaskStepRows.TextArray(_marks.Select(m => m.UserId)),
                    TaskStepRows.TimestampArray(_marks.Select(m => m.BucketUs)),
                ]
            )
            .RunAsync(cancellationToken);
        var kept = Followed(scan.Kept).Where(e => MarksOf(e).Any(_marks.Contains));
        await TaskMarkRows.AddAsync(session, kept, cancellationToken);
        var tasks = steps.Select(e => e.Task).Union(_marks.Select(m => m.Task));
        await Recount.RebuildTasksAsync(session, tasks, cancellationToken);
        await session
            .Command(
                MarkDays,
                tenant,
                scan.Days.Select(d => d.UserId).ToArray(),
                scan.Days.Select(d => d.ProjectId).ToArray(),
                scan.Days.Select(d => d.Day).ToArray()
            )
            .RunAsync(cancellationToken);
    }

    IEnumerable<FollowedEvent> Followed(IEnumerable<StoredEvent> events) =>
        events.Select(e => FollowedEvent.FromStored(e, rules.GetRules(e))).OfType<FollowedEvent>();

    static (AnnotationTaskKey, string, long)[] MarksOf(FollowedEvent e) =>
        [
            (e.Task, e.UserId, ActivityBuckets.GetBucketStart(e.StartUs ?? e.OccurredAtUs)),
            (e.Task, e.UserId, ActivityBuckets.GetBucketStart(e.OccurredAtUs)),
        ];
}
