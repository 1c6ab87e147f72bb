namespace Pipeline.Features.Imports.Uploads.Entries;

/// <summary>Keeps a copy of the events that a correction takes back, for <see cref="RowRestore"/>.</summary>
sealed class CorrectedRowStore(NpgsqlDataSource database, TimeProvider clock)
{
    static readonly TimeSpan StorageTimeout = TimeSpan.FromSeconds(10),
        PollInterval = TimeSpan.FromMilliseconds(100);

    static readonly string Versions =
        $"SELECT * FROM control.upload_rows r WHERE tenant = $1 AND row_id = $2 AND {UploadSql.Counts("r")}";

    /// <summary>
    /// An SQL condition: all events of every version of the row are in the ledger. A version's <c>event_ids</c> has one
    /// id per event, or two if the events have alternate keys, followed by the id of its reservation. Events are stored
    /// in order, so with two ids per event, half of the ids must be stored, including one of the last pair.
    /// </summary>
    static readonly string AreStored = $"""
        NOT EXISTS (SELECT FROM ({Versions}) v, cardinality(v.event_ids) AS ids, LATERAL (
                SELECT count(*) AS stored, max(c.number) AS last
                FROM unnest(v.event_ids[:ids - 1]) WITH ORDINALITY AS c (id, number)
                WHERE EXISTS (SELECT FROM pipeline.event_ledger WHERE event_id = c.id AND tenant = $1 OFFSET 0)) s
            WHERE (s.stored = ids - 1 OR 2 * s.stored = ids - 1 AND s.last >= ids - 2) IS NOT TRUE)
        """;

    /// <summary>
    /// Copies the row's events. If an interrupted correction is repeated, the row has been taken back already, so
    /// nothing is selected and the first copy stays.
    /// </summary>
    static readonly string Save = $"""
        WITH versions AS ({Versions}),
        ids AS (SELECT DISTINCT unnest(event_ids) AS id FROM versions),
        stored AS (
            SELECT e.occurred_at, e.event_id, convert_from(e.value, 'UTF8') AS event FROM ids
            CROSS JOIN LATERAL (SELECT * FROM pipeline.event_ledger WHERE event_id = ids.id AND tenant = $1 OFFSET 0) l
            LEFT JOIN LATERAL (SELECT * FROM pipeline.events
                WHERE (log_id, "offset", logged_at) = (l.log_id, l."offset", l.logged_at) OFFSET 0) e ON true)
        INSERT INTO control.corrected_rows (tenant, row_id, user_id, received_at, begins_at, ends_at, uploads, event_ids,
            events, undone_after, reservation_id, is_reservation, place)
        SELECT $1, $2, v.*, ARRAY(TABLE ids),
            ARRAY(SELECT event FROM stored WHERE {AreStored} AND NOT EXISTS (SELECT FROM stored WHERE event IS NULL)
                ORDER BY occurred_at, event_id),
            coalesce((SELECT max(received_until) FROM control.undos), 'epoch'), p.*
        FROM (SELECT min(user_id), min(received_at), min(begins_at), max(ends_at), array_agg(import_id) FROM versions
            HAVING count(*) > 0) v
        LEFT JOIN (SELECT row_id, is_reservation, begins_at || pauses || ends_at FROM control.imported_rows
            WHERE tenant = $1 AND row_id = ANY (ARRAY(TABLE ids)) ORDER BY is_reservation DESC LIMIT 1) p ON true
        ON CONFLICT (row_id, tenant) DO UPDATE
        SET (user_id, received_at, begins_at, ends_at, uploads, event_ids, events, undone_after, reservation_id,
                is_reservation, place)
            = (excluded.user_id, excluded.received_at, excluded.begins_at, excluded.ends_at, excluded.uploads,
                excluded.event_ids, excluded.events, excluded.undone_after, excluded.reservation_id,
                excluded.is_reservation, excluded.place)
        """;

    /// <summary>
    /// Saves a copy of the row's events. Call it before the row is taken back. If some of them aren't stored within the
    /// timeout, the copy has no events, and the row can't be restored.
    /// </summary>
    public async Task SaveAsync(string tenant, Guid rowId, CancellationToken cancellationToken)
    {
        await WaitUntilStoredAsync(tenant, rowId, cancellationToken);
        await using var batch = database.CreateBatch();
        // Lock out new erasures until the copy is committed, so that they find and delete it.
        batch.BatchCommands.Add(new(RowRestore.LockErasures));
        batch.BatchCommands.Add(SqlCommands.BatchCommand(Save, tenant, rowId));
        await batch.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>
    /// After a correction is undone, waits for a limited time until the restored row's events are stored.
    /// </summary>
    public async Task WaitForRestoredAsync(string tenant, Guid correctionId, CancellationToken cancellationToken)
    {
        var select = database.Command("SELECT corrects FROM control.imports WHERE import_id = $1", correctionId);
        if (await select.FirstOrDefaultAsync<Guid?>(cancellationToken) is { } rowId)
            await WaitUntilStoredAsync(tenant, rowId, cancellationToken);
    }

    async Task WaitUntilStoredAsync(string tenant, Guid rowId, CancellationToken cancellationToken)
    {
        var started = clock.GetTimestamp();
        while (
            !await database.Command($"SELECT {AreStored}", tenant, rowId).SingleAsync<bool>(cancellationToken)
            && clock.GetElapsedTime(started) < StorageTimeout
        )
            await Task.Delay(PollInterval, clock, cancellationToken);
    }
}
