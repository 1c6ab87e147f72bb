using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Ledger;

namespace Pipeline.Sinks.Redaction;

/// <summary>
/// Other people's events from which an erased assignee was removed. Their digest in the ledger is empty, so a resend of
/// the original is a duplicate. Table <c>control.redacted_events</c> distinguishes them from erased events.
/// </summary>
static class RedactedEvents
{
    /// <summary>An SQL condition: the event of ledger row <c>l</c> was erased.</summary>
    public const string IsErased = """
        (l.digest = '' AND NOT EXISTS (SELECT FROM control.redacted_events r
            WHERE (r.event_id, r.tenant) = (l.event_id, l.tenant)))
        """;

    const string Select = $"""
        SELECT log_id, "offset", logged_at, event_id, value FROM events
        WHERE tenant = $1 AND received_at <= $2 AND occurred_at >= $3 AND occurred_at < $4 AND {Assignees.MayBePresentSql}
        """;

    const string Update = $"""
        WITH redacted AS (UPDATE events SET value = $4 WHERE log_id = $1 AND "offset" = $2 AND logged_at = $3
            RETURNING event_id, tenant),
            emptied AS (UPDATE event_ledger l SET digest = '' FROM redacted r
                WHERE (l.event_id, l.tenant) = (r.event_id, r.tenant) AND l.digest <> {RepairMarkers.ChangedSql})
        INSERT INTO control.redacted_events SELECT * FROM redacted ON CONFLICT DO NOTHING
        """;

    /// <summary>Creates the command that records which of a batch's new rows were redacted.</summary>
    /// <returns>Null if no row was redacted.</returns>
    public static NpgsqlBatchCommand? Record(List<EventRow> rows) =>
        rows.FindAll(r => r.IsRedacted) is [_, ..] redacted
            ? SqlCommands.BatchCommand(
                "INSERT INTO control.redacted_events SELECT * FROM unnest($1::uuid[], $2::text[]) ORDER BY 1 ON CONFLICT DO NOTHING",
                redacted.Select(r => r.EventId).ToArray(),
                redacted.Select(r => r.Tenant).ToArray()
            )
            : null;

    /// <summary>
    /// Scans the session's revision for events that name the user as assignee. First wait until all batches that
    /// started before the tombstone have committed. Later batches redact their own events.
    /// </summary>
    /// <returns>One statement per event, in the order in which batches lock ids.</returns>
    public static async Task<List<NpgsqlBatchCommand>> FindAsync(
        NpgsqlConnection session,
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        var user = IdText.Normal(request.UserId);
        var updates = new List<(Guid EventId, NpgsqlBatchCommand Update)>();
        var select = session.Command(
            Select,
            request.Tenant,
            request.ReceivedUntil,
            request.OccurredFrom,
            request.OccurredTo
        );
        await foreach (var row in select.StreamAsync<Row>(cancellationToken))
            if (Assignees.Remove(row.Value, id => IdText.Normal(id) == user) is { } value)
                updates.Add(
                    (row.EventId, SqlCommands.BatchCommand(Update, row.LogId, row.Offset, row.LoggedAt, value))
                );
        return [.. updates.OrderBy(u => u.EventId).Select(u => u.Update)];
    }

    sealed record Row(int LogId, long Offset, DateTime LoggedAt, Guid EventId, byte[] Value);
}
