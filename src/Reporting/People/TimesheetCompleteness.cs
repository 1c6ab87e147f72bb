using Pipeline.Reporting.Queries;

namespace Pipeline.Reporting.People;

/// <summary>A reason why a timesheet may lack work.</summary>
/// <param name="Code">A stable code.</param>
/// <param name="Detail">What is missing and what to do.</param>
/// <param name="Count">The number of dead letters or submissions. Null for other reasons.</param>
sealed record IncompleteReason(string Code, string Detail, long? Count = null);

/// <summary>Work that has not reached PostgreSQL yet. The host knows about Kafka and the connectors.</summary>
interface IPendingWork
{
    /// <param name="until">The end of the timesheet's window.</param>
    Task<List<IncompleteReason>> FindAsync(string tenant, DateTime until, CancellationToken cancellationToken);
}

/// <summary>Finds the reasons why a timesheet may lack work. When in doubt, it reports a reason.</summary>
sealed class TimesheetCompleteness(
    NpgsqlDataSource database,
    MetricsReader metrics,
    IPendingWork pendingWork,
    MissingWorkReader missingWork,
    TimeProvider clock
)
{
    public async Task<List<IncompleteReason>> CheckAsync(
        MetricsQuery query,
        Caller caller,
        bool needsVerdicts,
        CancellationToken cancellationToken
    )
    {
        List<IncompleteReason> reasons = [];
        if (query.Edges[^1] > clock.GetUtcNow().UtcDateTime)
            reasons.Add(new("period_not_over", "The period isn't over, so more work may be added."));
        reasons.AddRange(await pendingWork.FindAsync(query.Tenant, query.Edges[^1], cancellationToken));

        var tasks = await metrics.ReadTaskCompletenessAsync(cancellationToken);
        if (tasks.To is not null)
            reasons.Add(new("tasks_behind", "Task counts are still being computed. Check again in a few minutes."));
        if (tasks.From > query.Edges[0])
            reasons.Add(
                new(
                    "tasks_expired",
                    "Retention removed events of this period before their tasks were counted. Hours are not affected."
                )
            );

        if (await missingWork.HasDroppedAsync(query, cancellationToken))
            reasons.Add(
                new(
                    "events_dropped",
                    "A traffic rule dropped events that may belong to this period. Ask your operator what it matched."
                )
            );
        var deadLetters = await missingWork.CountDeadLettersAsync(query, caller.Tenant is not null, cancellationToken);
        if (deadLetters > 0)
            reasons.Add(
                new(
                    "open_dead_letters",
                    "Some events couldn't be stored and may belong to this period. An operator can redrive or discard these dead letters.",
                    // Some may belong to projects that the caller must not learn about.
                    caller.ProjectId
                        is null
                        ? deadLetters
                        : null
                )
            );
        if (needsVerdicts && await CountAwaitingReviewAsync(query, cancellationToken) is > 0 and var submissions)
            reasons.Add(
                new(
                    "awaiting_review",
                    "Some submissions have no verdict yet. Once accepted, they count for this period.",
                    submissions
                )
            );
        return reasons;
    }

    /// <summary>
    /// A submission never gets a verdict if a later one replaced it, or if its task was reopened or deleted. A returned
    /// task can still have other annotators' submissions to review.
    /// </summary>
    Task<long> CountAwaitingReviewAsync(MetricsQuery query, CancellationToken cancellationToken)
    {
        var sql = new QuerySql(query);
        var text = $"""
            SELECT count(*) FROM pipeline.task_outcomes o
            WHERE {sql.InWindow("at")}{sql.AndUser()}{sql.AndProject()}
                AND outcome IS NULL AND {PeopleSql.Only("user_id")}
                AND EXISTS (SELECT FROM pipeline.task_states s
                    WHERE (s.tenant, s.project_id, s.task_id) = (o.tenant, o.project_id, o.task_id)
                        AND s.state IN ({(int)TaskPhase.Submitted}, {(int)TaskPhase.Returned}))
                AND NOT EXISTS (SELECT FROM pipeline.task_outcomes l
                    WHERE (l.tenant, l.project_id, l.task_id) = (o.tenant, o.project_id, o.task_id)
                        AND l.n > o.n AND l.submission_id IS NOT DISTINCT FROM o.submission_id)
            """;
        return sql.Command(database, text).SingleAsync<long>(cancellationToken);
    }
}
