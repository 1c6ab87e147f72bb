using Pipeline.Contracts.Analysis;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Outcomes;

namespace Pipeline.Sinks.AnalysisJobs;

/// <summary>A request that has failed permanently.</summary>
/// <param name="Job">Null if the job with this id belongs to another request, or was abandoned earlier.</param>
/// <param name="Error">The error that is returned to the client.</param>
sealed record FailedJob(DeadLetter DeadLetter, NewJob? Job, JobError Error);

/// <summary>Records errors in the jobs' rows, in the transaction that stores their dead letters.</summary>
static class FailedJobs
{
    /// <summary>
    /// Returns the updated jobs, and those whose rows were deleted by retention or an erasure. A deleted job's dead
    /// letter is still stored, unless the erasure covers it.
    /// </summary>
    static readonly string RecordSql = $"""
        WITH given AS (
            SELECT * FROM unnest($1, $2, $3, $4, $5, $6) WITH ORDINALITY
                AS g(tenant, request_id, digest, code, message, path, i)
        ), recorded AS (
            UPDATE control.tasks t SET error_code = g.code, error_message = g.message, error_path = g.path FROM given g
            WHERE t.tenant = g.tenant AND t.request_id = g.request_id AND t.digest = g.digest AND t.state < {JobColumns.FirstFinal}
                AND (t.state <> {TaskState.Running:D} OR t.owner = $7)
            RETURNING g.i
        )
        SELECT i FROM recorded
        UNION ALL SELECT i FROM given g
        WHERE NOT EXISTS (SELECT FROM control.tasks t WHERE t.tenant = g.tenant AND t.request_id = g.request_id)
        """;

    /// <returns>The requests whose dead letters should be stored.</returns>
    public static async Task<IReadOnlyList<FailedJob>> RecordAsync(
        NpgsqlConnection connection,
        IReadOnlyCollection<FailedJob> failed,
        string owner,
        CancellationToken cancellationToken
    )
    {
        var withoutJob = failed.Where(f => f.Job is null).ToList();
        var jobs = failed.Where(f => f.Job is not null).InLockOrder(f => f.Job!.Key);
        if (jobs.Count == 0)
            return withoutJob;
        var ordinals = await connection
            .Command(
                RecordSql,
                jobs.Column(f => f.Job!.Key.Tenant),
                jobs.Column(f => f.Job!.Key.RequestId),
                jobs.Column(f => f.Job!.Digest),
                jobs.Column(f => f.Error.Code),
                jobs.Column(f => DeadLetterStatement.SanitizeText(f.Error.Message)),
                jobs.Column(f => DeadLetterStatement.SanitizeText(f.Error.Path)),
                owner
            )
            .PrepareAndListAsync<long>(cancellationToken);
        return [.. withoutJob, .. ordinals.Select(i => jobs[(int)i - 1])];
    }
}
