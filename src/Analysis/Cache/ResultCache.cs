using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Internal;

namespace Pipeline.Analysis.Cache;

readonly record struct CacheStatistics(long Entries, long Bytes, long Hits, long Misses, long Evicted);

/// <summary>
/// An in-memory cache of results by tenant, algorithm, version, parameters and input. Algorithms that use random
/// numbers have their seed among the parameters, so a cached result equals a recomputed one.
/// </summary>
sealed class ResultCache(AnalysisSettings settings, TimeProvider clock)
{
    /// <summary>The estimated size of an entry without its result.</summary>
    const int EntryOverheadBytes = 200;

    /// <summary>
    /// The share of the cache that one result may take. A full cache drops the new result and frees this share, so that
    /// the result fits the next time.
    /// </summary>
    const double EntryShareMax = 0.25;

    readonly MemoryCache _results = new(
        new MemoryCacheOptions
        {
            SizeLimit = settings.CacheBytesMax,
            CompactionPercentage = EntryShareMax,
            TrackStatistics = true,
            Clock = new CacheClock(clock),
        }
    );

    public CacheStatistics Statistics =>
        _results.GetCurrentStatistics() is { } s
            ? new(s.CurrentEntryCount, s.CurrentEstimatedSize ?? 0, s.TotalHits, s.TotalMisses, s.TotalEvictions)
            : default;

    /// <summary>Whether a call is expensive enough to be cached.</summary>
    public bool ShouldCache(AlgorithmDescription algorithm, long valueCount) =>
        settings.CacheBytesMax > 0 && algorithm.Cost.Estimate(valueCount) >= settings.CacheFrom;

    public ReadOnlyMemory<byte>? Find(CacheKey key, string algorithm) =>
        _results.Get<ReadOnlyMemory<byte>?>(new EntryKey(key, algorithm));

    public void Add(CacheKey key, string algorithm, ReadOnlyMemory<byte> result)
    {
        var options = new MemoryCacheEntryOptions
        {
            Size = EntryOverheadBytes + result.Length,
            AbsoluteExpirationRelativeToNow = settings.CacheFor,
        };
        if (options.Size <= settings.CacheBytesMax * EntryShareMax)
            _results.Set(new EntryKey(key, algorithm), result, options);
    }

    /// <summary>Removes the results of one algorithm, or all results if it is null.</summary>
    /// <returns>The number of results removed.</returns>
    public int Purge(string? algorithm)
    {
        var matches = _results.Keys.Cast<EntryKey>().Where(k => algorithm is null || k.Algorithm == algorithm).ToList();
        matches.ForEach(_results.Remove);
        return matches.Count;
    }

    sealed record EntryKey(CacheKey Hash, string Algorithm);

    sealed class CacheClock(TimeProvider clock) : ISystemClock
    {
        public DateTimeOffset UtcNow => clock.GetUtcNow();
    }
}
