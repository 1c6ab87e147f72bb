using Pipeline.Reporting.Queries;
using Pipeline.Sinks.DeadLetters;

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
    TimeProvider clock,
    DeadLetterCipher? cipher = null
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

        if (await CountDeadLettersAsync(query, caller, cancellationToken) is > 0 and var deadLetters)
            reasons.Add(
                new(
                    "open_dead_letters",
                    "Some events couldn't be stored and may belong to this period. An operator can redrive or discard these dead letters.",
                    // Dead letters have no project, so a caller that is bound to one must not learn their number.
                    caller.ProjectId
                        is not null
                        ? null
                        : deadLetters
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
    /// The time of a dead letter's event may be unreadable, and events can arrive months late. So every dead letter
    /// counts unless it is older than the window. An event's time can be up to a day after its receipt.
    /// </summary>
    async Task<long> CountDeadLettersAsync(MetricsQuery query, Caller caller, CancellationToken cancellationToken)
    {
        var filter = new DeadLetterFilter("events-postgres", Tenant: query.Tenant, From: query.Edges[0].AddDays(-1))
        {
            KnownTenantOnly = caller.Tenant is not null,
            UserIds = query.UserId is null ? null : query.UserIds,
        };
        var command = database.CreateCommand();
        var where = await UserDeadLetters.WhereAsync(database, cipher, filter, command, cancellationToken);
        command.CommandText = $"SELECT count(*) FROM pipeline.dead_letters{where}";
        return await command.SingleAsync<long>(cancellationToken);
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
