using Pipeline.Features.Imports.Spreadsheets.History;
using Pipeline.Features.Imports.Undo;
using Pipeline.Features.Imports.Uploads.Uncounted;
using Pipeline.Operations.Erasure;
using Pipeline.Sinks.Undo;

namespace Pipeline.Features.Imports.Uploads.Entries;

/// <summary>
/// Brings back the row of an undone correction. Its events are published again with their own ids and with the
/// correction's time of receipt, which no tombstone covers. See "Restoring a corrected row" in
/// src/Features/Imports/README.md.
/// </summary>
/// <param name="session">A session that is in the transaction that finishes the undo.</param>
sealed class RowRestore(NpgsqlConnection session, string tenant, Guid correctionId)
{
    /// <summary>Blocks new erasures until the transaction ends.</summary>
    public const string LockErasures = "SELECT FROM control.tombstone_state FOR SHARE";

    /// <summary>
    /// The versions of the row whose uploads aren't undone. That includes a manual entry that this correction replaced,
    /// although it is listed as undone.
    /// </summary>
    static readonly string RemainingVersions = $"""
        control.upload_rows r JOIN control.imports i USING (import_id)
        WHERE r.row_id = c.row_id AND r.import_id = ANY (c.uploads)
            AND (i.replaced_by = $2 OR {UploadSql.Remains("i.import_id")})
        """;

    /// <summary>
    /// Selects the saved row if it can be restored. Each of its events must still belong to an upload, and no other
    /// import or correction may have replaced the row.
    /// </summary>
    static readonly string Select = $"""
        SELECT c.row_id, c.user_id, c.event_ids, c.events, c.is_reservation IS TRUE AS is_reservation,
            c.place, r.source, r.day, r.time_zone
        FROM control.imports own JOIN control.corrected_rows c ON (c.tenant, c.row_id) = (own.tenant, own.corrects)
        CROSS JOIN LATERAL (
            SELECT i.source, day, time_zone FROM {RemainingVersions} ORDER BY r.received_at LIMIT 1) r
        WHERE own.tenant = $1 AND own.import_id = $2 AND cardinality(c.events) > 0
            AND c.event_ids <@ ARRAY(SELECT unnest(r.event_ids) FROM {RemainingVersions})
            AND EXISTS (SELECT FROM control.undone_events t
                WHERE t.event_id = ANY (c.event_ids) AND t.tenant = $1 AND t.received_until > c.undone_after)
            AND NOT EXISTS (SELECT FROM control.undos u
                WHERE u.tenant = $1 AND u.state = 'pending' AND u.event_ids && c.event_ids)
            AND NOT EXISTS (SELECT FROM control.imports i JOIN control.import_events e USING (import_id)
                WHERE i.tenant = $1 AND i.import_id <> ALL (c.uploads) AND {UploadSql.Remains("i.import_id")}
                    AND (c.row_id IN (i.corrects, i.original)
                        OR i.received_at > c.undone_after AND e.event_ids && c.event_ids))
        """;

    const string SelectTaken = """
        SELECT begins_at, pauses, ends_at FROM control.imported_rows
        WHERE tenant = $1 AND user_id = $2 AND day = $3 AND is_reservation
        """;

    /// <summary>
    /// Gives the correction a new time of receipt if it was interrupted before its first event. Its time is then older
    /// than the tombstones, which would drop the restored events.
    /// </summary>
    const string UpdateReceipt = $"""
        UPDATE control.imports i
        SET received_at = date_trunc('milliseconds', greatest(now(), ({UndoneEvents.ReadLatest}))) + interval '1 ms'
        WHERE import_id = $1 AND NOT EXISTS (SELECT FROM control.import_events WHERE import_id = $1)
        """;

    const string IsReceiptCovered = """
        SELECT EXISTS (SELECT FROM control.imports i JOIN control.undone_events t USING (tenant)
            WHERE i.import_id = $1 AND t.event_id = ANY ($2) AND t.received_until >= i.received_at)
        """;

    /// <summary>
    /// Restores the row and queues its events. Their ids are recorded for the correction, because the new copies have
    /// its time of receipt. They are then removed when the row's last upload is undone, like any event that an undo has
    /// kept.
    /// </summary>
    const string Restore = $"""
        WITH saved AS (DELETE FROM control.corrected_rows WHERE tenant = @tenant AND row_id = @rowId RETURNING *),
        tombstones AS (
            UPDATE control.undone_events t SET is_restored = true FROM saved
            WHERE t.event_id = ANY (saved.event_ids) AND t.tenant = @tenant AND t.received_until > saved.undone_after),
        contents AS (
            INSERT INTO control.import_events (import_id, event_ids, days)
            SELECT @correctionId, event_ids, @days FROM saved),
        moved AS (
            UPDATE control.upload_rows r SET begins_at = r.begins_at + @shift, ends_at = r.ends_at + @shift FROM saved
            WHERE r.row_id = @rowId AND r.import_id = ANY (saved.uploads)),
        reserved AS (
            INSERT INTO control.imported_rows (tenant, received_at, row_id, user_id, day, is_reservation, begins_at,
                ends_at, pauses)
            SELECT tenant, received_at, reservation_id, user_id, @day, is_reservation, place[1] + @shift,
                place[cardinality(place)] + @shift,
                ARRAY(SELECT unnest(place[2:cardinality(place) - 1]) + @shift)
            FROM saved WHERE reservation_id IS NOT NULL ON CONFLICT DO NOTHING),
        entries AS (
            UPDATE control.imports i SET replaced_by = NULL FROM saved
            WHERE i.import_id = ANY (saved.uploads) AND i.replaced_by = @correctionId RETURNING import_id),
        marks AS (DELETE FROM control.undos WHERE import_id IN (TABLE entries)),
        items AS (
            DELETE FROM control.uncounted_work
            WHERE tenant = @tenant AND uncounted_id = (SELECT {UncountedStore.IdOfRow} FROM saved))
        INSERT INTO control.waiting_batches (received_at, tenant, body)
        SELECT received_at, tenant, convert_to(unnest(@batches::text[]), 'UTF8')
        FROM control.imports WHERE import_id = @correctionId
        """;

