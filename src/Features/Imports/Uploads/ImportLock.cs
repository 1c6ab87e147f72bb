namespace Pipeline.Features.Imports.Uploads;

/// <summary>
/// Lets one table or entry of a tenant be imported at a time, on all hosts. Otherwise two versions of a sheet could
/// each be compared before the other is recorded, and both would count.
/// </summary>
sealed class ImportLock(NpgsqlDataSource database, TimeProvider clock) : IDisposable
{
    /// <summary>The lock belongs to a transaction, so that it also works through PgBouncer.</summary>
    const string TryLock = """
        SELECT pg_try_advisory_xact_lock(hashtextextended('pipeline.imports.' || $1, 0))
        FROM set_config('idle_in_transaction_session_timeout', '0', true)
        """;

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Each lock occupies a connection, and its import needs others.</summary>
    readonly SemaphoreSlim _holders = new(
        Math.Max(1, new NpgsqlConnectionStringBuilder(database.ConnectionString).MaxPoolSize / 3)
    );

    public async Task<T> RunAsync<T>(string tenant, Func<Task<T>> import, CancellationToken cancellationToken)
    {
        for (; ; await Task.Delay(PollInterval, clock, cancellationToken))
        {
            await _holders.WaitAsync(cancellationToken);
            try
            {
                await using var connection = await database.OpenConnectionAsync(cancellationToken);
                await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
                if (await connection.Command(TryLock, tenant).SingleAsync<bool>(cancellationToken))
                    return await import();
            }
            finally
            {
                _holders.Release();
            }
        }
    }

    public void Dispose() => _holders.Dispose();
}
