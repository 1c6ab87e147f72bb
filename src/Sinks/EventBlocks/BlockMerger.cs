using Pipeline.Sinks.Postgres.Queues;

namespace Pipeline.Sinks.EventBlocks;

/// <summary>Merges small blocks, in the revision of the session's search path. Any number of mergers can run at once.</summary>
sealed class BlockMerger(NpgsqlConnection session)
{
    /// <summary>A block is small if it is less than half full, as in the index <c>event_blocks_small</c>.</summary>
    const string Select = """
        SELECT g.week + interval '168 hours' < now() AS is_closed, s.* FROM (
            SELECT week, tenant, event_type, name FROM event_blocks WHERE weight < 16000 GROUP BY 1, 2, 3, 4
            HAVING count(*) >= CASE WHEN week + interval '168 hours' < now() THEN 2 ELSE $1 END) AS g,
        LATERAL (
            SELECT array_agg(id ORDER BY first_at, id) AS ids, array_agg(weight ORDER BY first_at, id) AS weights
            FROM event_blocks b WHERE weight < 16000
                AND (b.week, b.tenant, b.event_type, b.name) = (g.week, g.tenant, g.event_type, g.name)) AS s
        """;

    /// <summary>While events keep arriving, a merge waits for this many blocks, which shares its cost among them.</summary>
    const int BlocksWhileBusy = 8;

    /// <summary>Smaller blocks cost as much to merge as one of this weight.</summary>
    const int WeightMin = 32;

    /// <param name="isBusy">Whether events have arrived since the last pass.</param>
    public async Task RunAsync(bool isBusy, CancellationToken cancellationToken)
    {
        var groups = await session
            .Command(Select, isBusy ? BlocksWhileBusy : 2)
            .ToListAsync<(bool IsClosed, Guid[] Ids, int[] Weights)>(cancellationToken);
        var merges = groups
            .SelectMany(group => Pack(Choose([.. group.Ids.Zip(group.Weights)], group.IsClosed), block => block.Weight))
            .Where(blocks => blocks.Count > 1);
        foreach (var step in Pack(merges, blocks => blocks.Sum(block => Math.Max(block.Weight, WeightMin))))
            await MergeAsync(step.ConvertAll(blocks => blocks.ConvertAll(block => block.Id)), cancellationToken);
    }

    /// <summary>
    /// A block waits until the smaller ones have half its weight, so an event is rewritten only a few times. A week that
    /// is over gets few new blocks, so all of its blocks are merged.
    /// </summary>
    static List<(Guid Id, int Weight)> Choose(List<(Guid Id, int Weight)> blocks, bool isClosed)
    {
        var (smaller, largest) = (0L, 0);
        foreach (var weight in blocks.Select(block => block.Weight).Order())
        {
            if (isClosed || weight <= 2 * Math.Max(smaller, WeightMin))
                largest = weight;
            smaller += weight;
        }
        return blocks.FindAll(block => block.Weight <= largest);
    }

    /// <summary>Splits the items, in their order, into lists that have at most the weight of a full block.</summary>
    static IEnumerable<List<T>> Pack<T>(IEnumerable<T> items, Func<T, int> getWeight)
    {
        var (list, weight) = (new List<T>(), 0);
        foreach (var item in items)
        {
            if (list.Count > 0 && weight + getWeight(item) > Block.EventsMax)
            {
                yield return list;
                (list, weight) = ([], 0);
            }
            list.Add(item);
            weight += getWeight(item);
        }
        if (list.Count > 0)
            yield return list;
    }

    async Task MergeAsync(List<List<Guid>> merges, CancellationToken cancellationToken)
    {
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        await session.Command(BackgroundTransaction.UseIndexes).RunAsync(cancellationToken);
        Guid[] all = [.. merges.SelectMany(ids => ids)];
        var locked = await BlockTable.LockAsync(session, all, skipsLocked: true, cancellationToken);
        merges = [.. merges.Select(ids => ids.FindAll(locked.ContainsKey)).Where(ids => ids.Count > 1)];
        await BlockTable.ReplaceAsync(
            session,
            [.. merges.SelectMany(ids => ids)],
            merges.ConvertAll(ids => Block.Combine(ids.ConvertAll(id => locked[id]))),
            cancellationToken
        );
        await transaction.CommitAsync(cancellationToken);
    }
}
