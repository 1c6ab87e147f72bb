using Pipeline.Analysis.Cache;
using Pipeline.Analysis.Labels;

namespace Pipeline.Analysis;

/// <summary>The two-level result cache: this process's memory, and a PostgreSQL table that all engines share.</summary>
/// <param name="shared">Null if the engine has no database.</param>
sealed class TieredResultCache(ResultCache cache, SharedCache? shared = null)
{
    /// <summary>A cache that finds and stores nothing.</summary>
    public static TieredResultCache Disabled =>
        new(new ResultCache(new AnalysisSettings { CacheBytesMax = 0 }, TimeProvider.System));

    /// <summary>Returns the slot in which a request's result is looked up and stored.</summary>
    public CacheSlot GetSlot(ChosenAlgorithm chosen, AnalysisRequest request, long valueCount)
    {
        // Results for stored labels aren't cached. They contain user ids, and an erasure doesn't clear the caches.
        if (request.Input is LabelSet || !cache.ShouldCache(chosen.Description, valueCount))
            return default;
        var key = CacheKey.Create(
            request.Tenant,
            chosen.CodeFingerprint,
            chosen.Description,
            request.Parameters,
            request.Input
        );
        return new CacheSlot(
            this,
            key,
            request.Algorithm,
            shared?.ShouldCache(chosen.Description.Cost.Estimate(valueCount)) == true
        );
    }

    /// <summary>The cache location of one result. The default value finds and stores nothing.</summary>
    public readonly record struct CacheSlot(TieredResultCache? Owner, CacheKey Key, string Algorithm, bool IsShared)
    {
        public async Task<ReadOnlyMemory<byte>?> FindAsync(CancellationToken cancellationToken)
        {
            if (Owner is null)
                return null;
            if (Owner.Local.Find(Key, Algorithm) is { } localResult)
                return localResult;
            if (!IsShared || await Owner.Shared!.FindAsync(Key, cancellationToken) is not { } sharedResult)
                return null;
            Owner.Local.Add(Key, Algorithm, sharedResult);
            return sharedResult;
        }

        public Task AddAsync(ReadOnlyMemory<byte> result, CancellationToken cancellationToken)
        {
            Owner?.Local.Add(Key, Algorithm, result);
            return IsShared ? Owner!.Shared!.AddAsync(Key, Algorithm, result, cancellationToken) : Task.CompletedTask;
        }
    }

    ResultCache Local => cache;

    SharedCache? Shared => shared;
}
