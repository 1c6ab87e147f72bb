using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.History;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Uploads.Rows;

/// <summary>
/// Keeps a changed row from counting twice in a table <see cref="TableColumns.HasRowNumbers">with row numbers</see>.
/// Numbers can shift, for example if a row is inserted. So a new row counts as a change only if the stored row with the
/// same number is no longer anywhere in the file.
/// </summary>
sealed class NumberedRows(Upload upload, NpgsqlDataSource database)
{
    static readonly string Select = $"""
        SELECT {UploadRow.Columns}, r.location, ARRAY[r.import_id] AS uploads FROM control.upload_rows r
        WHERE r.tenant = $1 AND (r.user_id, r.day) IN (SELECT * FROM unnest($2::text[], $3::date[]))
            AND r.id_digest = ANY ($4) AND {UploadSql.Counts("r")}
        """;

    readonly HashSet<Guid> _inFile = [];

    /// <summary>Call it for every row of the file before any is imported.</summary>
    public void Add(ReadRow row, ImportSession session)
    {
        if (_inFile.Count <= RowComparison.RowsMax)
            _inFile.Add(UploadRow.IdOf(row, session));
    }

    /// <returns>
    /// The changed rows, which must be left out. A replacement leaves out none, because it may take back their earlier
    /// versions.
    /// </returns>
    public async Task<List<(int Index, UploadRow Row, UploadRow[] Earlier)>> FindChangedAsync(
        ImportSession session,
        IEnumerable<ReadRow> rows,
        RowState[] states,
        CancellationToken cancellationToken
    )
    {
        if (_inFile.Count is 0 or > RowComparison.RowsMax || upload.Request.Replaces is not [])
            return [];
        var added = rows.Index()
            .Where(r => states[r.Index] == RowState.New && r.Item is { Work: not null, WrittenId: not null })
            .ToDictionary(r => r.Index, r => UploadRow.Of(r.Item, session));
        var stored = await database
            .Command(
                Select,
                session.Tenant,
                added.Values.Select(row => row.UserId).ToArray(),
                added.Values.Select(row => row.Day).ToArray(),
                added.Values.Select(row => row.IdDigest!.Value).ToArray()
            )
            .ToListAsync<UploadRow>(cancellationToken);
        var lacking = stored
            .Where(old => (old.Hours > 0 || old.Objects > 0) && !_inFile.Contains(old.RowId))
            .ToLookup(KeyOf);
        return
        [
            .. from row in added
            let earlier = lacking[KeyOf(row.Value)].Where(row.Value.MayOverlap).ToArray()
            where earlier.Length > 0
            select (row.Key, row.Value, earlier),
        ];
    }

    static (Guid?, string, string, DateOnly) KeyOf(UploadRow row) => (row.IdDigest, row.UserId, row.ProjectId, row.Day);
}
