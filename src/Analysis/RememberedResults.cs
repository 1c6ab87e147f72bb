using Pipeline.Analysis.Cache;
using Pipeline.Analysis.Labels;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Analysis;

/// <summary>The two-level result cache: this process's memory, and a PostgreSQL table that all engines share.</summary>
/// <param name="shared">Null if the engine has no database.</param>
sealed class RememberedResults(ResultCache cache, SharedCache? shared = null)
{
    /// <summary>Returns the slot in which a request's result is looked up and stored.</summary>
    public Place Of(ChosenAlgorithm chosen, AnalysisRequest request, long n)
    {
        // Results for stored labels aren't cached. They contain user ids, and an erasure doesn't clear the caches.
        if (request.Input is LabelSet || !cache.ShouldCache(chosen.Description, n))
            return default;
        var key = CacheKey.Of(request.Tenant, chosen.Code, chosen.Description, request.Parameters, request.Input);
        return new Place(this, key, request.Algorithm, shared?.ShouldCache(chosen.Description.Cost.Of(n)) == true);
    }

    /// <summary>The cache location of one result. The default value finds and stores nothing.</summary>
    public readonly record struct Place(RememberedResults? Results, CacheKey Key, string Algorithm, bool IsShared)
    {
        public async Task<ReadOnlyMemory<byte>?> FindAsync(CancellationToken stop)
        {
            if (Results is null)
                return null;
            if (Results.Cache.Find(Key) is { } own)
                return own;
            if (!IsShared || await Results.Shared!.FindAsync(Key, stop) is not { } others)
                return null;
            Results.Cache.Add(Key, Algorithm, others);
            return others;
        }

        public Task AddAsync(ReadOnlyMemory<byte> result, CancellationToken stop)
        {
            Results?.Cache.Add(Key, Algorithm, result);
            return IsShared ? Results!.Shared!.AddAsync(Key, Algorithm, result, stop) : Task.CompletedTask;
        }
    }

    ResultCache Cache => cache;

    SharedCache? Shared => shared;
}
