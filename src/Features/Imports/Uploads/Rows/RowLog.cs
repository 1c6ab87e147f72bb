using System.Text.Json;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Uploads.Rows;

/// <summary>Records the rows of a table, one chunk at a time, so that later files can be compared with them.</summary>
sealed class RowLog(Upload upload, NpgsqlDataSource database)
{
    /// <summary>
    /// Records that this upload also contains the corrected rows. If a row's earlier uploads and then its correction
    /// are undone, the row becomes uncounted work of this upload.
    /// </summary>
    const string AddToCorrected = $"""
        UPDATE control.uncounted_work SET found_in = found_in || $3
        WHERE tenant = $1 AND $3 <> ALL (found_in) AND uncounted_id IN (
            SELECT {Uncounted.UncountedStore.IdOfRow} FROM (SELECT $1::text AS tenant, unnest($2::uuid[]) AS row_id) r)
        """;

    const string Copy = """
        COPY control.upload_rows (import_id, row_id, digest, id_digest, received_at, begins_at, ends_at, day, objects,
            has_times, is_changed, is_unlisted, is_unmarked, tenant, user_id, project_id, location, time_zone,
            event_ids, doubts)
        FROM STDIN (FORMAT BINARY)
        """;

    readonly Dictionary<string, TimeZoneInfo> _otherZones = [];

    /// <summary>The recorded rows that a further row can repeat, which are those with an id or a status.</summary>
    readonly HashSet<Guid> _recorded = [];

    /// <summary>The table's time zone. Null if the upload isn't a table.</summary>
    public TimeZoneInfo? Zone { get; private set; }

    /// <summary>
    /// The time zone of the row at this location. A stored row may keep a different zone than the table's.
    /// </summary>
    public TimeZoneInfo ZoneAt(string location) => _otherZones.GetValueOrDefault(location) ?? Zone ?? TimeZoneInfo.Utc;

    /// <param name="rows">They are changed in place.</param>
    /// <param name="place">Assigns the rows their final times, and reserves that time.</param>
    public async Task AddAsync(
        ImportSession session,
        TimeZoneInfo zone,
        ReadRow[] rows,
        Func<Task> place,
        CancellationToken cancellationToken
    )
    {
        Zone = zone;
        foreach (var row in rows.Where(row => row.Zone.Id != zone.Id))
            _otherZones[row.Source.Location] = row.Zone;

        // 1. Record the ids of the reservations, so that an undo finds them. Delivery records those of the events.
        var counted = rows.Where(row => row.Counts).ToList();
        await upload.AddIdsAsync(
            [.. counted.Select(row => UploadRow.IdOf(row, session))],
            counted.Select(row => row.Time.End),
            cancellationToken
        );
        await place();
        if (upload.Id is not { } importId)
            return;
        Guid[] corrected =
        [
            .. rows.Where(row => row.Has(RowFacts.Corrected)).Select(row => UploadRow.IdOf(row, session)),
        ];
        if (corrected.Length > 0)
            await database.Command(AddToCorrected, session.Tenant, corrected, importId).RunAsync(cancellationToken);

        // 2. Record the rows before their events are published. A stored row without a record then can't be from a
        // listed upload. An erased row isn't recorded again, whether the erasure came before or during the import.
        var erasures = await upload.FindErasuresAsync(counted.Select(row => row.Work!.UserId), cancellationToken);
        bool IsErased(ReadRow row) =>
            erasures[row.Work!.UserId]
                .Any(e =>
                    e.Covers(row.Time.End) && (row.Has(RowFacts.Unlisted) || e.RequestedAt >= session.ReceivedAt)
                );
        bool IsFirst(ReadRow row) =>
            row.Work is { Id: null, Status: null } || _recorded.Add(UploadRow.IdOf(row, session));
        if (rows.Where(row => row.Counts && IsFirst(row) && !IsErased(row)).ToList() is [_, ..] records)
            await WriteAsync(session, records, cancellationToken);
        await upload.Held.SaveAsync(session, rows, cancellationToken);
    }

    async Task WriteAsync(ImportSession session, List<ReadRow> records, CancellationToken cancellationToken)
    {
        await using var connection = await database.OpenConnectionAsync(cancellationToken);
        await using var copy = await connection.BeginBinaryImportAsync(Copy, cancellationToken);
        foreach (var (placed, row) in records.Select(placed => (placed, UploadRow.Of(placed, session))))
            await copy.WriteRowAsync(
                cancellationToken,
                // A counted row is compared, and corrected, as a row of its file.
                upload.Request.Parent
                    ?? upload.Id,
                row.RowId,
                row.Digest,
                upload.Request.Reason is null ? row.IdDigest : null,
                session.ReceivedAt.UtcDateTime,
                row.BeginsAt,
                row.EndsAt,
                row.Day,
                row.Objects,
                row.HasTimes,
                placed.Has(RowFacts.Frozen) && !placed.Has(RowFacts.Unlisted),
                placed.Has(RowFacts.Unlisted),
                // A producer's mark must not keep a lead from being asked about it.
                placed.Plan
                    is not null
                    && (!placed.IsMarked || upload.Request.IsReportWithheld),
                session.Tenant,
                row.UserId,
                row.ProjectId,
                row.Location,
                placed.Zone.Id,
                placed
                    .WorkEvents(session)
                    .SelectMany(e => ImportBatchWriter.IdsOf(session.Source, e))
                    .Append(row.RowId)
                    .ToArray(),
                placed.Has(RowFacts.ListsDoubts)
                    ? JsonSerializer.SerializeToElement(placed.Doubts.Select(d => d.Doubt), ApiJson.Options)
                    : null
            );
        await copy.CompleteAsync(cancellationToken);
    }
}
