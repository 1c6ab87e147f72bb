using System.Runtime.InteropServices;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;

namespace Pipeline.Analysis.Cache;

/// <summary>
/// The second level of the cache: expensive results in PostgreSQL, for all engines. If PostgreSQL is unavailable or
/// doesn't have the table yet, a lookup is a miss and the request still succeeds.
/// </summary>
sealed class SharedCache(
    CachedResults results,
    AnalysisSettings settings,
    [FromKeyedServices(Dependencies.Postgres)] Breaker postgres
)
{
    /// <summary>The timeout for each cache read or write.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);

    long _hits,
        _misses;

    public (long Hits, long Misses) Statistics => (Volatile.Read(ref _hits), Volatile.Read(ref _misses));

    /// <summary>Excludes cheap calls, for which a lookup would cost a large part of the computation time.</summary>
    public bool ShouldCache(TimeSpan cost) => settings.SharedCacheBytesMax > 0 && cost >= settings.SharedCacheFrom;

    public async Task<byte[]?> FindAsync(CacheKey key, CancellationToken cancellationToken)
    {
        var found = await TryAsync(
            token => results.FindAsync(ToBytes(key), settings.CacheFor, token),
            cancellationToken
        );
        Interlocked.Increment(ref found is null ? ref _misses : ref _hits);
        return found;
    }

    public Task AddAsync(
        CacheKey key,
        string algorithm,
        ReadOnlyMemory<byte> result,
        CancellationToken cancellationToken
    ) =>
        result.Length > settings.SharedCacheBytesMax / 4
            ? Task.CompletedTask
            : TryAsync(token => results.AddAsync(ToBytes(key), algorithm, result, token), cancellationToken);

    async Task<T?> TryAsync<T>(Func<CancellationToken, Task<T>> query, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(Timeout);
        try
        {
            return await postgres.RunAsync(query, timeout.Token);
        }
        catch (Exception e)
            when (e is NpgsqlException or NotTriedException
                || PostgresFaults.Classify(e) == StoreFault.Transient
                || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested)
            )
        {
            return default;
        }
    }

    static byte[] ToBytes(CacheKey key) => MemoryMarshal.AsBytes(new ReadOnlySpan<CacheKey>(in key)).ToArray();
}
