using Pipeline.Operations.Retention;

namespace Pipeline.Features.Conversions;

/// <summary>
/// Releases up to 0.5.0 trimmed the ids of rows that were still stored. This adds them to the ledger again, for the
/// weeks before <c>ledger_from</c>. Each finished week lowers that time, so it runs once, and a crash repeats one week.
/// </summary>
sealed class LedgerRefill : IRetentionStep
{
    /// <summary>4 MiB, or about 10,000 rows.</summary>
    const int SlicePages = 500;

    public async Task RunAsync(NpgsqlConnection session, string revision, CancellationToken cancellationToken)
    {
        var select = $"""
            SELECT monday, week, pg_relation_size('{revision}.' || week) / current_setting('block_size')::int
            FROM ({WeekRetention.Weeks(revision)}) AS weeks
            WHERE monday < (SELECT ledger_from FROM control.retention WHERE revision = $1) ORDER BY monday DESC
            """;
        var weeks = await session.Command(select, revision).ToListAsync<(DateTime, string, long)>(cancellationToken);
        foreach (var (monday, table, pages) in weeks)
        {
            for (var page = 0L; page < pages; page += SlicePages)
                await session.Command(InsertSql(revision, table, page)).RunAsync(cancellationToken);
            await session
                .Command("UPDATE control.retention SET ledger_from = $2 WHERE revision = $1", revision, monday)
                .RunAsync(cancellationToken);
        }
    }

    /// <summary>
    /// The digest matches no event, so a copy is compared with the row. It is empty if an erasure has changed the row.
    /// Imported ids were never trimmed, and an undo may be freeing them. Key order avoids deadlocks with the writers.
    /// </summary>
    static string InsertSql(string revision, string table, long page) =>
        $"""
            INSERT INTO {revision}.event_ledger (event_id, "offset", logged_at, log_id, tenant, digest)
            SELECT event_id, "offset", logged_at, log_id, tenant, CASE WHEN EXISTS (SELECT FROM control.redacted_events r
                WHERE (r.event_id, r.tenant) = (e.event_id, e.tenant)) THEN ''::bytea ELSE '\x00' END
            FROM {revision}.{table} e
            WHERE ctid >= '({page},0)' AND ctid < '({page + SlicePages},0)' AND NOT {EventSql.IsImported}
            ORDER BY event_id, tenant ON CONFLICT DO NOTHING
            """;
}
