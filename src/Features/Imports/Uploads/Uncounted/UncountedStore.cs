using Pipeline.Features.Imports.Uploads.Api;
using Pipeline.Features.Statistics.Outliers;

namespace Pipeline.Features.Imports.Uploads.Uncounted;

/// <summary>Lists and closes uncounted work.</summary>
sealed class UncountedStore(NpgsqlDataSource database, OutlierStore outliers)
{
    public static readonly Problem NotFound = new(
        404,
        "no_such_uncounted_work",
        "No uncounted work has this id. GET imports/uncounted lists the ids."
    );

    /// <summary>
    /// An SQL expression for the id of the item that represents a corrected row of <c>upload_rows</c>.
    /// </summary>
    public const string IdOfRow = "left(encode(sha256(convert_to(tenant || row_id, 'UTF8')), 'hex'), 32)::uuid";

    const int ListedMax = 1000;

    static readonly string IsOpen = $"w.closed_at IS NULL AND {UploadSql.Remains("w.import_id")}";

    public static readonly string FollowUndos = $"""
        UPDATE control.uncounted_work w SET import_id = n.import_id, closed_at = n.closed_at FROM (
            SELECT uncounted_id,
                coalesce((SELECT id FROM unnest(found_in) AS id WHERE {UploadSql.Remains("id")} LIMIT 1), import_id)
                    AS import_id,
                CASE WHEN cardinality(resolved_in) = 0 THEN closed_at
                    WHEN EXISTS (SELECT FROM unnest(resolved_in) AS id WHERE {UploadSql.Remains("id")})
                    THEN coalesce(closed_at, now()) END AS closed_at
            FROM control.uncounted_work WHERE tenant = $1 AND cardinality(found_in || resolved_in) > 1
            ORDER BY uncounted_id FOR UPDATE
        ) n
        WHERE w.uncounted_id = n.uncounted_id AND (w.import_id, w.closed_at) IS DISTINCT FROM (n.import_id, n.closed_at)
        """;

    /// <summary>Selects the item's reason if some of its hours count by now.</summary>
    static readonly string SelectPaid = $"""
        SELECT reason FROM control.uncounted_work w WHERE tenant = $1 AND uncounted_id = $2 AND (
            EXISTS (SELECT {MissingTimeSql.FromVersionsWithHours})
            OR reason = '{Held.HeldRows.Conflict.Code}')
        """;

    static string Select(string condition, int limit) =>
        $"""
            SELECT uncounted_id AS id, import_id, file, location AS "where", w.reason, detail, rows, user_id, project_id,
                day AS date, hours, objects, held IS NOT NULL AS can_count
            FROM control.uncounted_work w JOIN control.imports USING (import_id)
            WHERE w.tenant = $1 AND {IsOpen} AND {condition} ORDER BY from_at, length(location), location LIMIT {limit}
            """;

    /// <summary>Work whose person or project is unknown may be anyone's, so it matches every filter.</summary>
    public async Task<UncountedList> ListAsync(WorkFilter filter, CancellationToken cancellationToken)
    {
        const string Matches = $"""
            until_at >= $2 AND from_at < $3
                AND ((w.reason = 'shared_rows' OR user_id = ANY ($4) OR user_id = ANY ({WorkQuery.MergedIdsSql})) AND project_id = $5) IS NOT FALSE
            """;
        var items = await database
            .Command(
                Select(Matches, ListedMax + 1),
                filter.Tenant,
                filter.From,
                filter.To,
                filter.UserIds,
                filter.ProjectId
            )
            .ToListAsync<UncountedItem>(cancellationToken);
        var open = await outliers.ReadAsync(filter.ToQuery(), cancellationToken);
        items.AddRange(open.PaidTwice.Concat(open.Unpaid).Take(ListedMax + 1).Select(o => o.ToItem(filter.Zone)));
        return new([.. items.Take(ListedMax)], items.Count > ListedMax || open.IsTruncated);
    }

    public async Task<List<UncountedItem>> ListAsync(string tenant, Guid importId, CancellationToken cancellationToken)
    {
        var items = await database
            .Command(Select($"$2 = ANY (found_in) AND {UploadSql.Remains("$2")}", ListedMax), tenant, importId)
            .ToListAsync<UncountedItem>(cancellationToken);
        var own = await outliers.OfImportAsync(tenant, importId, cancellationToken);
        return [.. items.Concat(own.Select(o => o.ToItem(TimeZoneInfo.Utc))).Take(ListedMax)];
    }

