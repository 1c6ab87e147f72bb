namespace Pipeline.Operations.Rejections;

/// <param name="Field">A name from the event schema, or an empty string. It is never a sender's text.</param>
readonly record struct RejectionKey(string Tenant, bool IsRequest, string Reason, string Field);

/// <param name="IsRequest">Whether whole requests were rejected, and not single events.</param>
/// <param name="Reason">The error code that the sender got.</param>
/// <param name="Field">The field's name in the event schema, or null if the reason isn't about one field.</param>
sealed record Rejection(bool IsRequest, string Reason, string? Field, long Count, DateTime LastAt);

/// <summary>Adds up the recent rejections of all Ingest instances. It uses only PostgreSQL's clock.</summary>
sealed class RejectionStore(NpgsqlDataSource database)
{
    public const int WindowMinutes = 15;

    static readonly string WindowStart = $"date_trunc('minute', now()) - interval '{WindowMinutes} minutes'";

    /// <summary>Rows are locked in key order, so instances can't deadlock.</summary>
    static readonly string AddSql = $"""
        WITH expired AS (DELETE FROM control.recent_rejections WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM control.recent_rejections WHERE minute < {WindowStart} FOR UPDATE SKIP LOCKED)))
        INSERT INTO control.recent_rejections AS r (minute, last_at, tenant, is_request, reason, field, n)
        SELECT date_trunc('minute', now()), now(), *
        FROM unnest($1::text[], $2::boolean[], $3::text[], $4::text[], $5::bigint[]) ORDER BY 3, 4, 5, 6
        ON CONFLICT (tenant, minute, is_request, reason, field)
            DO UPDATE SET n = r.n + excluded.n, last_at = greatest(r.last_at, excluded.last_at)
        """;

    static readonly string SelectSql = $"""
        SELECT is_request, reason, nullif(field, '') AS field, sum(n)::bigint AS count, max(last_at) AS last_at
        FROM control.recent_rejections WHERE tenant = $1 AND minute >= {WindowStart}
        GROUP BY 1, 2, 3 ORDER BY 5 DESC, 1, 2, 3
        """;

    /// <summary>Also deletes the counts that have left the window.</summary>
    public Task AddAsync(Dictionary<RejectionKey, long> counts, CancellationToken cancellationToken) =>
        database
            .Command(
                AddSql,
                counts.Keys.Select(key => key.Tenant).ToArray(),
                counts.Keys.Select(key => key.IsRequest).ToArray(),
                counts.Keys.Select(key => key.Reason).ToArray(),
                counts.Keys.Select(key => key.Field).ToArray(),
                counts.Values.ToArray()
            )
            .RunAsync(cancellationToken);

    public Task<List<Rejection>> ReadAsync(string tenant, CancellationToken cancellationToken) =>
        database.Command(SelectSql, tenant).ToListAsync<Rejection>(cancellationToken);
}
