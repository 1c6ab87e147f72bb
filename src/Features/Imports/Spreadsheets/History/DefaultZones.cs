using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Uploads.Rows;
using Pipeline.Features.People.Calendar;

namespace Pipeline.Features.Imports.Spreadsheets.History;

/// <summary>
/// Chooses the time zones for a table that is sent without <c>time_zone</c>. New rows get the team's zone. Stored rows
/// keep the zone in which they were imported. Otherwise they would look changed, and a task's new status could get an
/// earlier time than its stored one.
/// </summary>
sealed class DefaultZones(NpgsqlDataSource database, TeamZones teams)
{
    const int ChunkRows = 1000;

    static readonly string SelectZones = $"""
        SELECT DISTINCT ON (row_id) row_id, time_zone FROM control.upload_rows r
        WHERE row_id = ANY ($2) AND tenant = $1 AND import_id <> ALL ($3) AND {UploadSql.Counts("r")}
        ORDER BY row_id, received_at
        """;

    /// <returns>The mapping with the team's zone, unless the request has a zone or the team has none.</returns>
    public async Task<TableMapping> ApplyAsync(TableMapping mapping, string tenant, CancellationToken cancellationToken)
    {
        try
        {
            if (
                mapping.ZoneSource != ZoneSource.None
                || await teams.ReadAsync(tenant, cancellationToken) is not { } name
            )
                return mapping;
            if (ZoneNames.TryFind(name, out var zone))
                return mapping.With(zone, ZoneSource.Team);
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            // Continue with an unreadable zone. The import then fails only if the table has a time without an offset.
        }
        return mapping.With(TimeZoneInfo.Utc, ZoneSource.Unreadable);
    }

    /// <returns>The plan with <see cref="TablePlan.RowZones"/>.</returns>
    public async Task<TablePlan> KeepStoredAsync(
        ImportFile file,
        TablePlan plan,
        IReadOnlyList<TablePlan> legacy,
        ImportSession session,
        CancellationToken cancellationToken
    )
    {
        // A session without an upload must not look up stored rows, because its sender may not be allowed to see them.
        if (plan.Mapping.ZoneSource != ZoneSource.Team || session.Upload is null)
            return plan;
        Dictionary<int, TimeZoneInfo> zones = [];
        var reader = new TableReader(plan, legacy, file, new WorkTimeline(plan.Formats.Zone, session.ReceivedAt));
        // A row's key doesn't depend on its zone.
        var rows = plan.ReadAsync(file, cancellationToken).Select(row => reader.Read(row) with { Source = default });
        await foreach (var chunk in rows.Index().Where(row => row.Item.Work is not null).Chunk(ChunkRows))
        {
            var names = await FindAsync([.. chunk.Select(row => row.Item)], session, cancellationToken);
            foreach (var ((position, row), name) in chunk.Zip(names))
            {
                if (name is null || !ZoneNames.TryFind(name, out var zone) || zone.Id == row.Zone.Id)
                    continue;
                zones[position] = zone;
                if (row.Work!.End.Offset is null && row.Work.End.In(zone) != row.Work.End.In(row.Zone))
                    session.Warn(
                        "earlier_zone_kept",
                        $"Rows that were imported in {zone.Id} stay in that zone. To move them to {row.Zone.Id}, "
                            + "replace the imports that have them."
                    );
            }
        }
        return plan with { RowZones = zones };
    }

    /// <returns>
    /// The zone in which each row is stored, or null for a new row. A stored row that belongs to no listed upload is
    /// assumed to be in UTC.
    /// </returns>
    async Task<string?[]> FindAsync(ReadRow[] rows, ImportSession session, CancellationToken cancellationToken)
    {
        var states = await RowStates.FindAsync(rows, session, cancellationToken);
        Guid[] ids =
        [
            .. rows.Select(
                (row, i) => UploadRow.IdOf(states[i] == RowState.StoredByLegacy ? row.Legacy! : row, session)
            ),
        ];
        try
        {
            var select = database.Command(SelectZones, session.Tenant, ids, session.Upload!.Request.Replaces);
            var listed = (await select.ToListAsync<(Guid, string)>(cancellationToken)).ToDictionary();
            return
            [
                .. ids.Select((id, i) => listed.GetValueOrDefault(id) ?? (states[i] == RowState.New ? null : "UTC")),
            ];
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            throw new DeliveryFailedException("PostgreSQL is unavailable.");
        }
    }
}
