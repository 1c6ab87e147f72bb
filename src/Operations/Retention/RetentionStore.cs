using Pipeline.Operations.Replays;

namespace Pipeline.Operations.Retention;

/// <summary>How far an open partition is stored.</summary>
/// <param name="NewestLoggedAt">The log time of its newest row; null if it has none.</param>
sealed record PartitionPosition(string Topic, int Partition, long NextOffset, DateTime? NewestLoggedAt);

/// <summary>The progress of retention in one revision.</summary>
/// <param name="OldestWeek">The Monday of the oldest week of rows; null if there is none.</param>
/// <param name="RowsFrom">The rows logged before this were dropped; null if none were.</param>
/// <param name="LedgerFrom">The ids logged before this were removed; null if none were.</param>
sealed record RevisionRetention(
    string Revision,
    DateTime? OldestWeek,
    DateTime? RowsFrom,
    DateTime? LedgerFrom,
    DateTime? PassedAt
);

/// <summary>Reads the state that retention depends on, and records its passes.</summary>
sealed class RetentionStore(NpgsqlConnection session)
{
    /// <summary>
    /// Opens a session with the lock that admits one process. A process that hangs loses its lock on a week's table
    /// within seconds, and this lock within minutes.
    /// </summary>
    /// <returns>Null while another process has the lock.</returns>
    public static Task<NpgsqlConnection?> TryLockAsync(WorkSessions sessions, CancellationToken cancellationToken) =>
        sessions.TryLockExclusiveAsync(
            "retention",
            "SET idle_in_transaction_session_timeout = '5s'; SET idle_session_timeout = '5min'; ",
            cancellationToken
        );

    public Task<List<string>> RevisionsAsync(CancellationToken cancellationToken) =>
        RevisionSql.AllAsync(session, cancellationToken);

    /// <summary>The topics that have open partitions in this revision.</summary>
    public Task<List<string>> TopicsAsync(string revision, CancellationToken cancellationToken) =>
        session
            .Command($"SELECT DISTINCT topic FROM {revision}.offsets WHERE closed_at IS NULL")
            .ToListAsync<string>(cancellationToken);

    /// <summary>The revision's open partitions, except those that a partial replay has finished.</summary>
    public Task<List<PartitionPosition>> PartitionsAsync(string revision, CancellationToken cancellationToken)
    {
        var select = $"""
            SELECT o.topic, o.partition, o.next_offset, (SELECT e.logged_at FROM {revision}.events e
                WHERE e.log_id = o.log_id ORDER BY e."offset" DESC LIMIT 1) AS newest_logged_at
            FROM {revision}.offsets o WHERE o.closed_at IS NULL
                AND NOT EXISTS (SELECT FROM control.replay_logs r WHERE r.revision = '{revision}'
                    AND r.topic_id = o.topic_id AND r.partition = o.partition AND o.next_offset >= r.ends_at)
            ORDER BY 1, 2
            """;
        return session.Command(select).ToListAsync<PartitionPosition>(cancellationToken);
    }

    /// <summary>
    /// The earlier of PostgreSQL's time and this process's, so that a clock that is ahead deletes nothing early.
    /// </summary>
    public Task<DateTime> NowAsync(DateTime local, CancellationToken cancellationToken) =>
        session.Command("SELECT least(clock_timestamp(), $1)", local).SingleAsync<DateTime>(cancellationToken);

    public Task RecordPassAsync(string revision, CancellationToken cancellationToken)
    {
        const string Upsert = """
            INSERT INTO control.retention (revision, passed_at) VALUES ($1, clock_timestamp())
            ON CONFLICT (revision) DO UPDATE SET passed_at = excluded.passed_at
            """;
        return session.Command(Upsert, revision).RunAsync(cancellationToken);
    }

    public Task<RevisionRetention> ReadAsync(string revision, CancellationToken cancellationToken)
    {
        var weeks = WeekRetention.Weeks(revision);
        var select = $"""
            SELECT $1 AS revision, (SELECT min(monday) FROM ({weeks}) AS weeks) AS oldest_week, r.rows_from,
                r.ledger_from, r.passed_at
            FROM (SELECT) AS one LEFT JOIN control.retention r ON r.revision = $1
            """;
        return session.Command(select, revision).SingleAsync<RevisionRetention>(cancellationToken);
    }
}
