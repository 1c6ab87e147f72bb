using System.Text.Json;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Features.Imports.Spreadsheets.History;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.Imports.Uploads.Rows;

/// <summary>Looks up the earlier versions of a table's rows and records the new ones, one chunk at a time.</summary>
sealed class RowLog(Upload upload, NpgsqlDataSource database, Pseudonyms pseudonyms)
{
    static readonly string SelectCorrected =
        $"SELECT id FROM unnest($2::uuid[]) AS id WHERE {UploadSql.IsCorrected("id", "$3")}";

    /// <summary>
    /// Records that this upload also contains the corrected rows. If a row's earlier uploads and then its correction
    /// are undone, the row becomes uncounted work of this upload.
    /// </summary>
    const string AddToCorrected = $"""
        UPDATE control.uncounted_work SET found_in = found_in || $3
        WHERE tenant = $1 AND $3 <> ALL (found_in) AND uncounted_id IN (
            SELECT {Uncounted.UncountedStore.IdOfRow} FROM (SELECT $1::text AS tenant, unnest($2::uuid[]) AS row_id) r)
        """;

    static readonly string SelectVersions = $"""
        SELECT {UploadRow.Columns}, min(r.location) AS location, array_agg(r.import_id) AS uploads
        FROM control.upload_rows r
        WHERE r.row_id = ANY ($2) AND r.tenant = $1 AND {UploadSql.Counts("r")}
        GROUP BY {UploadRow.Columns} ORDER BY min(r.received_at)
        """;

    const string Copy = """
        COPY control.upload_rows (import_id, row_id, digest, id_digest, received_at, begins_at, ends_at, day, objects,
            has_times, is_changed, is_unlisted, tenant, user_id, project_id, location, time_zone, event_ids,
            doubts)
        FROM STDIN (FORMAT BINARY)
        """;

    readonly Dictionary<string, TimeZoneInfo> _otherZones = [];

    /// <summary>The table's time zone. Null if the upload isn't a table.</summary>
    public TimeZoneInfo? Zone { get; private set; }