    /// <summary>Restores the row. If that isn't possible, the row stays listed as uncounted work.</summary>
    /// <returns>False if an erasure must finish first. Nothing was done.</returns>
    public async Task<bool> TryRunAsync(CancellationToken cancellationToken)
    {
        // 1. Lock out uploads and new erasures. An erasure that is pending may cover the row.
        await session.Command(UploadContents.Lock, tenant).RunAsync(cancellationToken);
        await session.Command(TableHistory.Lock, tenant).RunAsync(cancellationToken);
        await session.Command(LockErasures).RunAsync(cancellationToken);
        if (
            await session.Command($"SELECT {ErasureRequests.AnyPendingInPostgres}").SingleAsync<bool>(cancellationToken)
        )
            return false;
        // 2. Check that the row can be restored, and at what time of its day.
        var row = await session.Command(Select, tenant, correctionId).FirstOrDefaultAsync<SavedRow>(cancellationToken);
        if (row is null || await FindShiftAsync(row, cancellationToken) is not { } shift)
            return true;
        await session.Command(UpdateReceipt, correctionId).RunAsync(cancellationToken);
        if (await session.Command(IsReceiptCovered, correctionId, row.EventIds).SingleAsync<bool>(cancellationToken))
            return true;
        // 3. Restore the row's records, and queue its events. Ingest retries them until Kafka acknowledges them.
        var events = Array.ConvertAll(row.Events, json => Move(json, shift));
        var values = new
        {
            tenant,
            correctionId,
            row.RowId,
            row.Day,
            shift,
            days = events.Select(e => DateOnly.FromDateTime(TimeOf(e))).Distinct().ToArray(),
            batches = events.Chunk(EventLimits.BatchEventsMax).Select(chunk => ToBatch(row.Source, chunk)).ToArray(),
        };
        await session.NamedCommand(Restore, values).RunAsync(cancellationToken);
        await session.Command(UncountedStore.FollowUndos, tenant).RunAsync(cancellationToken);
        return true;
    }

    /// <summary>
    /// Finds free time for a row that has only a date. Other work may have reserved its time since, and overlapping
    /// time would count only once.
    /// </summary>
    /// <returns>How far the row must move. Null if its day has no room.</returns>
    async Task<TimeSpan?> FindShiftAsync(SavedRow row, CancellationToken cancellationToken)
    {
        if (row is not { IsReservation: true, Place: [var begin, .. var pauses, var end] })
            return TimeSpan.Zero;
        var (day, parts) = (new StoredDay(), RowPlace.Of(begin, pauses, end).Parts);
        var taken = await session
            .Command(SelectTaken, tenant, row.UserId, row.Day)
            .ToListAsync<(DateTime Begin, DateTime[] Pauses, DateTime End)>(cancellationToken);
        day.Take(taken.SelectMany(other => RowPlace.Of(other.Begin, other.Pauses, other.End).Parts));
        if (parts.All(part => day.Gaps(part.Begin, part.End).SequenceEqual([part])))
            return TimeSpan.Zero;
        var zone = ZoneNames.TryFind(row.TimeZone, out var found) ? found : TimeZoneInfo.Utc;
        var (first, last) = (TimeBuckets.Begin(row.Day, zone), TimeBuckets.Begin(row.Day.AddDays(1), zone));
        // An event at midnight would count on the next day.
        return day.Gaps(first, last.AddSeconds(-1))
            .Where(gap => gap.End - gap.Begin >= end - begin)
            .Select(gap => (TimeSpan?)(gap.Begin > begin ? gap.Begin - begin : gap.End - end))
            .MinBy(shift => shift!.Value.Duration());
    }

    static DateTime TimeOf(JsonNode e) =>
        DateTimeOffset.Parse((string)e["timestamp"]!, CultureInfo.InvariantCulture).UtcDateTime;

    static JsonNode Move(string json, TimeSpan shift)
    {
        var e = JsonNode.Parse(json)!;
        if (shift != TimeSpan.Zero)
            e["timestamp"] = $"{TimeOf(e) + shift:O}";
        return e;
    }

    static string ToBatch(string source, JsonNode[] events) =>
        new JsonObject
        {
            ["metadata"] = new JsonObject { ["tool"] = source },
            ["events"] = new JsonArray(events),
        }.ToJsonString();

    sealed record SavedRow(
        Guid RowId,
        string UserId,
        Guid[] EventIds,
        string[] Events,
        bool IsReservation,
        DateTime[]? Place,
        string Source,
        DateOnly Day,
        string TimeZone
    );
}
