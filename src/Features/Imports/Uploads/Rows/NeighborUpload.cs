using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Uploads.Uncounted;

namespace Pipeline.Features.Imports.Uploads.Rows;

/// <summary>
/// An earlier upload that may be a version of this file, because it covers the same time or has the same totals. It
/// collects the results of the comparison.
/// </summary>
/// <param name="HasSameName">Whether the upload has the same file name, and overlaps this file in time.</param>
/// <param name="Original">For a manual entry, the row or the uncounted work whose place it takes.</param>
/// <param name="CorrectedIn">The uploads that have that row.</param>
/// <param name="SuppliedRow">For a manual entry, the row whose missing hours it supplies.</param>
/// <param name="KeptBeside">Null unless the upload is a finished table that a lead sent.</param>
sealed record NeighborUpload(
    Guid ImportId,
    bool HasSameName,
    int Rows,
    DateOnly? FirstDay,
    DateOnly? LastDay,
    bool HasWork,
    Guid? Original,
    Guid[] CorrectedIn,
    Guid? SuppliedRow,
    Guid[]? KeptBeside
)
{
    /// <summary>Tables of all sources are compared, because a file may be sent again under another source.</summary>
    static readonly string Select = $"""
        SELECT import_id, r.*, original, kept_beside,
            coalesce(source = @source AND file = @file AND first_at <= @last AND last_at >= @first, false)
                AS has_same_name,
            ARRAY(SELECT import_id FROM control.upload_rows WHERE row_id = i.original) AS corrected_in,
            (SELECT o.row_id FROM control.uncounted_work w JOIN control.upload_rows o ON {MissingTimeSql.IsRowOfItem}
                WHERE w.uncounted_id = i.original LIMIT 1) AS supplied_row
        FROM control.imports i CROSS JOIN LATERAL (
            SELECT count(*)::int AS rows, min(day) AS first_day, max(day) AS last_day,
                bool_or(ends_at > begins_at OR objects > 0) IS TRUE AS has_work
            FROM control.upload_rows WHERE import_id = i.import_id) r
        WHERE tenant = @tenant AND (import_id = ANY (@replaces)
            OR (reason IS NULL OR original IS NOT NULL) AND parent_id IS NULL
                AND import_id IS DISTINCT FROM @importId AND {UploadSql.Remains("i.import_id")}
                AND (first_at <= @last + interval '2 days' AND last_at >= @first - interval '1 day'
                    OR import_id = ANY (@matched)
                    OR abs((totals->>'hours')::float8 - @hours::float8) < 0.001
                        AND (totals->>'objects')::bigint = @objects::bigint))
        """;

    /// <summary>People rarely work longer than this on each of two projects on the same day.</summary>
    const double HalfDayHoursMax = 6;

    /// <summary>Whether the file has all rows of the upload that still count.</summary>
    public bool IsContained { get; set; } = true;

    /// <summary>The upload's rows that the file lacks, except for days that have dropped out of a rolling export.</summary>
    public List<UploadRow> Lacking { get; } = [];

    /// <summary>
    /// The number of lacking rows whose person is in the file and whose day is within the file's range.
    /// </summary>
    public int Covered { get; set; }

    /// <summary>
    /// The number of lacking rows for which the file has the same hours and objects at the same row number, but with a
    /// different person, project or date.
    /// </summary>
    public int Edited { get; set; }

    /// <summary>
    /// The file's new rows that repeat the upload's row with the same number, for a different person, project or month.
    /// </summary>
    public List<(UploadRow Row, bool HasOtherProject)> Moved { get; } = [];

    /// <summary>
    /// Whether the file repeats the whole upload for a different person, project or month, and a coincidence is
    /// unlikely.
    /// </summary>
    public bool IsMoved =>
        Rows > 0
        && Moved.Count == Rows
        && (
            UploadRow.AreDistinctive(Moved.Select(m => m.Row))
            || Moved.Count(m => m.HasOtherProject && m.Row.Hours > HalfDayHoursMax) * 2 > Rows
        );

    /// <summary>
    /// Whether the upload is an earlier version of the file. The same file name isn't enough, because several people
    /// may give their own sheets the same name.
    /// </summary>
    /// <param name="matched">The number of the upload's rows that the file also has, changed or not.</param>
    public bool IsEarlierVersion(int matched, bool hasChanges) =>
        HasSameName
            ? (matched + Covered) * 2 >= Rows
            : (hasChanges && matched * 2 > Rows) || (matched > 0 && (matched + Edited) * 3 > Rows * 2);

    /// <param name="totals">Those of the file, if another upload is unlikely to have the same by chance.</param>
    /// <param name="matched">The uploads that have rows of the file, as keys.</param>
    public static async Task<Dictionary<Guid, NeighborUpload>> FindAsync(
        NpgsqlDataSource database,
        Upload upload,
        (DateTime First, DateTime Last)? span,
        WorkAmount? totals,
        Dictionary<Guid, int> matched,
        CancellationToken cancellationToken
    )
    {
        if (span is not var (first, last))
            return [];
        var request = upload.Request;
        var values = new
        {
            request.Tenant,
            request.Source,
            request.File,
            request.Replaces,
            first,
            last,
            importId = upload.Id,
            matched = matched.Keys.ToArray(),
            totals?.Hours,
            totals?.Objects,
        };
        var found = await database.NamedCommand(Select, values).ToListAsync<NeighborUpload>(cancellationToken);
        return found.ToDictionary(neighbor => neighbor.ImportId);
    }
}
