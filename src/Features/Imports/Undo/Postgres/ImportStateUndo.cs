using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Features.Imports.Undo.Postgres;

/// <summary>
/// Deletes what importers remember about removed events, so that it doesn't affect the next import: the times that
/// rows with only a date have reserved, and notes such as who saved a CVAT job.
/// </summary>
static class ImportStateUndo
{
    /// <summary>
    /// Deletes reservations by id. An upload records the ids of its rows along with those of its events, so the slice
    /// has both.
    /// </summary>
    const string DeleteRowsById = """
        DELETE FROM control.imported_rows WHERE ctid = ANY (ARRAY(
            SELECT r.ctid FROM unnest($2::uuid[], $3::timestamptz[]) AS s (id, received_from), LATERAL (
                SELECT ctid, tenant, received_at FROM control.imported_rows WHERE row_id = s.id OFFSET 0) r
            WHERE r.tenant = $1 AND r.received_at BETWEEN s.received_from AND $4))
        """;

    /// <summary>
    /// Deletes the reservations of rows that belong to no listed upload. Their ids are unknown, so they are matched by
    /// their end, which is the time of their last event.
    /// </summary>
    const string DeleteRowsByEnd = """
        DELETE FROM control.imported_rows WHERE tenant = $1 AND user_id = ANY ($2)
            AND ((user_id, ends_at, date_trunc('milliseconds', received_at))
                IN (SELECT * FROM unnest($2::text[], $3::timestamptz[], $4::timestamptz[]))) IS TRUE
        """;

    /// <summary>
    /// Deletes the notes of the removed events. Notes without a user stay, because they keep a repeated import from
    /// storing an erased user again.
    /// </summary>
    const string DeleteNotes = """
        DELETE FROM control.import_notes WHERE tenant = $1 AND source = $2 AND user_id IS NOT NULL
            AND ((occurred_at, date_trunc('milliseconds', received_at))
                IN (SELECT * FROM unnest($3::timestamptz[], $4::timestamptz[]))) IS TRUE
        """;

    public static async Task RunAsync(
        NpgsqlConnection session,
        PendingUndo undo,
        UndoSlice slice,
        List<EventRow> removed,
        CancellationToken cancellationToken
    )
    {
        Task DeleteAsync(string sql, object[] values) =>
            session.Command(sql, [undo.Tenant, .. values]).RunAsync(cancellationToken);
        var occurred = removed.Select(r => UnixTime.FromUs(r.OccurredAtUs)).ToArray();
        var received = removed.Select(r => UnixTime.FromUs(r.ReceivedAtUs)).ToArray();
        await DeleteAsync(DeleteRowsById, [slice.Ids, slice.ReceivedFrom, slice.ReceivedUntil]);
        if (undo.OccurredFrom is not null)
            await DeleteAsync(DeleteRowsByEnd, [removed.Select(r => r.UserId).ToArray(), occurred, received]);
        await DeleteAsync(DeleteNotes, [undo.Source, occurred, received]);
    }
}
