using Pipeline.Contracts.Labels;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.Imports.Labels;

/// <param name="FirstAt">The time of its oldest version.</param>
sealed record StoredSubmission(string ProjectId, string TaskId, string SubmissionId, DateTime FirstAt);

/// <param name="Answers">As JSON.</param>
sealed record StoredRowLabel(
    string SubmissionId,
    Guid EventId,
    DateTime OccurredAt,
    DateTime ReceivedAt,
    short Role,
    string Answers
);

/// <summary>Reads what an import compares its labels with: stored labels and past erasures.</summary>
sealed class LabelHistory(NpgsqlDataSource database, Pseudonyms pseudonyms, StorageWait storage, TimeProvider clock)
{
    static readonly TimeSpan StorageTimeout = TimeSpan.FromSeconds(10);

    const string HasEarlierSql = """
        SELECT EXISTS (SELECT FROM control.imports WHERE tenant = $1 AND source = $2 AND totals->>'labels' IS NOT NULL)
        """;

    static readonly string SubmissionsSql = $"""
        SELECT t.project_id, t.task_id, s.* FROM unnest($2::text[], $3::text[]) AS t (project_id, task_id)
        CROSS JOIN LATERAL (
            SELECT submission_id, min(occurred_at) AS first_at FROM pipeline.labels
            WHERE tenant = $1 AND project_id = t.project_id AND task_id = t.task_id
                AND submission_id IS NOT NULL AND role <> {LabelRole.Withdrawal:D}
            GROUP BY submission_id) s
        """;

    const string RowsSql = """
        SELECT submission_id, event_id, occurred_at, received_at, role, answers::text FROM pipeline.labels
        WHERE tenant = $1 AND project_id = ANY ($2) AND starts_with(submission_id, $3)
        """;

    /// <summary>
    /// Waits until the labels of earlier files are stored in PostgreSQL, so that this file can correct them.
    /// </summary>
    public async Task WaitForEarlierFilesAsync(ImportSession session, CancellationToken cancellationToken)
    {
        if (
            session.Upload is not null
            && await database
                .Command(HasEarlierSql, session.Tenant, session.Source)
                .SingleAsync<bool>(cancellationToken)
            && !await storage.WaitForEventsAsync(StorageTimeout, cancellationToken)
        )
            session.Warn(
                "labels_pending",
                "The labels of earlier files may not be stored yet. If this file corrects them, import it again later."
            );
    }

    public async Task<ILookup<string, PastErasure>> FindErasuresAsync(
        ImportSession session,
        string[] userIds,
        CancellationToken cancellationToken
    )
    {
        var lookup = PastErasure.FindAsync(database, pseudonyms, session.Tenant, userIds, cancellationToken);
        if (session is not { IsWebhook: true, Upload: null })
            return await lookup;
        try
        {
            return await lookup.WaitAsync(LabelSources.WebhookTimeout, clock, cancellationToken);
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            // Continue without the erasures. A webhook is never sent again, and it reports new work, which no past
            // erasure covers.
            return Array.Empty<PastErasure>().ToLookup(_ => "");
        }
    }

    public Task<List<StoredSubmission>> FindSubmissionsAsync(
        string tenant,
        IReadOnlyCollection<(string ProjectId, string TaskId)> tasks,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(
                SubmissionsSql,
                tenant,
                tasks.Select(t => t.ProjectId).ToArray(),
                tasks.Select(t => t.TaskId).ToArray()
            )
            .ToListAsync<StoredSubmission>(cancellationToken);

    public IAsyncEnumerable<StoredRowLabel> ReadRowsAsync(
        string tenant,
        string[] projectIds,
        string submissionPrefix,
        CancellationToken cancellationToken
    ) => database.Command(RowsSql, tenant, projectIds, submissionPrefix).StreamAsync<StoredRowLabel>(cancellationToken);
}
