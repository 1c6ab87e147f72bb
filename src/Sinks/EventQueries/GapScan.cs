using Pipeline.Sinks.EventBlocks;

namespace Pipeline.Sinks.EventQueries;

/// <summary>What a query may lack. A time is null unless the window starts before it.</summary>
/// <param name="UnbuiltBefore">Events before this time may be in no block yet, after an upgrade.</param>
sealed record EventGaps(DateTime? ExpiredBefore, DateTime? UnbuiltBefore)
{
    /// <summary>The query's keys that no event of its type, name, window, user and project has.</summary>
    public IReadOnlyList<string> MissingKeys { get; init; } = [];

    /// <summary>The query's keys that have hidden texts in some of those events.</summary>
    public IReadOnlyList<string> HiddenKeys { get; init; } = [];

    /// <summary>Whether an event has so many nested fields that one of the query's may not be stored.</summary>
    public bool HasCutFields { get; init; }
}

/// <summary>Finds the <see cref="EventGaps"/> of a query. Each search ends with the first event that it finds.</summary>
sealed class GapScan(BlockScan scan, CancellationToken cancellationToken)
{
    readonly EventFilter _scope = new([], scan.Access, scan.Query);

    public async Task<EventGaps> ReadAsync(EventGaps gaps)
    {
        var query = scan.Query;
        // Every event has a user, a project and a type.
        var uses = query.KeyUses.Where(use => use.Key is not ("user_id" or "project_id" or "event_type")).ToList();
        // A filter on a hidden text matches nothing, so the filters of fields are left out.
        var attributes = new EventFilter(query.Filters.Where(f => !EventQuery.IsField(f.Key)), scan.Access, query);
        List<string> missing = [],
            hidden = [];
        var hasCutFields = query.ReadsAllKeys && await HasCutAsync([], (_, _) => true);
        foreach (var same in uses.GroupBy(use => use.Key))
        {
            var key = same.Key;
            var mayHide = scan.Blocks.Where(block =>
                key != block.NameKey && scan.Access.IsHidden(block.EventType, key)
            );
            if (same.Any(use => !use.NeedsNumber) && await AnyAsync(mayHide, attributes, key, HasText))
                hidden.Add(key);
            var (needsNumber, takesArray) = (same.Any(use => use.IsCompared), same.All(use => use.IsNullTest));
            if (!await AnyAsync(scan.Blocks, _scope, key, HasValue))
                missing.Add(key);
            // An event lacks a nested field only if it has an array or an object above it.
            string[] parents = [.. key.Index().Where(c => c is { Item: '.', Index: > 5 }).Select(c => key[..c.Index])];
            hasCutFields |=
                parents is not []
                && await HasCutAsync([key, .. parents], (block, row) =>
                    block.GetColumn(key)[row].Kind == JsonTokenType.None
                    && parents.Any(parent => block.GetColumn(parent)[row].Kind == JsonTokenType.Null)
                );

            Predicate<int>? HasText(BlockView block) =>
                block.GetColumn(key) is { Texts.Length: > 0 } column
                    ? row => column[row].Kind == JsonTokenType.String
                    : null;

            Predicate<int>? HasValue(BlockView block)
            {
                if (key == "team")
                    return block.GetLabels(key) is var teams && teams.Texts.Any(team => team is not null)
                        ? row => teams[row] is not null
                        : null;
                var column = block.GetColumn(key);
                if (column.Numbers is null && (needsNumber || column.Codes is null))
                    return null;
                return row =>
                    column[row].Kind switch
                    {
                        JsonTokenType.None => false,
                        JsonTokenType.Number => true,
                        JsonTokenType.Null => takesArray,
                        _ => !needsNumber,
                    };
            }
        }
        return gaps with
        {
            MissingKeys = [.. missing.Except(hidden)],
            HiddenKeys = hidden,
            HasCutFields = hasCutFields,
        };
    }

    Task<bool> HasCutAsync(string[] keys, Func<BlockView, int, bool> lacksKey) =>
        AnyAsync(
            scan.Blocks.Where(block => block.HasCutFields),
            _scope,
            Block.CutKey,
            block => row => block.GetColumn(Block.CutKey)[row].Kind == JsonTokenType.True && lacksKey(block, row),
            keys
        );

    /// <param name="getTest">Returns null if no event of the block can pass.</param>
    async Task<bool> AnyAsync(
        IEnumerable<ListedBlock> blocks,
        EventFilter filter,
        string key,
        Func<BlockView, Predicate<int>?> getTest,
        params string[] otherKeys
    ) =>
        await scan.MapAsync(
                blocks.Reverse(),
                _ => [key, .. otherKeys, .. filter.Keys],
                block =>
                {
                    if (getTest(block) is { } test)
                        foreach (var row in scan.Select(block, filter).Span)
                            if (test(row))
                                return true;
                    return false;
                },
                cancellationToken
            )
            .AnyAsync(isFound => isFound, cancellationToken);
}
