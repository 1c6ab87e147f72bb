using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Sinks.Postgres;

/// <summary>Finds the cause of a failed query where its exception alone doesn't show it.</summary>
sealed class QueryFailureClassifier(NpgsqlDataSource database, SchemaReady schema, TimeProvider clock)
{
    /// <summary>Only this lock mode blocks a query that reads. Migrations and promotions take it.</summary>
    const string IsTableLockedSql = """
        SELECT EXISTS (SELECT FROM pg_locks l JOIN pg_class c ON c.oid = l.relation
            WHERE l.mode = 'AccessExclusiveLock' AND c.relpersistence <> 't'
                AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database()))
        """;

    static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);

    /// <param name="isReadOnly">If false, a timeout counts as a wait for another transaction's rows.</param>
    public async Task<QueryFailure> ClassifyAsync(
        Exception exception,
        bool isReadOnly,
        CancellationToken cancellationToken
    )
    {
        // Tables and functions may be missing until the migrations have run.
        if (!schema.IsReady)
            return QueryFailure.Unavailable;
        if (!PostgresFaults.IsCommandTimeout(exception) || !isReadOnly)
            return StoreErrors.Classify(exception);
        // Npgsql reports the same timeout for a slow query, a query that waits for a lock, and a server that hangs.
        try
        {
            var isLocked = await database
                .Command(IsTableLockedSql)
                .SingleAsync<bool>(cancellationToken)
                .WaitAsync(ProbeTimeout, clock, cancellationToken);
            return isLocked ? QueryFailure.Unavailable : QueryFailure.TooSlow;
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            return QueryFailure.Unavailable;
        }
    }
}
