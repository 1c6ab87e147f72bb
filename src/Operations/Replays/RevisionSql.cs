namespace Pipeline.Operations.Replays;

static class RevisionSql
{
    /// <summary>
    /// When the oldest retained row of the live revision was logged. NULL or no row if none was dropped.
    /// </summary>
    public const string RowsFrom = "SELECT rows_from FROM control.retention JOIN control.live USING (revision)";

    /// <summary>
    /// Replaces <c>{0}</c> and <c>{1}</c> with revision names. That is safe because Pipeline generates the names.
    /// </summary>
    public static string In(this string sql, string revision, string other = "") =>
        sql.Replace("{0}", revision, StringComparison.Ordinal).Replace("{1}", other, StringComparison.Ordinal);

    public static Task<string> LiveAsync(NpgsqlConnection session, CancellationToken cancellationToken) =>
        session.Command("SELECT revision FROM control.live").SingleAsync<string>(cancellationToken);

    /// <summary>Makes the revision the search path of an unpooled session.</summary>
    public static Task UseAsync(NpgsqlConnection session, string revision, CancellationToken cancellationToken) =>
        session.Command($"SET search_path = {revision}, pg_catalog").RunAsync(cancellationToken);

    /// <summary>Every revision, live or not.</summary>
    public static Task<List<string>> AllAsync(NpgsqlConnection session, CancellationToken cancellationToken) =>
        session
            .Command(@"SELECT nspname::text FROM pg_namespace WHERE nspname ~ '^rev_\d+$' ORDER BY 1")
            .ToListAsync<string>(cancellationToken);

    /// <summary>
    /// Whether the transaction failed only because another one held a lock, so that a retry can succeed.
    /// </summary>
    public static bool IsLockConflict(Exception e) =>
        e is PostgresException { SqlState: PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.DeadlockDetected };
}
