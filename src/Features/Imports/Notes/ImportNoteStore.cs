using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.Imports.Notes;

/// <summary>Table <c>control.import_notes</c>.</summary>
sealed record ImportNoteStore(NpgsqlDataSource Database, Pseudonyms Pseudonyms, TimeProvider Clock) : IImportNotes
{
    public const string UnavailableWarning = "history_unavailable";

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The user is omitted if the note's event was erased, which the ledger marks with an empty digest. Rows are
    /// inserted in sorted order to avoid deadlocks.
    /// </summary>
    const string Insert = """
        INSERT INTO control.import_notes (tenant, source, received_at, subject, occurred_at, kind, project_id, user_id)
        SELECT @tenant, @source, @receivedAt, subject, occurred_at, kind, project_id, CASE WHEN NOT EXISTS (
            SELECT FROM pipeline.event_ledger l WHERE l.event_id = n.event_id AND l.tenant = @tenant AND l.digest = ''
            OFFSET 0) THEN user_id END
        FROM unnest(@subjects::text[], @occurredAt::timestamptz[], @kinds::text[], @projectIds::text[],
            @userIds::text[], @eventIds::uuid[])
            AS n (subject, occurred_at, kind, project_id, user_id, event_id)
        ORDER BY subject, occurred_at, kind ON CONFLICT DO NOTHING
        """;

    const string Select = """
        SELECT subject, occurred_at, kind, project_id, user_id FROM control.import_notes
        WHERE tenant = $1 AND source = $2 AND subject = ANY ($3)
        """;

    /// <summary>For dry runs.</summary>
    public bool IsReadOnly { get; init; }

    public async Task<IReadOnlyList<ImportNote>> AddAndFindAsync(
        ImportSession session,
        IReadOnlyList<ImportNote> added,
        IReadOnlyList<string> subjects,
        CancellationToken cancellationToken
    )
    {
        // After one failure, the rest of the file doesn't wait for PostgreSQL.
        if (session.Warnings.Any(w => w.Reason == UnavailableWarning))
            return [];
        using var timeout = new CancellationTokenSource(Timeout, Clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            if (added.Count > 0 && !IsReadOnly)
                await AddAsync(session, added, linked.Token);
            if (subjects.Count == 0)
                return [];
            var rows = await Database
                .Command(Select, session.Tenant, session.Source, subjects.ToArray())
                .ToListAsync<Row>(linked.Token);
            return rows.ConvertAll(r => new ImportNote(r.Subject, r.OccurredAt, r.Kind)
            {
                ProjectId = r.ProjectId,
                UserId = r.UserId,
            });
        }
        catch (Exception e)
            when (!cancellationToken.IsCancellationRequested
                && (e is OperationCanceledException || StoreErrors.TryLog(e))
            )
        {
            session.Warn(
                UnavailableWarning,
                "PostgreSQL is unavailable, so earlier imports couldn't be looked up. The events are imported, but "
                    + "some submissions may be missing. Send the same data again later."
            );
            return [];
        }
    }

    Task<int> AddAsync(ImportSession session, IReadOnlyList<ImportNote> notes, CancellationToken cancellationToken) =>
        Database
            .NamedCommand(
                Insert,
                new
                {
                    session.Tenant,
                    session.Source,
                    receivedAt = session.ReceivedAt.UtcDateTime,
                    subjects = notes.Select(n => n.Subject).ToArray(),
                    occurredAt = notes.Select(n => n.At.UtcDateTime).ToArray(),
                    kinds = notes.Select(n => n.Kind).ToArray(),
                    projectIds = notes.Select(n => n.ProjectId).ToArray(),
                    userIds = notes
                        .Select(n => n.UserId is null ? null : Pseudonyms.Pseudonymize(session.Tenant, n.UserId))
                        .ToArray(),
                    eventIds = notes.Select(n => EventIdentity.OfSource(session.Source, n.SourceKey ?? "")).ToArray(),
                }
            )
            .RunAsync(cancellationToken);

    sealed record Row(string Subject, DateTime OccurredAt, string Kind, string? ProjectId, string? UserId);
}
