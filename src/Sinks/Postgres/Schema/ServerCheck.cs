namespace Pipeline.Sinks.Postgres.Schema;

/// <summary>Checks the server and any connection pooler at startup, to fail early with a clear error.</summary>
static class ServerCheck
{
    /// <summary>The first version with <c>date_bin</c>, <c>SEARCH</c> and <c>idle_session_timeout</c>.</summary>
    public static readonly Version MinVersion = new(14, 0);

    /// <summary>One extra connection is nearly always enough, as poolers reuse the last-used session.</summary>
    const int MaxExtraConnections = 3;

    const string TransactionPoolingError =
        "The connection string points to a pooler in transaction mode. Processors need a direct connection "
        + "to PostgreSQL, or session pooling (PgBouncer: pool_mode = session).";

    /// <exception cref="InvalidOperationException">The server is too old.</exception>
    public static void AssertVersion(Version version)
    {
        if (version < MinVersion)
            throw new InvalidOperationException(
                $"PostgreSQL {MinVersion.Major} or later is required, but this server is {version}."
            );
    }

    /// <summary>
    /// Rejects a pooler in transaction mode. Such a pooler gives the server session to other clients between
    /// transactions, so settings and temporary tables go missing, and session locks are never released.
    /// </summary>
    /// <exception cref="InvalidOperationException">
    /// A connection doesn't keep its session, or the server is too old.
    /// </exception>
    public static async Task AssertStableSessionsAsync(NpgsqlDataSource database, CancellationToken cancellationToken)
    {
        await using var first = await database.OpenConnectionAsync(cancellationToken);
        AssertVersion(first.PostgreSqlVersion);
        var backendPid = await GetBackendPidAsync(first, cancellationToken);
        // The ids match on a direct connection. A pooler reports a process id of its own on connect.
        if (backendPid == first.ProcessID)
            return;
        var others = new List<NpgsqlConnection>();
        try
        {
            while (others.Count < MaxExtraConnections)
            {
                if (await TryOpenAsync(database, cancellationToken) is not { } another)
                    return;
                others.Add(another);
                // The open transaction keeps this session occupied.
                await others[^1].BeginTransactionAsync(cancellationToken);
                if (
                    await GetBackendPidAsync(others[^1], cancellationToken) == backendPid
                    || await GetBackendPidAsync(first, cancellationToken) != backendPid
                )
                    throw new InvalidOperationException(TransactionPoolingError);
            }
        }
        finally
        {
            foreach (var other in others)
                await other.DisposeAsync();
        }
    }

    /// <returns>Null if the pool or the server has no connection left, in which case the check passes.</returns>
    static async Task<NpgsqlConnection?> TryOpenAsync(NpgsqlDataSource database, CancellationToken cancellationToken)
    {
        try
        {
            return await database.OpenConnectionAsync(cancellationToken);
        }
        catch (NpgsqlException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    static Task<int> GetBackendPidAsync(NpgsqlConnection connection, CancellationToken cancellationToken) =>
        connection.Command("SELECT pg_backend_pid()").SingleAsync<int>(cancellationToken);
}
