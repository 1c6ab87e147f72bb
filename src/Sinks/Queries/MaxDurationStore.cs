using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Sinks.Queries;

/// <summary>
/// Stores the longest event duration that counts as work. All processors share it: each batch reads it in its
/// transaction.
/// </summary>
sealed class MaxDurationStore(NpgsqlDataSource database)
{
    public static readonly TimeSpan Default = TimeSpan.FromMilliseconds(CountingRules.DefaultLimitMs),
        Min = TimeSpan.FromMilliseconds(CountingRules.MinLimitMs),
        Max = TimeSpan.FromMilliseconds(CountingRules.MaxLimitMs);

    /// <summary>The value that was last read, or the default.</summary>
    public TimeSpan LastValue { get; private set; } = Default;

    public async Task<TimeSpan> ReadAsync(CancellationToken cancellationToken) =>
        LastValue = TimeSpan.FromMilliseconds(
            await database.Command("SELECT duration_max_ms FROM control.counting").SingleAsync<int>(cancellationToken)
        );

    /// <summary>Sets the limit, starting with each partition's next batch. Stored events aren't recounted.</summary>
    /// <param name="maxDuration">From <see cref="Min"/> to <see cref="Max"/>.</param>
    public Task SetAsync(TimeSpan maxDuration, CancellationToken cancellationToken) =>
        database
            .Command("UPDATE control.counting SET duration_max_ms = $1", (int)maxDuration.TotalMilliseconds)
            .RunAsync(cancellationToken);
}
