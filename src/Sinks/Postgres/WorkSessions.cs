using Npgsql;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Sinks.Postgres;

/// <summary>
/// Opens unpooled connections for work that uses session locks, settings or temporary tables. A pooled connection would
/// keep that state after it is returned. Opening waits until the schema is up to date.
/// </summary>
sealed class WorkSessions(NpgsqlDataSource sessions, SchemaReady schema)
{
    public async Task<NpgsqlConnection> OpenAsync(CancellationToken stop)
    {
        await schema.WaitAsync(stop);
        return await sessions.OpenConnectionAsync(stop);
    }

    /// <summary>
    /// Opens a session with an exclusive advisory lock, for work that only one process may do at a time. The lock is
    /// released when the session ends for any reason.
    /// </summary>
    /// <param name="work">The lock's name, which must be the same in every process.</param>
    /// <param name="settings">
    /// SET statements for the session, such as a timeout after which a frozen process loses the lock. They are
    /// statements because poolers reject startup options.
    /// </param>
    /// <returns>The session, or null if another process holds the lock.</returns>
    public Task<NpgsqlConnection?> TakeTurnAsync(string work, string settings, CancellationToken stop) =>
        TryLockAsync("pg_try_advisory_lock", work, settings, stop);

    /// <summary>Opens a session with a shared advisory lock, for work that all processes share.</summary>
    /// <returns>The session, or null if a process of an earlier release holds the lock exclusively.</returns>
    public Task<NpgsqlConnection?> TryJoinAsync(string work, string settings, CancellationToken cancellationToken) =>
        TryLockAsync("pg_try_advisory_lock_shared", work, settings, cancellationToken);

    async Task<NpgsqlConnection?> TryLockAsync(
        string function,
        string work,
        string settings,
        CancellationToken cancellationToken
    )
    {
        var session = await OpenAsync(cancellationToken);
        try
        {
            await using var command = new NpgsqlCommand(
                $"{settings}SELECT {function}(hashtextextended('pipeline.{work}', 0))",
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
