using Npgsql;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Sinks.Postgres;

/// <summary>
/// Sessions in no pool, for work that keeps a lock, settings or temporary tables in them: given back to a pool, one
/// would go on holding them. Opened when the schema is there.
/// </summary>
sealed class WorkSessions(NpgsqlDataSource sessions, SchemaReady schema)
{
    public async Task<NpgsqlConnection> OpenAsync(CancellationToken stop)
    {
        await schema.WaitAsync(stop);
        return await sessions.OpenConnectionAsync(stop);
    }

    /// <summary>
    /// For work that one process at a time does. The turn ends with the session, in whatever way that ends.
    /// </summary>
    /// <param name="work">Its name, the same in every process.</param>
    /// <param name="settings">
    /// Statements for the session, as a time after which a process that stands still loses it. By statements: poolers
    /// refuse settings that come with the connection.
    /// </param>
    /// <returns>Null while another process has the turn.</returns>
    public Task<NpgsqlConnection?> TakeTurnAsync(string work, string settings, CancellationToken stop) =>
        TryLockAsync("pg_try_advisory_lock", work, settings, stop);

    /// <summary>For work that all processes share, and that earlier releases do with <see cref="TakeTurnAsync"/>.</summary>
    /// <returns>Null while a process of such a release does the work.</returns>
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
