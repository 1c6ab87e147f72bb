using Pipeline.Features.Imports.Uploads.Api;

namespace Pipeline.Features.Imports.Uploads;

/// <summary>Reads the list of uploads.</summary>
sealed class UploadStore(NpgsqlDataSource database)
{
    public static readonly Problem NotFound = new(
        404,
        "no_such_import",
        "No import has this id. pipeline imports list shows the ids."
    );

    /// <summary>
    /// Selects the tenant's uploads. One that has been idle for five minutes is assumed to have crashed, and is shown
    /// as unfinished.
    /// </summary>
    static readonly string Select = $"""
        SELECT i.import_id AS id, file, i.source, format, received_at AS imported_at, sender, reason,
            CASE WHEN u.state = 'done' THEN 'undone' WHEN u.state = 'pending' THEN 'undoing'
                WHEN i.finished_at IS NOT NULL THEN 'imported'
                WHEN active_at > clock_timestamp() - interval '5 minutes' THEN 'importing'
                ELSE 'unfinished' END AS state,
            CASE WHEN u.state = 'done' THEN u.finished_at END AS undone_at,
            CASE WHEN u.state <> 'done' THEN u.error END AS undo_error,
            u.events_removed, u.events_kept,
            CASE WHEN i.finished_at IS NOT NULL OR {UploadSql.Remains(
            "i.replaced_by"
        )} THEN replaced_by END AS replaced_by,
            totals::text AS stored_totals, rejected_rows, entry.*
        FROM control.imports i LEFT JOIN LATERAL (
            SELECT * FROM control.undos WHERE import_id = i.import_id ORDER BY requested_at DESC LIMIT 1) u ON true
        LEFT JOIN LATERAL (
            SELECT r.user_id, n.name AS user_name, r.day AS date FROM control.upload_rows r
            LEFT JOIN control.names n ON (n.tenant, n.kind, n.id) = (r.tenant, 'user', r.user_id)
            WHERE i.reason IS NOT NULL AND r.import_id = i.import_id LIMIT 1) entry ON true
        WHERE i.tenant = $1
        """;

    /// <returns>Newest first.</returns>
    public Task<List<ListedImport>> ListAsync(
        string tenant,
        string? source,
        DateTime? before,
        int limit,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(
                $"""
                {Select} AND i.source = coalesce($2, i.source) AND received_at < coalesce($3::timestamptz, 'infinity')
                ORDER BY received_at DESC LIMIT $4
                """,
                tenant,
                source,
                before,
                limit
            )
            .ToListAsync<ListedImport>(cancellationToken);

    /// <returns>Oldest first.</returns>
    public Task<List<ListedImport>> FindAsync(string tenant, Guid[] ids, CancellationToken cancellationToken) =>
        database
            .Command($"{Select} AND i.import_id = ANY ($2) ORDER BY received_at", tenant, ids)
            .ToListAsync<ListedImport>(cancellationToken);

    public async Task<ListedImport?> FindAsync(string tenant, string id, CancellationToken cancellationToken) =>
        Guid.TryParse(id, out var parsed)
            ? (await FindAsync(tenant, new[] { parsed }, cancellationToken)).FirstOrDefault()
            : null;
}
