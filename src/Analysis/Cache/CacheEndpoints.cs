using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Microsoft.AspNetCore.Http.HttpResults;
using Pipeline.Analysis.Gateway;
using Pipeline.Hosting.Http;

namespace Pipeline.Analysis.Cache;

/// <param name="Removed">Null if there was no response. <paramref name="Error"/> then says why.</param>
sealed record StorePurge(long? Removed, string? Error);

/// <inheritdoc cref="StorePurge"/>
sealed record EnginePurge(Uri Address, long? Removed, string? Error);

/// <param name="Complete">
/// Whether PostgreSQL and every configured engine responded. If not, repeat the call to remove the rest.
/// </param>
/// <param name="Removed">The total of those that responded.</param>
sealed record CachePurge(
    bool Complete,
    string? Algorithm,
    long Removed,
    StorePurge Store,
    IReadOnlyList<EnginePurge> Engines
);

/// <param name="Entries">Null, like the bytes, if PostgreSQL is unavailable.</param>
sealed record StoreCache(long? Entries, long? Bytes, string? Error);

/// <summary>
/// Hits and misses count from the engine's start. The shared ones are this engine's lookups in PostgreSQL.
/// </summary>
sealed record EngineCacheStatistics(
    long Entries,
    long Bytes,
    long Hits,
    long Misses,
    long Evicted,
    long SharedHits,
    long SharedMisses
);

/// <param name="Cache">Null if the engine did not respond. <paramref name="Error"/> then says why.</param>
sealed record EngineCache(Uri Address, EngineCacheStatistics? Cache, string? Error);

sealed record CacheResponse(bool Complete, StoreCache Store, IReadOnlyList<EngineCache> Engines);

/// <summary>
/// Shows and purges the result caches of the engines and of PostgreSQL. An unavailable cache is reported and doesn't
/// delay the others.
/// </summary>
static class CacheEndpoints
{
    const string Path = "analysis/cache";

    public static void MapCache(this IEndpointRouteBuilder operations)
    {
        operations
            .MapLazyGet(Path, GetAsync)
            .WithName("CacheFigures")
            .WithSummary("Get the size and hit counts of the analysis result caches, for each engine and PostgreSQL")
            .Produces<CacheResponse>()
            .ProducesProblems(400);
        operations
            .MapLazyDelete(Path, PurgeAsync)
            .WithName("PurgeCache")
            .WithSummary("Delete cached analysis results from every engine and from PostgreSQL")
            .Produces<CachePurge>()
            .ProducesProblems(400);
    }

    static async Task<JsonHttpResult<CacheResponse>> GetAsync(
        HttpContext http,
        EnginePool engines,
        CachedResults results
    )
    {
        var pending = engines.SendToAllAsync(HttpMethod.Get, Path, http.RequestAborted);
        var store = await QueryStoreAsync(
            async () =>
            {
                var size = await results.GetSizeAsync(http.RequestAborted);
                return new StoreCache(size.Entries, size.Bytes, null);
            },
            error => new StoreCache(null, null, error)
        );
        var responses = (await pending)
            .Select(r => new EngineCache(r.Address, Read<EngineCacheStatistics>(r, out var error), error))
            .ToList();
        return TypedResults.Json(
            new CacheResponse(store.Error is null && responses.TrueForAll(r => r.Error is null), store, responses),
            ApiJson.Options
        );
    }

    static async Task<Results<JsonHttpResult<CachePurge>, Problem>> PurgeAsync(
        [MaxLength(AnalysisLimits.AlgorithmCharactersMax)]
        [Description("Delete only this algorithm's results. Default: all.")]
            string? algorithm,
        HttpContext http,
        EnginePool engines,
        CachedResults results,
        ILogger<CachePurge> log
    )
    {
        // 1. Purge PostgreSQL first, so that engines can't reload purged results from it. A crash after this step
        // leaves the engines unchanged.
        var store = await QueryStoreAsync(
            async () => new StorePurge(await results.PurgeAsync(algorithm, http.RequestAborted), null),
            error => new StorePurge(null, error)
        );
        // 2. Purge the engines. A result that is being computed now may still be cached afterwards.
        var responses = (
            await engines.SendToAllAsync(
                HttpMethod.Delete,
                algorithm is null ? Path : $"{Path}?algorithm={Uri.EscapeDataString(algorithm)}",
                http.RequestAborted
            )
        )
            .Select(r => new EnginePurge(r.Address, Read<Removal>(r, out var error)?.Removed, error))
            .ToList();
        var purge = new CachePurge(
            store.Error is null && responses.TrueForAll(r => r.Error is null),
            algorithm,
            (store.Removed ?? 0) + responses.Sum(r => r.Removed ?? 0),
            store,
            responses
        );
        log.CachePurged(algorithm ?? "every algorithm", purge.Removed, purge.Complete);
        return TypedResults.Json(purge, ApiJson.Options);
    }

    sealed record Removal(long Removed);

    static async Task<T> QueryStoreAsync<T>(Func<Task<T>> query, Func<string, T> onUnavailable)
    {
        try
        {
            return await query();
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            return onUnavailable(StoreFilter.UnavailableMessage);
        }
    }

    static T? Read<T>(EngineResponse response, out string? error)
        where T : class
    {
        error = response.Error;
        try
        {
            return response.State?.Deserialize<T>(ApiJson.Options);
        }
        catch (JsonException e)
        {
            error = e.Message;
            return null;
        }
    }
}
