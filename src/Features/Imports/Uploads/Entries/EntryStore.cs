using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Uploads.Api;

namespace Pipeline.Features.Imports.Uploads.Entries;

/// <param name="EventIds">The event ids of all versions of the row.</param>
/// <param name="Start">Null if the row has only a date.</param>
sealed record CorrectedRow(
    Guid[] Uploads,
    Guid? Original,
    DateOnly Day,
    DateTime? Start,
    string Source,
    int Objects,
    string TimeZone,
    Guid[] EventIds,
    bool IsCorrected
);

/// <summary>Reads the rows that a manual entry can correct.</summary>
sealed class EntryStore(NpgsqlDataSource database)
{
    const int ListedMax = 1000;

    /// <summary>
    /// An SQL condition: the row has events, and all of them are known. They aren't all known if an earlier release
    /// stored a different version of the row.
    /// </summary>
    const string IsCorrectable = "cardinality(r.event_ids) > 1 AND NOT (r.is_unlisted AND r.is_changed)";

    static readonly string SelectEntries = $"""
        SELECT row_id AS id, import_id, source, file, location AS "where", reason, user_id, project_id, day AS date,
            round(extract(epoch FROM ends_at - begins_at)::numeric / 3600, 6)::float8 AS hours, objects,
            begins_at AS starts_at, has_times
        FROM (
            SELECT DISTINCT ON (row_id) * FROM control.upload_rows r
            WHERE tenant = $1 AND CASE WHEN has_times THEN (ends_at > $2 OR begins_at = $2) AND begins_at < $3
                ELSE day >= $6 AND day < $7 END
                AND ($4::text[] IS NULL OR user_id = ANY ($4 || {WorkQuery.MergedIdsSql}))
                AND project_id = coalesce($5, project_id)
                AND {IsCorrectable} AND {UploadSql.Counts("r")}
            ORDER BY row_id, received_at
        ) r JOIN control.imports USING (import_id)
        ORDER BY day, user_id, begins_at LIMIT {ListedMax + 1}
        """;

    /// <summary>
    /// Selects one row. It also finds a row that was already taken back, so that an interrupted correction can be
    /// repeated.
    /// </summary>
    static readonly string SelectRow = $"""
        WITH versions AS (
            SELECT * FROM control.upload_rows r
            WHERE row_id = $2 AND tenant = $1 AND {UploadSql.Remains("r.import_id")}
        )
        SELECT ARRAY(SELECT import_id FROM versions) AS uploads, original, day,
            CASE WHEN has_times THEN begins_at END AS start,
            source, objects, time_zone, {UploadSql.IsCorrected("$2")} AS is_corrected,
            ARRAY(SELECT DISTINCT unnest(event_ids) FROM versions) AS event_ids
        FROM versions r JOIN control.imports USING (import_id) WHERE {IsCorrectable} ORDER BY r.received_at LIMIT 1
        """;

    public async Task<EntryList> ListAsync(WorkFilter filter, CancellationToken cancellationToken)
    {
        // As in timesheets, a row with only a date is in the period that has its noon.
        DateOnly DayOf(DateTime edge) =>
            DateOnly.FromDateTime(TimeZoneInfo.ConvertTimeFromUtc(edge, filter.Zone).AddHours(12).AddTicks(-1));
        var entries = await database
            .Command(
                SelectEntries,
                filter.Tenant,
                filter.From,
                filter.To,
                filter.UserIds,
                filter.ProjectId,
                DayOf(filter.From),
                DayOf(filter.To)
            )
            .ToListAsync<ImportEntry>(cancellationToken);
        return new([.. entries.Take(ListedMax)], entries.Count > ListedMax);
    }

    public Task<CorrectedRow?> FindAsync(string tenant, Guid id, CancellationToken cancellationToken) =>
        database.Command(SelectRow, tenant, id).FirstOrDefaultAsync<CorrectedRow>(cancellationToken);

    /// <summary>Finds the entry that an earlier attempt of the same request has made.</summary>
    /// <returns>The default if there is none.</returns>
    public Task<(Guid? ImportId, bool IsSame, bool IsFinished)> FindRepeatedAsync(
        string tenant,
        Guid rowId,
        string userId,
        WorkEntry work,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(
                $"""
                SELECT import_id, (user_id, project_id, day, objects) = ($3, $4, $5, $6)
                    AND abs(extract(epoch FROM ends_at - begins_at)::float8 * 1000 - $7) < 1, finished_at IS NOT NULL
                FROM control.upload_rows r JOIN control.imports i USING (import_id, tenant)
                WHERE tenant = $1 AND row_id = $2 AND {UploadSql.Remains("r.import_id")} ORDER BY finished_at LIMIT 1
                """,
                tenant,
                rowId,
                userId,
                work.ProjectId,
                work.End.Date,
                work.Objects,
                work.Milliseconds
            )
            .FirstOrDefaultAsync<(Guid?, bool, bool)>(cancellationToken);

    /// <summary>
    /// The number of entries that have replaced this row or resolved this uncounted work, including those that were
    /// undone since.
    /// </summary>
    public Task<long> CountCorrectionsAsync(string tenant, Guid id, CancellationToken cancellationToken) =>
        database
            .Command("SELECT count(finished_at) FROM control.imports WHERE tenant = $1 AND corrects = $2", tenant, id)
            .SingleAsync<long>(cancellationToken);
}
