namespace Pipeline.Sinks.Postgres.Events;

/// <summary>
/// A session's temporary tables, in which a batch stages its changes to existing rows. The statement that reads the
/// staged rows also deletes them. <c>ON COMMIT DELETE ROWS</c> would truncate every table, TOAST table and index at
/// each commit, which takes longer than the rest of a small batch.
/// </summary>
sealed class BatchTables
{
    /// <summary>Until a vacuum, each deleted row leaves a 4-byte line pointer that every batch has to scan.</summary>
    const int MaxRowsBeforeVacuum = 10_000;

    /// <summary>Creates the tables, which exist until the session ends.</summary>
    public static readonly string CreateSql = $"""
        CREATE TEMPORARY TABLE batch_ids (
            event_id uuid NOT NULL, "offset" bigint NOT NULL, logged_at timestamptz NOT NULL, log_id int NOT NULL, tenant text COLLATE "C" NOT NULL, digest bytea NOT NULL
        );
        {CreateLikeSql("activity")}; {CreateLikeSql("objects")}; {CreateLikeSql("tasks")}
        """;

    /// <summary>
    /// Shrinks and freezes the tables, which prevents transaction id wraparound. Autovacuum can't process temporary
    /// tables, so their session must. Otherwise, PostgreSQL would vacuum continuously after 200 million transactions,
    /// and reject writes after 2 billion.
    /// </summary>
    public const string VacuumSql =
        "VACUUM (FREEZE) pg_temp.batch_ids, pg_temp.batch_activity, pg_temp.batch_objects, pg_temp.batch_tasks";

    int _rowsSinceVacuum;

    public bool NeedsVacuum => _rowsSinceVacuum >= MaxRowsBeforeVacuum;

    public void CountStagedRows(int rows) => _rowsSinceVacuum += rows;

    public void MarkVacuumed() => _rowsSinceVacuum = 0;

    /// <summary>Returns a statement for a <c>WITH</c> clause that deletes and returns a table's staged rows.</summary>
    public static string DrainSql(string table) => $"DELETE FROM pg_temp.batch_{table} RETURNING *";

    /// <summary>
    /// Returns a statement that updates each stored row <c>a</c> from its staged row <c>b</c>. The subquery forces one
    /// index lookup per row, whatever the table's statistics are. The caller must own or have locked the rows.
    /// </summary>
    public static string UpdateSql(string table, string assignments, string match) =>
        $"""
            WITH b AS ({DrainSql(table)})
            UPDATE {table} a SET {assignments}
            FROM b, LATERAL (SELECT a.ctid AS row_id FROM {table} a WHERE {match} OFFSET 0) AS found
            WHERE a.ctid = found.row_id
            """;

    static string CreateLikeSql(string table) =>
        $"CREATE TEMPORARY TABLE batch_{table} AS SELECT * FROM pipeline.{table} WITH NO DATA";
}
