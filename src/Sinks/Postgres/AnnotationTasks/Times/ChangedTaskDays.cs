using NpgsqlTypes;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Queues;

namespace Pipeline.Sinks.Postgres.AnnotationTasks.Times;

/// <summary>
/// The queue of days whose task times must be recomputed. To avoid deadlocks, a transaction adds to it only once, unless
/// it has locked table <c>offsets</c> exclusively.
/// </summary>
static class ChangedTaskDays
{
    /// <summary>Queues the given days, except those with no work on tasks in <c>task_marks</c>.</summary>
    static readonly string AddDays = BuildInsertSql(
        """
        SELECT * FROM unnest($1::text[], $2::text[], $3::text[], $4::timestamptz[]) AS k (tenant, user_id, project_id, day)
        WHERE EXISTS (SELECT FROM task_marks m
            WHERE (m.tenant, m.user_id, m.project_id) = (k.tenant, k.user_id, k.project_id)
                AND m.bucket >= k.day - $5 AND m.bucket < k.day + interval '24 hours' OFFSET 0)
        """
    );

    static readonly string AddDaysOfTasks = BuildInsertSql(
        """
        SELECT DISTINCT k.tenant, m.user_id, k.project_id, date_bin('24 hours', m.bucket + reach, 'epoch') AS day
        FROM unnest($1::text[], $2::text[], $3::text[], $4::timestamptz[]) AS k (tenant, project_id, task_id, at)
            CROSS JOIN LATERAL (SELECT user_id, bucket FROM task_marks
                WHERE (task_id, project_id, tenant) = (k.task_id, k.project_id, k.tenant) AND begun <> '{}' OFFSET 0) AS m
            CROSS JOIN (VALUES (interval '0'), ($5)) AS r (reach)
        WHERE m.bucket >= k.at - $5
        """
    );

    /// <summary>
    /// Returns the queue. Sorting by day before user puts a task's annotator and reviewer on the same page, so the
    /// task's history is read only once.
    /// </summary>
    /// <param name="delay">How long a day waits, so that current work isn't recomputed after each event.</param>
    public static WorkQueue<PersonDay> Queue(TimeSpan delay, int daysPerPage) =>
        new(
            "changed_task_days",
            ["tenant", "project_id", "day", "user_id"],
            TaskStateRows.ClaimName,
            daysPerPage,
            row => new(new(row.GetString(0), row.GetString(3), row.GetString(1)), row.GetDateTime(2))
        )
        {
            Filter = $"noted_at <= clock_timestamp() - interval '{(long)delay.TotalMilliseconds} ms'",
        };

    /// <summary>
    /// Returns the days that can be affected by events from <paramref name="first"/> to <paramref name="last"/>, which
    /// must be on the same day. The work may have started the day before, and the task may continue the day after.
    /// </summary>
    public static DateTime[] GetAffectedDays(DateTime first, DateTime last) =>
        [first.AddMicroseconds(-CountingRules.MaxLookbackUs).Date, first.Date, (last + TaskTimeline.Lookback).Date];

    public static Task AddAsync(
        NpgsqlConnection session,
        HashSet<PersonDay> days,
        CancellationToken cancellationToken
    ) => session.Command(AddDays, [.. PersonDay.ToArrays(days), TaskTimeline.Lookback]).RunAsync(cancellationToken);

    /// <summary>Queues the days on which anyone worked on each task after the given time.</summary>
    public static Task AddTasksAsync(
        NpgsqlConnection session,
        Dictionary<AnnotationTaskKey, long> fromUs,
        CancellationToken cancellationToken
    ) =>
        session
            .Command(
                AddDaysOfTasks,
                [
                    .. TaskStepRows.KeyArrays(fromUs.Keys),
                    TaskStepRows.TimestampArray(fromUs.Values),
                    (TaskTimeline.Lookback, NpgsqlDbType.Interval),
                ]
            )
            .RunAsync(cancellationToken);

    /// <summary>
    /// The update changes nothing, but it locks a day that is already queued. Otherwise, another process could take the
    /// day from the queue before this transaction's changes are visible.
    /// </summary>
    static string BuildInsertSql(string days) =>
        $"""
            INSERT INTO changed_task_days (tenant, user_id, project_id, day) SELECT * FROM ({days}) AS days
            ORDER BY tenant COLLATE "C", user_id COLLATE "C", project_id COLLATE "C", day
            ON CONFLICT (tenant, user_id, project_id, day) DO UPDATE SET noted_at = excluded.noted_at WHERE false
            """;
}
