using Microsoft.Extensions.Caching.Memory;

namespace Pipeline.Sinks.EventQueries;

/// <summary>
/// The memory of all queries of blocks in this process. A block never changes, so no cached part is ever outdated.
/// </summary>
sealed class BlockCache(PostgresOptions options) : IDisposable
{
    /// <summary>About the memory of an entry without its part.</summary>
    const int EntryBytes = 320;

    /// <summary>The parts of replaced blocks may have erased data, so they don't stay until the cache is full.</summary>
    static readonly TimeSpan UnusedMax = TimeSpan.FromHours(2);

    readonly MemoryCache _parts = new(
        new MemoryCacheOptions { SizeLimit = (long)options.BlockCacheMiB << 20, CompactionPercentage = 0.1 }
    );

    /// <summary>A large scan uses all cores, so more of them at once would only need more memory.</summary>
    public SemaphoreSlim LargeScans { get; } = new(2);

    /// <summary>What one series may hold. PostgreSQL computes a larger one, because it can use its disk.</summary>
    public long SeriesBytesMax { get; init; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8;

    public object? Find(Guid block, string part) => _parts.Get((block, part));

    public void Add(Guid block, string part, object value, long bytes)
    {
        using var entry = _parts.CreateEntry((block, part));
        (entry.Value, entry.Size, entry.SlidingExpiration) = (value, EntryBytes + bytes, UnusedMax);
    }

    public void Dispose()
    {
        _parts.Dispose();
        LargeScans.Dispose();
    }
}
