using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Sinks.Postgres;

/// <summary>
/// Opens unpooled connections for work that uses session locks, settings or temporary tables. A pooled connection would
/// keep that state after it is returned. Opening waits until the schema is up to date.
/// </summary>
sealed class WorkSessions(NpgsqlDataSource dataSource, SchemaReady schema)
{
    public async Task<NpgsqlConnection> OpenAsync(CancellationToken cancellationToken)
    {
        await schema.WaitAsync(cancellationToken);
        return await dataSource.OpenConnectionAsync(cancellationToken);
    }

    /// <param name="settings">
    /// SET statements for the session, such as a timeout after which a frozen process loses its locks. Startup options
    /// can't be used, because poolers reject them.
    /// </param>
    public async Task<NpgsqlConnection> OpenAsync(string settings, CancellationToken cancellationToken) =>
        (await TryOpenAsync($"{settings}SELECT true", cancellationToken))!;

    /// <summary>
    /// Opens a session with an exclusive advisory lock, for work that only one process may do at a time. The lock is
    /// released when the session ends for any reason.
    /// </summary>
    /// <param name="lockName">The lock's name, which must be the same in every process.</param>
    /// <param name="settings">As for <see cref="OpenAsync(string, CancellationToken)"/>.</param>
    /// <returns>The session, or null if another process holds the lock.</returns>
    public Task<NpgsqlConnection?> TryLockExclusiveAsync(
        string lockName,
        string settings,
        CancellationToken cancellationToken
    ) =>
        TryOpenAsync(
            $"{settings}SELECT pg_try_advisory_lock(hashtextextended('pipeline.{lockName}', 0))",
            cancellationToken
        );

    async Task<NpgsqlConnection?> TryOpenAsync(string condition, CancellationToken cancellationToken)
    {
        var session = await OpenAsync(cancellationToken);
        var isKept = false;
        try
        {
            isKept = await session.Command(condition).SingleAsync<bool>(cancellationToken);
            return isKept ? session : null;
        }
        finally
        {
            if (!isKept)
                await session.DisposeAsync();
        }
    }
}
