namespace Pipeline.Analysis.Cache;

/// <param name="Bytes">The size of the results, plus an estimated overhead for each row.</param>
sealed record CachedResultsSize(long Entries, long Bytes);

/// <summary>
/// The table of results that all engines share. It is limited by age and size, and the least recently used results are
/// evicted first.
/// </summary>
sealed class CachedResults(NpgsqlDataSource database)
{
    const string RowBytes = "octet_length(result) + 200";

    /// <summary>Updates <c>used_at</c> at most once a minute, so that most hits don't write.</summary>
    const string FindSql = """
        WITH used AS (
            UPDATE control.cached_results SET used_at = now() WHERE key = $1 AND used_at < now() - interval '1 minute'
        )
        SELECT result FROM control.cached_results WHERE key = $1 AND made_at > now() - $2
        """;

    const string AddSql = """
        INSERT INTO control.cached_results (key, algorithm, result, made_at, used_at) VALUES ($1, $2, $3, now(), now())
        ON CONFLICT (key) DO UPDATE SET result = excluded.result, made_at = now(), used_at = now()
        """;

    const string TrimSql = $"""
        DELETE FROM control.cached_results c USING (
            SELECT key, made_at, sum({RowBytes}) OVER (ORDER BY used_at DESC, key) AS kept FROM control.cached_results
        ) r
        WHERE c.key = r.key AND (r.made_at <= now() - $1 OR r.kept > $2)
        """;

    const string SizeSql = $"""
        SELECT count(*) AS entries, coalesce(sum({RowBytes}), 0)::bigint AS bytes FROM control.cached_results
        """;

    public Task<byte[]?> FindAsync(byte[] key, TimeSpan maxAge, CancellationToken cancellationToken) =>
        database.Command(FindSql, key, maxAge).FirstOrDefaultAsync<byte[]>(cancellationToken);

    public Task<int> AddAsync(
        byte[] key,
        string algorithm,
        ReadOnlyMemory<byte> result,
        CancellationToken cancellationToken
    ) => database.Command(AddSql, key, algorithm, result).RunAsync(cancellationToken);

    /// <returns>The number of results deleted.</returns>
    public Task<int> TrimAsync(TimeSpan maxAge, long maxBytes, CancellationToken cancellationToken) =>
        database.Command(TrimSql, maxAge, (decimal)maxBytes).RunAsync(cancellationToken);

    /// <param name="algorithm">Null for all algorithms.</param>
    /// <returns>The number of results deleted.</returns>
    public Task<int> PurgeAsync(string? algorithm, CancellationToken cancellationToken) =>
        database
            .Command("DELETE FROM control.cached_results WHERE $1::text IS NULL OR algorithm = $1", algorithm)
            .RunAsync(cancellationToken);

    public Task<CachedResultsSize> GetSizeAsync(CancellationToken cancellationToken) =>
        database.Command(SizeSql).SingleAsync<CachedResultsSize>(cancellationToken);
}
