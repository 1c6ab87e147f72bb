using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Uploads.Rows;

/// <summary>
/// Lists rows that may correct earlier ones as uncounted work, if the sender isn't allowed to see the usual warnings. A
/// lead then finds them before paying. They are listed without hours, because some of their hours already count.
/// </summary>
sealed class PossibleCorrections(NpgsqlDataSource database)
{
    public static readonly LeftOutReason Reason = new(
        "possible_correction",
        "An earlier import has another version of this row, so too much or too little may count. "
            + "If this is a correction, import the file again and replace the earlier imports. "
            + "If it is separate work, dismiss this row."
    );

    static readonly string SelectOverlap = $"""
        SELECT EXISTS (SELECT FROM control.upload_rows r
            WHERE (r.tenant, r.user_id, r.day, r.has_times) = ($1, $2, $3, $7) AND r.row_id <> $4
                AND greatest(r.begins_at, $5) < least(r.ends_at, $6) AND {UploadSql.Counts("r")})
        """;

    readonly Dictionary<Guid, FileRow> _rows = [];
    readonly List<(Guid RowId, Guid[] Uploads)> _pairs = [];
    Guid[]? _unfinished;

    /// <summary>
    /// Whether all earlier versions come from unfinished imports. Those listed no corrections, so a retry must compare
    /// the rows again as if they were new.
    /// </summary>
    public async Task<bool> IsRetriedAsync(string tenant, UploadRow[] earlier, CancellationToken cancellationToken)
    {
        const string Select = "SELECT import_id FROM control.imports WHERE tenant = $1 AND finished_at IS NULL";
        if (earlier is [])
            return false;
        _unfinished ??= [.. await database.Command(Select, tenant).ToListAsync<Guid>(cancellationToken)];
        return earlier.SelectMany(version => version.Uploads).All(_unfinished.Contains);
    }

    /// <summary>
    /// Lists a row that has changed under the same id, unless the row has only grown and the import adds exactly the
    /// difference.
    /// </summary>
    /// <param name="placed">The same row with its final times.</param>
    public async Task AddAsync(
        ImportSession session,
        UploadRow row,
        ReadRow placed,
        UploadRow[] earlier,
        CancellationToken cancellationToken
    )
    {
        var described = new FileRow(row.Location)
        {
            UserId = placed.Work!.UserId,
            ProjectId = placed.Work.ProjectId,
            At = placed.Time.Begin,
            Digest = RowKeys.Digest($"{row.RowId} {row.Digest}"),
            Omission = Reason,
        };
        if (row.IsChanged && !await HasOnlyGrownAsync())
            session.Account.AddOmission(described);
        else if (_rows.Count < RowComparison.RowsMax)
            _rows[row.RowId] = described;

        // The added time must not overlap another row, or it would be paid only once. A row with clock times never
        // overlaps one without.
        async Task<bool> HasOnlyGrownAsync()
        {
            if (earlier is [] || !earlier.All(version => Continues(row, placed, version)))
                return false;
            var (from, until) = (earlier.Min(version => version.EndsAt), placed.Time.End.UtcDateTime);
            return row.Hours == 0
                || !await database
                    .Command(SelectOverlap, session.Tenant, row.UserId, row.Day, row.RowId, from, until, row.HasTimes)
                    .SingleAsync<bool>(cancellationToken);
        }
    }

    /// <summary>
    /// Records that a row counts in addition to an earlier row of the same person and day that the file no longer has.
    /// </summary>
    public void AddPair(UploadRow row, UploadRow earlier)
    {
        if (earlier is not { Hours: 0, Objects: 0 })
            _pairs.Add((row.RowId, earlier.Uploads));
    }

    /// <param name="versions">The earlier versions of this file. Other uploads are taken to have separate work.</param>
    public void ListPairs(ImportSession session, HashSet<Guid> versions)
    {
        foreach (var (rowId, uploads) in _pairs)
            if (versions.Overlaps(uploads) && _rows.Remove(rowId, out var row))
                session.Account.AddOmission(row);
    }

    /// <summary>
    /// Whether the row only extends its earlier version. Stored events never change, so they must equal the first
    /// events of the new version.
    /// </summary>
    static bool Continues(UploadRow row, ReadRow placed, UploadRow earlier)
    {
        var hasSamePace = Math.Abs((earlier.Hours * row.Objects) - (row.Hours * earlier.Objects)) < 0.01;
        var hasSameStart = earlier.Hours == 0 || earlier.BeginsAt == placed.Time.Begin.UtcDateTime;
        var extendsHeartbeat =
            earlier.Hours < row.Hours
            && RowEvents.HasHeartbeats(placed.Work!, row.EndsAt - row.BeginsAt)
            && (earlier.EndsAt - earlier.BeginsAt).Ticks % RowEvents.HeartbeatInterval.Ticks != 0;
        return (earlier.UserId, earlier.Day) == (row.UserId, row.Day)
            && earlier.Hours <= row.Hours
            && earlier.Objects <= row.Objects
            && hasSamePace
            && hasSameStart
            && !extendsHeartbeat;
    }
}
