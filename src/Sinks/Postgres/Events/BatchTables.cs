namespace Pipeline.Sinks.Postgres.Events;

/// <summary>
/// The temporary tables of a session. What a batch changes of known rows goes through them; the statement that reads
/// their rows deletes them. <c>ON COMMIT DELETE ROWS</c> would empty all of them, their TOAST tables and the indexes of
/// these at every commit, which took longer than the rest of a small batch.
/// </summary>
sealed class BatchTables
{
    /// <summary>Deleted rows leave four bytes behind, which each batch reads past.</summary>
    const int RowsMax = 10_000;

    /// <summary>They live as long as the session.</summary>
    public static readonly string Make = $"""
        CREATE TEMPORARY TABLE batch_ids (
            event_id uuid NOT NULL, "offset" bigint NOT NULL, logged_at timestamptz NOT NULL, log_id int NOT NULL, tenant text COLLATE "C" NOT NULL, digest bytea NOT NULL
        );
        {Like("activity")}; {Like("objects")}; {Like("tasks")}
        """;

    /// <summary>
    /// Makes them small again, and young. Autovacuum does not reach temporary tables, and the database is as old as its
    /// oldest table: after 200 million transactions PostgreSQL would vacuum everything again and again, and after two
    /// thousand million write nothing any more. Their session alone can vacuum them.
    /// </summary>
    public const string Renew =
        "VACUUM (FREEZE) pg_temp.batch_ids, pg_temp.batch_activity, pg_temp.batch_objects, pg_temp.batch_tasks";

    int _rows;

    /// <summary>Whether so much went through them that they are to be renewed.</summary>
    public bool AreLong => _rows >= RowsMax;

    public void Note(int rows) => _rows += rows;

    public void Renewed() => _rows = 0;

    /// <summary>The rows of one of them, which is empty afterwards; for <c>WITH</c>.</summary>
    public static string Take(string table) => $"DELETE FROM pg_temp.batch_{table} RETURNING *";

    static string Like(string table) =>
        $"CREATE TEMPORARY TABLE batch_{table} AS SELECT * FROM pipeline.{table} WITH NO DATA";
}
