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

    /// <summary>
    /// Opens a session with an exclusive advisory lock, for work that only one process may do at a time. The lock is
    /// released when the session ends for any reason.
    /// </summary>
    /// <param name="lockName">The lock's name, which must be the same in every process.</param>
    /// <param name="settings">
    /// SET statements for the session, such as a timeout after which a frozen process loses the lock. Startup options
    /// can't be used, because poolers reject them.
    /// </param>
    /// <returns>The session, or null if another process holds the lock.</returns>
    public Task<NpgsqlConnection?> TryLockExclusiveAsync(
        string lockName,
        string settings,
        CancellationToken cancellationToken
    ) => TryLockAsync("pg_try_advisory_lock", lockName, settings, cancellationToken);

    /// <summary>Opens a session with a shared advisory lock, for work that all processes share.</summary>
    /// <returns>The session, or null if a process of an earlier release holds the lock exclusively.</returns>
    public Task<NpgsqlConnection?> TryLockSharedAsync(
        string lockName,
        string settings,
        CancellationToken cancellationToken
    ) => TryLockAsync("pg_try_advisory_lock_shared", lockName, settings, cancellationToken);

    async Task<NpgsqlConnection?> TryLockAsync(
        string function,
        string lockName,
        string settings,
        CancellationToken cancellationToken
    )
    {
        var session = await OpenAsync(cancellationToken);
        try
        {
            await using var command = new NpgsqlCommand(
                $"{settings}SELECT {function}(hashtextextended('pipeline.{lockName}', 0))",
                session
            );
            if ((bool)(await command.ExecuteScalarAsync(cancellationToken))!)
                return session;
        }
        catch
        {
            await session.DisposeAsync();
            throw;
        }
        await session.DisposeAsync();
        return null;
    }
}
