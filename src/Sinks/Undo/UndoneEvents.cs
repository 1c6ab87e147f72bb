using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Sinks.Undo;

/// <summary>One delivery of an event.</summary>
readonly record struct EventCopy(string Tenant, Guid EventId, DateTime ReceivedAt);

/// <summary>
/// The tombstones of undone events. They cover only the copies that were received before the undo. Unlike an erasure,
/// an undo lets a later import reuse the event id.
/// </summary>
static class UndoneEvents
{
    /// <summary>An SQL condition that is true while any undo is pending.</summary>
    public const string AnyPending = "EXISTS (SELECT FROM control.undos WHERE state = 'pending')";

    /// <summary>Selects the latest receive time that any undo covers, or NULL if there is none.</summary>
    public const string ReadLatest = "SELECT max(received_until) FROM control.undos";

    /// <summary>
    /// Returns an SQL condition: the event was taken back from the upload that was received at this time, and hasn't
    /// been restored. The arguments are SQL expressions.
    /// </summary>
    public static string Covers(string tenant, string eventId, string receivedAt) =>
        $"""
            EXISTS (SELECT FROM control.undone_events t WHERE t.event_id = {eventId} AND t.tenant = {tenant}
                AND {receivedAt} BETWEEN t.received_from AND t.received_until AND NOT t.is_restored)
            """;

    /// <summary>Marks the undone events in a batch. Call it in the batch's transaction.</summary>
    public static async Task MarkAsync(
        NpgsqlConnection session,
        List<EventRow> rows,
        Tombstones tombstones,
        CancellationToken cancellationToken
    )
    {
        if (rows.FindAll(row => tombstones.MayBeUndone(row.EventId, row.ReceivedAtUs)) is not [_, ..] candidates)
            return;
        var copies = candidates.ConvertAll(r => new EventCopy(r.Tenant, r.EventId, UnixTime.FromUs(r.ReceivedAtUs)));
        foreach (var (index, undoneAt) in await FindAsync(session, copies, cancellationToken))
        {
            // If the event was both erased and undone, the earlier operation determines whether its id can be reused.
            var row = candidates[index];
            row.IsErased = tombstones.WasErasedBefore(row, undoneAt);
            row.IsUndone = !row.IsErased;
        }
    }

    /// <returns>The index of each covered copy, with the time of its undo.</returns>
    public static Task<List<(int Index, DateTime UndoneAt)>> FindAsync(
        NpgsqlConnection session,
        IReadOnlyCollection<EventCopy> copies,
        CancellationToken cancellationToken
    ) =>
        session
            .Command(
                """
                SELECT c.number::int - 1, t.received_until FROM unnest($1::text[], $2::uuid[], $3::timestamptz[])
                    WITH ORDINALITY AS c (tenant, event_id, received_at, number)
                CROSS JOIN LATERAL (SELECT received_until FROM control.undone_events
                    WHERE event_id = c.event_id AND tenant = c.tenant
                        AND c.received_at BETWEEN received_from AND received_until ORDER BY 1 LIMIT 1) t
                """,
                copies.Select(c => c.Tenant).ToArray(),
                copies.Select(c => c.EventId).ToArray(),
                copies.Select(c => c.ReceivedAt).ToArray()
            )
            .ToListAsync<(int, DateTime)>(cancellationToken);

    /// <summary>
    /// Returns the receive time for a new import, in whole milliseconds. It is later than every existing undo, even if
    /// this host's clock is behind the database's.
    /// </summary>
    public static async Task<DateTimeOffset> NextReceivedAtAsync(
        NpgsqlDataSource database,
        DateTimeOffset now,
        CancellationToken cancellationToken
    )
    {
        var latest = await database.Command(ReadLatest).SingleAsync<DateTime?>(cancellationToken);
        var afterLatest = new DateTimeOffset(latest ?? DateTime.UnixEpoch).ToUnixTimeMilliseconds() + 1;
        return DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(now.ToUnixTimeMilliseconds(), afterLatest));
    }
}
