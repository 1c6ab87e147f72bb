using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Operations.Replays.Diff;

/// <summary>
/// Compares the states, verdicts and times of annotation tasks in two revisions. The follower computes them after the
/// events are stored, so tasks that it hasn't finished in either revision are left out and counted.
/// </summary>
static class ComparedTasks
{
    const string Unfollowed = """
        SELECT e.event_id, e.tenant, e.user_id, e.project_id, e.occurred_at
        FROM {0}.offsets o LEFT JOIN {0}.followed_logs f USING (log_id)
        JOIN {0}.events e ON e.log_id = o.log_id AND e."offset" >= coalesce(f.next_offset, o.first_offset)
        WHERE e.event_type <= 4
        """;

    /// <summary>An event can change the times of the days before and after its own.</summary>
    const string UntimedDays = """
        SELECT tenant, user_id, project_id, day FROM {0}.changed_task_days
        UNION SELECT tenant, user_id, project_id, date_trunc('day', occurred_at, 'UTC') + n * interval '24 hours'
            FROM unfollowed, generate_series(-1, 1) AS n
        """;

    const string Pending = """
        SELECT s.tenant, s.project_id, s.task_id, false AS only_times FROM {0}.task_steps s
            JOIN unfollowed USING (event_id, tenant)
        UNION SELECT tenant, project_id, m.task_id, false FROM {0}.task_marks m
            JOIN unfollowed u USING (tenant, user_id, project_id)
            WHERE m.bucket = date_bin('15 min', u.occurred_at, timestamptz '2000-01-01 00:00Z') AND m.changed <> '{}'
        UNION SELECT tenant, project_id, m.task_id, true FROM {0}.task_marks m
            JOIN untimed_days d USING (tenant, user_id, project_id)
            WHERE m.bucket >= d.day - interval '8 hours' AND m.bucket < d.day + interval '24 hours'
        """;

    const string Task = "tenant, project_id, task_id";

    const string Settled = $"({Task}) NOT IN (SELECT {Task} FROM pending_tasks WHERE NOT only_times)",
        Timed = $"({Task}) NOT IN (SELECT {Task} FROM pending_tasks)";

    /// <summary>
    /// Everything that responses show about a task: its user and time, a hash of the fact, and an amount.
    /// </summary>
    const string Facts = $$"""
        SELECT {{Task}}, v.user_id, v.at,
                hash_record_extended(ROW (o.at, o.user_id, tool, outcome, judged_at, judged_by, judged_tool,
                    submission_id, generation), 0) AS fact, 1 AS amount
            FROM {0}.task_outcomes o, LATERAL (VALUES (o.user_id, o.at), (judged_by, judged_at)) AS v (user_id, at)
            WHERE v.at IS NOT NULL AND {{Settled}}
        UNION ALL SELECT {{Task}}, user_id, at, hash_record_extended(ROW (before, state, accepted_again), 0), 1
            FROM {0}.task_moves WHERE {{Settled}}
        UNION ALL SELECT {{Task}}, user_id, since, hashtext(assignee), 1
            FROM {0}.task_states WHERE assignee IS NOT NULL AND {{Settled}}
        UNION ALL SELECT {{Task}}, submitted_by, submitted_at, v.*
            FROM {0}.task_states, LATERAL (VALUES (1, annotated_s), (2, reviewed_s)) AS v
            WHERE submitted_at IS NOT NULL AND {{Timed}}
        UNION ALL SELECT {{Task}}, user_id, day, v.*
            FROM {0}.task_times, LATERAL (VALUES (3, annotated_s), (4, reviewed_s)) AS v WHERE {{Timed}}
        """;

    /// <summary>Adds the 15-minute buckets in which a task differs to temporary table <c>compared</c>.</summary>
    public static async Task<(long Differing, long Pending)> CompareAsync(
        NpgsqlConnection session,
        string replay,
        string live,
        double tolerance,
        CancellationToken cancellationToken
    )
    {
        string InBoth(string sql) => $"{sql.In(live)} UNION {sql.In(replay)}";
        var (liveFacts, replayFacts) = (Facts.In(live), Facts.In(replay));
        var allowed = tolerance.ToString("R", CultureInfo.InvariantCulture);
        await Migrations.RunAsync(
            session,
            $"""
            CREATE TEMPORARY TABLE unfollowed ON COMMIT DROP AS {InBoth(Unfollowed)}; ANALYZE unfollowed;
            CREATE TEMPORARY TABLE untimed_days ON COMMIT DROP AS {InBoth(UntimedDays)}; ANALYZE untimed_days;
            CREATE TEMPORARY TABLE pending_tasks ON COMMIT DROP AS {InBoth(Pending)}; ANALYZE pending_tasks;
            CREATE TEMPORARY TABLE differing_tasks ON COMMIT DROP AS
            SELECT {Task}, user_id, at
            FROM (SELECT *, 1 AS side FROM ({liveFacts}) AS l UNION ALL SELECT *, -1 FROM ({replayFacts}) AS r) AS facts
            GROUP BY {Task}, user_id, at, fact
            HAVING abs(sum(side * amount)) > {allowed} * (sum(amount) + abs(sum(side * amount))) / 2;
            INSERT INTO compared (tenant, user_id, project_id, bucket, differs)
            SELECT DISTINCT tenant, user_id, project_id, date_bin('15 min', at, timestamptz '2000-01-01 00:00Z'), true
            FROM differing_tasks
            """,
            cancellationToken
        );
        return await session
            .Command(
                $"""
                SELECT (SELECT count(DISTINCT ({Task})) FROM differing_tasks),
                    (SELECT count(DISTINCT ({Task})) FROM pending_tasks)
                """
            )
            .SingleAsync<(long, long)>(cancellationToken);
    }

    /// <summary>
    /// Makes a statement of the statistics API read a revision, without the tasks that were left out.
    /// </summary>
    public static string ReadFrom(string revision, string sql) =>
        sql.Replace(
                "pipeline.task_outcomes",
                $"(SELECT * FROM pipeline.task_outcomes WHERE {Settled}) AS t",
                StringComparison.Ordinal
            )
            .Replace(
                "pipeline.all_task_states",
                $"(SELECT * FROM pipeline.task_states WHERE {Timed}) AS t",
                StringComparison.Ordinal
            )
            .Replace("pipeline.", $"{revision}.", StringComparison.Ordinal);
}
