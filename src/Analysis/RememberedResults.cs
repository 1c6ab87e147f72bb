using Pipeline.Analysis.Cache;
using Pipeline.Analysis.Labels;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Analysis;

/// <summary>
/// Results of earlier requests, at two levels: those of this process in memory, and those of all engines in PostgreSQL.
/// </summary>
/// <param name="shared">Null where no store is at hand.</param>
sealed class RememberedResults(ResultCache cache, SharedCache? shared = null)
{
    /// <summary>The place of one request's result.</summary>
    /// <param name="n">Values that it analyses.</param>
    public Place Of(ChosenAlgorithm chosen, AnalysisRequest request, long n)
    {
        // The result for a stored project names people, and an erasure doesn't clear the caches.
        if (request.Input is LabelSet || !cache.ShouldCache(chosen.Description, n))
            return default;
        var key = CacheKey.Of(request.Tenant, chosen.Code, chosen.Description, request.Parameters, request.Input);
        return new Place(this, key, request.Algorithm, shared?.ShouldCache(chosen.Description.Cost.Of(n)) == true);
    }

    /// <summary>By default none: the result is neither looked for nor remembered.</summary>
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
