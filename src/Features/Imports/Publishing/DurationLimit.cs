namespace Pipeline.Features.Imports.Publishing;

/// <summary>The installation's longest duration that counts as work.</summary>
sealed class DurationLimit(NpgsqlDataSource database)
{
    public async Task<TimeSpan> ReadAsync(CancellationToken cancellationToken) =>
        TimeSpan.FromMilliseconds(
            await database.Command("SELECT duration_max_ms FROM control.counting").SingleAsync<int>(cancellationToken)
        );

    /// <returns>Null if PostgreSQL is unavailable.</returns>
    public async Task<TimeSpan?> TryReadAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await ReadAsync(cancellationToken);
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            return null;
        }
    }
}
