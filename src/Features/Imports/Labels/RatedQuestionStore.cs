namespace Pipeline.Features.Imports.Labels;

/// <summary>Table <c>control.rated_questions</c>.</summary>
sealed class RatedQuestionStore(NpgsqlDataSource database, TimeProvider clock)
{
    static readonly TimeSpan FileTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Rows are inserted in sorted order to avoid deadlocks.</summary>
    const string InsertSql = """
        INSERT INTO control.rated_questions SELECT $1, * FROM unnest($2::text[], $3::text[]) ORDER BY 2, 3
        ON CONFLICT DO NOTHING
        """;

    /// <summary>
    /// Saves the session's rated questions. A failure doesn't fail the import, because a lead can also choose a
    /// question's scale by hand.
    /// </summary>
    public async Task SaveAsync(ImportSession session, CancellationToken cancellationToken)
    {
        var questions = session.RatedQuestions.All.Where(q => IdRules.IsValid(q.ProjectId)).ToList();
        if (questions.Count == 0)
            return;
        try
        {
            await database
                .Command(
                    InsertSql,
                    session.Tenant,
                    questions.Select(q => IdText.Normal(q.ProjectId)).ToArray(),
                    questions.Select(q => q.Question).ToArray()
                )
                .RunAsync(cancellationToken)
                .WaitAsync(session.IsWebhook ? LabelSources.WebhookTimeout : FileTimeout, clock, cancellationToken);
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            // The next import with these questions tries again.
        }
    }
}