    public NumberedRows Numbered { get; } = new(upload, database);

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
        RowState[] states,
        Func<Task> place,
        CancellationToken cancellationToken
    )
    {
        Zone = zone;
        foreach (var row in rows.Where(row => row.Zone.Id != zone.Id))
            _otherZones[row.Source.Location] = row.Zone;
        ReadRow Counted(int i) => states[i] == RowState.StoredByLegacy ? rows[i].Legacy! : rows[i];

        // 1. Record the ids that delivery won't record, so that an undo finds them: those of the reservations, and
        // those of the events of rows that are skipped because an earlier release stored them.
        await LeaveOutCorrectedAsync(session, rows, states, cancellationToken);
        foreach (var (i, row, earlier) in await Numbered.FindChangedAsync(session, rows, states, cancellationToken))
        {
            upload.Comparison.AddLeftOut(row, earlier);
            rows[i] = rows[i] with { Work = null, Legacy = null, Ignored = IgnoredRows.Changed };
        }
        var own = Enumerable
            .Range(0, rows.Length)
            .Where(i => Counted(i).Work is not null)
            .ToDictionary(i => i, i => UploadRow.Of(Counted(i), session));
        Guid[] ids = [.. own.Values.Select(row => row.RowId)];
        await upload.AddIdsAsync(
            [.. own.Keys.Select(i => RowStates.IdOf(Counted(i), session))],
            own.Keys.Select(i => Counted(i).Time.End),
            cancellationToken
        );
        var kept = own
            .Keys.Where(i => states[i] == RowState.StoredByLegacy)
            .SelectMany(i => WorkEvents(Counted(i), session));
        foreach (var chunk in kept.Chunk(ImportSession.ChunkEventsMax))
            await upload.AddEventsAsync(chunk, cancellationToken);

        // 2. Compare the rows before placing them, because a correction may not fit next to its earlier version.
        var versions = (
            await database.Command(SelectVersions, session.Tenant, ids).ToListAsync<UploadRow>(cancellationToken)
        ).ToLookup(row => row.RowId);
        bool HasNoRecord(int i) => states[i] != RowState.New && !versions.Contains(own[i].RowId);
        var changedKeys = await new UnlistedRows(database, pseudonyms, session).FindChangedAsync(
            own.Keys.Where(HasNoRecord).Select(Counted),
            cancellationToken
        );
        await place();
        var erasures = await upload.FindErasuresAsync(
            own.Keys.Select(i => Counted(i).Work?.UserId).OfType<string>(),
            cancellationToken
        );
        List<(UploadRow, ReadRow)> records = [];
        foreach (var (i, stated) in own)
        {
            UploadRow[] earlier = [.. versions[stated.RowId].Where(v => v.Uploads.Any(id => id != upload.Id))];
            var row = stated with
            {
                IsLeftOut = Counted(i).Work is null,
                IsUnlisted = HasNoRecord(i) || earlier.Any(v => v.IsUnlisted),
                IsChanged = changedKeys.Contains(Counted(i).Key) || stated.Changes(earlier),
            };
            var corrections = upload.Comparison.Corrections;
            var isRetried =
                corrections is not null && await corrections.IsRetriedAsync(session.Tenant, earlier, cancellationToken);
            var isFirst = upload.Comparison.Add(row, isRetried ? [] : earlier);
            if (isFirst && !row.IsLeftOut && corrections is not null)
                await corrections.AddAsync(session, row, Counted(i), earlier, cancellationToken);
            // The stored events of an unlisted row are paid by active time, so its new events must be too.
            if (row.IsUnlisted)
                rows[i] = rows[i] with { IsStated = false };
            // Don't record an erased row again, whether the erasure came before this file was sent again or during the
            // import.
            if (
                isFirst
                && Counted(i) is { Work: { } work } placed
                && !erasures[work.UserId]
                    .Any(e => e.Covers(placed.Time.End) && (HasNoRecord(i) || e.RequestedAt >= session.ReceivedAt))
            )
                records.Add((row, placed with { Doubts = rows[i].Doubts }));
        }

        // 3. Record the rows before their events are published. A stored row without a record then can't be from a
        // listed upload.
        if (upload.Id is not null && records.Count > 0)
            await WriteAsync(session, records, cancellationToken);
    }

    /// <summary>The events that carry a row's hours and objects.</summary>
    public static IEnumerable<ImportedEvent> WorkEvents(ReadRow row, ImportSession session) =>
        row.Events(session).Where(e => e.Type != EventType.TaskStatus);

    /// <summary>
    /// Leaves out the rows that a manual entry has corrected. A correction covers only hours and objects, so the row's
    /// task status is still imported.
    /// </summary>
    async Task LeaveOutCorrectedAsync(
        ImportSession session,
        ReadRow[] rows,
        RowState[] states,
        CancellationToken cancellationToken
    )
    {
        var byId = (
            from row in rows.Index()
            from reading in row.Item.Earlier.Prepend(row.Item)
            where reading.Work is not null
            select (row.Index, Reading: reading)
        ).ToLookup(r => UploadRow.IdOf(r.Reading, session));
        var corrected = await database
            .Command(SelectCorrected, session.Tenant, byId.Select(g => g.Key).ToArray(), upload.Request.Replaces)
            .ToListAsync<Guid>(cancellationToken);
        if (corrected.Count > 0 && upload.Id is { } importId)
            await database
                .Command(AddToCorrected, session.Tenant, corrected.ToArray(), importId)
                .RunAsync(cancellationToken);
        foreach (var (i, reading) in corrected.SelectMany(id => byId[id]).DistinctBy(r => r.Index))
        {
            upload.Comparison.AddCorrected(UploadRow.IdOf(reading, session));
            foreach (var e in reading.Events(session).Where(e => e.Type == EventType.TaskStatus))
                await session.AddAsync(e, cancellationToken);
            (rows[i], states[i]) = (
                rows[i] with
                {
                    Work = null,
                    Error = null,
                    Legacy = null,
                    Ignored = IgnoredRows.CorrectedByHand,
                },
                RowState.New
            );
            session.Warn(
                IgnoredRows.CorrectedByHand,
                "Rows that a manual entry has corrected are left out. To use the file's version, undo that entry and "
                    + "send the file again."
            );
        }
    }

    async Task WriteAsync(
        ImportSession session,
        List<(UploadRow, ReadRow)> records,
        CancellationToken cancellationToken
    )
    {
        await using var connection = await database.OpenConnectionAsync(cancellationToken);
        await using var copy = await connection.BeginBinaryImportAsync(Copy, cancellationToken);
        foreach (var (row, placed) in records)
            await copy.WriteRowAsync(
                cancellationToken,
                upload.Id,
                row.RowId,
                row.Digest,
                upload.Request.Reason is null ? row.IdDigest : null,
                session.ReceivedAt.UtcDateTime,
                placed.Time.Begin.UtcDateTime,
                placed.Time.End.UtcDateTime,
                row.Day,
                row.Objects,
                row.HasTimes,
                row.IsChanged,
                row.IsUnlisted,
                session.Tenant,
                row.UserId,
                row.ProjectId,
                row.Location,
                placed.Zone.Id,
                WorkEvents(placed, session)
                    .SelectMany(e => ImportBatchWriter.IdsOf(session.Source, e))
                    .Append(RowStates.IdOf(placed, session))
                    .ToArray(),
                placed.Doubts is []
                    ? null
                    : JsonSerializer.SerializeToElement(placed.Doubts.Select(d => d.Doubt), ApiJson.Options)
            );
        await copy.CompleteAsync(cancellationToken);
    }
}
