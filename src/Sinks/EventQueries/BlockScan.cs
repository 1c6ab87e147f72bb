using System.Data;
using System.Runtime.CompilerServices;

namespace Pipeline.Sinks.EventQueries;

/// <summary>Reads the blocks of one query in one snapshot, and works on them with all cores.</summary>
sealed class BlockScan(NpgsqlConnection session, BlockCache cache, EventQuery query, EventAccess access)
    : IAsyncDisposable
{
    /// <summary>Blocks are loaded in waves of a limited weight. Waves start small, because a scan can end early.</summary>
    const int FirstWaveEvents = 32_000,
        WaveBlocksMax = 2000;

    static readonly int WaveEventsMax = 64_000 * Math.Clamp(Environment.ProcessorCount, 4, 8);

    /// <summary>Fewer events aren't worth waking another thread.</summary>
    const int ParallelEventsMin = 20_000;

    public NpgsqlConnection Session => session;

    public EventQuery Query => query;

    public EventAccess Access => access;

    /// <summary>The blocks that overlap the window, ordered by their first event.</summary>
    public List<ListedBlock> Blocks => access.Blocks;

    public EventFilter Filter { get; } = new(query.Filters, access, query);

    public static async Task<BlockScan> OpenAsync(
        NpgsqlDataSource database,
        BlockCache cache,
        EventQuery query,
        CancellationToken cancellationToken
    )
    {
        var session = await database.OpenConnectionAsync(cancellationToken);
        try
        {
            // Disposing of the session rolls this back.
            await session.BeginTransactionAsync(IsolationLevel.RepeatableRead, cancellationToken);
            return new(session, cache, query, await EventAccess.ReadAsync(session, query, cancellationToken));
        }
        catch
        {
            await session.DisposeAsync();
            throw;
        }
    }

    /// <summary>The rows of a block's events in the window that pass a filter, by default the query's.</summary>
    public ReadOnlyMemory<ushort> Select(BlockView block, EventFilter? filter = null) =>
        block.Select(query.Scope.Edges[0], query.Scope.Edges[^1], filter ?? Filter);

    /// <summary>Maps blocks in parallel, and returns the results in the order of the blocks.</summary>
    /// <param name="getKeys">The keys and parts that a block needs. Its times are added if the window cuts it.</param>
    public async IAsyncEnumerable<T> MapAsync<T>(
        IEnumerable<ListedBlock> blocks,
        Func<ListedBlock, IEnumerable<string>> getKeys,
        Func<BlockView, T> map,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var (waveEvents, isLarge) = (FirstWaveEvents, false);
        try
        {
            using var next = blocks.GetEnumerator();
            while (true)
            {
                List<BlockView> wave = [];
                var events = 0;
                for (
                    ;
                    events < waveEvents && wave.Count < WaveBlocksMax && next.MoveNext();
                    events += next.Current.Weight
                )
                    wave.Add(new(next.Current, access));
                if (wave is [])
                    yield break;
                if (!isLarge && waveEvents == WaveEventsMax)
                {
                    await cache.LargeScans.WaitAsync(cancellationToken);
                    isLarge = true;
                }
                waveEvents = Math.Min(waveEvents + events, WaveEventsMax);
                await LoadAsync(wave, getKeys, cancellationToken);
                var results = new T[wave.Count];
                Run(wave.Count, events, index => results[index] = map(wave[index]), cancellationToken);
                foreach (var result in results)
                    yield return result;
            }
        }
        finally
        {
            if (isLarge)
                cache.LargeScans.Release();
        }
    }

    /// <summary>Runs a step for each index, in parallel if they cover enough events.</summary>
    public static void Run(int count, long events, Action<int> step, CancellationToken cancellationToken) =>
        Parallel.For(
            0,
            count,
            new ParallelOptions
            {
                MaxDegreeOfParallelism = events < ParallelEventsMin ? 1 : Environment.ProcessorCount,
                CancellationToken = cancellationToken,
            },
            step
        );

    public async Task LoadAsync(
        List<BlockView> views,
        Func<ListedBlock, IEnumerable<string>> getKeys,
        CancellationToken cancellationToken
    )
    {
        List<(BlockView View, string Part)> missing = [];
        foreach (var view in views)
        {
            var block = view.Block;
            if (block.FirstAt < query.Scope.Edges[0] || block.LastAt >= query.Scope.Edges[^1])
                Find(BlockParts.Times);
            foreach (var key in getKeys(block))
                if (BlockView.GetPart(block, key) is { } part)
                    Find(part);

            void Find(string part)
            {
                if (!view.Parts.ContainsKey(part) && (view.Parts[part] = cache.Find(block.Id, part)!) is null)
                    missing.Add((view, part));
            }
        }
        if (missing is [])
            return;
        var wanted = missing.ConvertAll(item => (item.View.Block, item.Part));
        var parts = await BlockParts.ReadAsync(session, access.Revision, cache, wanted, cancellationToken);
        foreach (var ((view, name), part) in missing.Zip(parts))
            view.Parts[name] = part;
    }

    public ValueTask DisposeAsync() => session.DisposeAsync();
}