    /// <returns>Null if the tenant has no such work.</returns>
    public async Task<bool?> IsOpenAsync(string tenant, Guid id, CancellationToken cancellationToken) =>
        await database
            .Command(
                $"SELECT {IsOpen} FROM control.uncounted_work w WHERE tenant = $1 AND uncounted_id = $2",
                tenant,
                id
            )
            .FirstOrDefaultAsync<bool?>(cancellationToken)
        ?? await outliers.IsOpenAsync(tenant, id, cancellationToken);

    /// <returns>The item's reason if some of its hours count by now, or else null.</returns>
    public async Task<string?> FindPaidAsync(string tenant, Guid id, CancellationToken cancellationToken) =>
        await outliers.FindAsync(tenant, id, cancellationToken) is { EntryId: not null }
            ? Accounting.LeftOutReason.OutlierCode
            : await database.Command(SelectPaid, tenant, id).FirstOrDefaultAsync<string>(cancellationToken);

    /// <param name="id">The id of one item, or that of an upload for all its items.</param>
    public async Task<int> DismissAsync(string tenant, Guid id, CancellationToken cancellationToken) =>
        await outliers.DismissAsync(tenant, id, cancellationToken)
        + await database
            .Command(
                $"""
                UPDATE control.uncounted_work w SET closed_at = now(), resolved_in = DEFAULT
                WHERE tenant = $1 AND $2 = ANY (found_in || uncounted_id) AND {IsOpen}
                """,
                tenant,
                id
            )
            .RunAsync(cancellationToken);

    /// <summary>
    /// Marks the item as resolved by a manual entry. The entry also takes over the items that were resolved by the
    /// entries that it corrects.
    /// </summary>
    public async Task ResolveAsync(
        string tenant,
        Guid? id,
        Guid[] earlierEntries,
        Guid importId,
        CancellationToken cancellationToken
    )
    {
        await outliers.ResolveAsync(tenant, id, cancellationToken);
        await database
            .Command(
                """
                UPDATE control.uncounted_work SET closed_at = now(), resolved_in = resolved_in || $4
                WHERE tenant = $1 AND (uncounted_id = $2 OR resolved_in && $3)
                """,
                tenant,
                id,
                earlierEntries,
                importId
            )
            .RunAsync(cancellationToken);
    }

    /// <returns>The id of the row, if the item represents a row whose correction was undone. Otherwise null.</returns>
    public Task<Guid?> FindCorrectedRowAsync(string tenant, Guid? id, CancellationToken cancellationToken) =>
        database
            .Command(
                $"""
                SELECT row_id FROM (SELECT tenant, original AS row_id FROM control.imports) AS corrections
                WHERE tenant = $1 AND {IdOfRow} = $2 LIMIT 1
                """,
                tenant,
                id
            )
            .FirstOrDefaultAsync<Guid?>(cancellationToken);

    /// <summary>
    /// Records a corrected row as a resolved item. The item reopens if the correction is undone and the row can't be
    /// restored. If the row had no hours, the correction also resolves its <c>missing_time</c> item.
    /// </summary>
    public Task AddCorrectedAsync(
        string tenant,
        Guid rowId,
        Guid[] uploads,
        Guid importId,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(
                $"""
                WITH resolved AS (
                    UPDATE control.uncounted_work w SET closed_at = now(), resolved_in = resolved_in || $4
                    FROM control.upload_rows o
                    WHERE o.tenant = $1 AND o.row_id = $2 AND w.closed_at IS NULL AND {MissingTimeSql.IsRowOfItem})
                INSERT INTO control.uncounted_work (uncounted_id, import_id, found_in, resolved_in, closed_at, from_at,
                    until_at, day, hours, objects, tenant, user_id, project_id, location, reason, detail)
                SELECT {IdOfRow}, import_id, $3, ARRAY[$4], now(), begins_at, begins_at, day,
                    extract(epoch FROM ends_at - begins_at) / 3600, objects, tenant, user_id, project_id, location,
                    'correction_undone', 'The correction of this row was undone. Send the file again, or enter the hours.'
                FROM control.upload_rows WHERE tenant = $1 AND row_id = $2 AND import_id = ANY ($3)
                ORDER BY received_at LIMIT 1
                ON CONFLICT (uncounted_id) DO UPDATE
                    SET import_id = excluded.import_id, found_in = $3, resolved_in = ARRAY[$4], closed_at = now()
                """,
                tenant,
                rowId,
                uploads,
                importId
            )
            .RunAsync(cancellationToken);

    /// <summary>
    /// Updates the items after an undo. Each moves to a remaining upload that contains it, and reopens if the import
    /// that resolved it was undone.
    /// </summary>
    public Task FollowUndosAsync(string tenant, CancellationToken cancellationToken) =>
        database.Command(FollowUndos, tenant).RunAsync(cancellationToken);
}
