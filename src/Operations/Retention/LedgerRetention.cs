using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Operations.Retention;

/// <summary>
/// Removes expired ids from the ledger. An index on time would slow down every write, so the ledger is swept page by
/// page, one slice per transaction. The progress is stored in <c>control.retention</c>, so an interrupted sweep
/// resumes.
/// </summary>
sealed class LedgerRetention(NpgsqlConnection session, string revision)
{
    /// <summary>4 MiB, or about 44,000 ids. Scanning them takes 20 ms, and deleting all of them 250 ms.</summary>
    const int SlicePages = 500;

    const string Begin = """
        INSERT INTO control.retention AS r (revision, ledger_until) VALUES ($1, $2)
        ON CONFLICT (revision) DO UPDATE SET ledger_until = coalesce(r.ledger_until, excluded.ledger_until)
            WHERE r.ledger_until IS NOT NULL OR r.ledger_from IS NULL OR r.ledger_from + $3 <= excluded.ledger_until
        RETURNING ledger_until
        """;

    const string OfSweep = "WHERE revision = $1 AND ledger_until = $2";

    /// <summary>
    /// Starts a sweep that removes the ids logged before <paramref name="until"/>, or resumes the one in progress.
    /// </summary>
    /// <returns>
    /// The sweep's cutoff. Null if the last sweep's cutoff was within <paramref name="step"/> of this one.
    /// </returns>
    public async Task<DateTime?> BeginAsync(DateTime until, TimeSpan step, CancellationToken cancellationToken)
    {
        var cutoff = await session
            .Command(Begin, revision, until, step)
            .FirstOrDefaultAsync<DateTime?>(cancellationToken);
        if (cutoff is not null)
            await DeadLetterIds.CollectAsync(session, revision, cutoff.Value, cancellationToken);
        return cutoff;
    }

    /// <summary>
    /// Sweeps the next slice. Locked ids are left for the next sweep, so this never waits for a writer.
    /// </summary>
    /// <returns>How many ids were removed, and whether this was the last slice.</returns>
    public async Task<(long Trimmed, bool IsLast)> StepAsync(DateTime until, CancellationToken cancellationToken)
    {
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        var select = $"""
            SELECT ledger_page, pg_relation_size('{revision}.event_ledger') / current_setting('block_size')::int
            FROM control.retention {OfSweep} FOR UPDATE
            """;
        if (
            await session.Command(select, revision, until).ToListAsync<(long, long)>(cancellationToken)
            is not [var (page, pages)]
        )
            throw new InvalidOperationException($"Another process finished trimming the ledger of {revision}.");
        var (next, isLast) = (page + SlicePages, page + SlicePages >= pages);
        // The ids of imported events are kept, because an export can repeat earlier months at any time.
        var delete = $"""
            DELETE FROM {revision}.event_ledger WHERE ctid = ANY (ARRAY(
                SELECT e.ctid FROM {revision}.event_ledger e WHERE e.ctid >= '({page},0)' AND e.ctid < '({next},0)'
                    AND e.logged_at < $1 AND NOT {EventSql.IsImported}
                    AND NOT EXISTS (SELECT FROM pg_temp.kept_ids k WHERE k.event_id = e.event_id
                        AND k.tenant = e.tenant)
                FOR UPDATE SKIP LOCKED))
            """;
        var trimmed = await session.Command(delete, until).RunAsync(cancellationToken);
        // In the same transaction, so that after a crash the slice is either done or still to do.
        var progress = isLast ? "ledger_from = $2, ledger_until = NULL, ledger_page = 0" : $"ledger_page = {next}";
        await session
            .Command($"UPDATE control.retention SET {progress} {OfSweep}", revision, until)
            .RunAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return (trimmed, isLast);
    }
}
