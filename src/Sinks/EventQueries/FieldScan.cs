using System.Runtime.InteropServices;
using Pipeline.Sinks.EventBlocks;

namespace Pipeline.Sinks.EventQueries;

/// <param name="Key"><c>data.FIELD</c>.</param>
/// <param name="Kind">number, text, boolean, or hidden for a text that isn't readable.</param>
sealed record FieldCount(string Key, string Kind, long Count);

/// <summary>The events with one name or type.</summary>
/// <param name="Fields">The most frequent first, and nested ones last.</param>
/// <param name="HasMoreFields">Whether fields may be left out, or their counts may be too low.</param>
sealed record ListedName(string Name, long Count, List<FieldCount> Fields, bool HasMoreFields);

/// <summary>Lists the names of events and their fields.</summary>
static class FieldScan
{
    /// <summary>
    /// Senders choose the fields, so each name gets an equal share of this many. Once it has found more, it counts its
    /// rare keys in only a few more blocks.
    /// </summary>
    const int CountedFieldsMax = 200_000,
        CountedPerNameMax = 20_000,
        BytesPerField = 100;

    /// <param name="getName">Assigns blocks to the list's entries.</param>
    /// <returns>The most frequent names first.</returns>
    public static async Task<(List<ListedName> Names, bool HasMore)> ReadAsync(
        BlockScan scan,
        Func<ListedBlock, string> getName,
        int namesMax,
        int fieldsMax,
        CancellationToken cancellationToken
    )
    {
        var blocks = await scan.MapAsync(
                scan.Blocks,
                _ => scan.Filter.Keys,
                view => (view.Block, Count: scan.Select(view).Length),
                cancellationToken
            )
            .Where(found => found.Count > 0)
            .ToListAsync(cancellationToken);
        var names = blocks
            .AggregateBy(found => getName(found.Block), 0L, (sum, found) => sum + found.Count)
            .OrderByDescending(name => name.Value)
            .ThenBy(name => name.Key, Comparer<string>.Create(GroupKey.Compare))
            .ToList();
        var tallies = names.Take(namesMax).ToDictionary(name => name.Key, _ => new Tally());
        var countedMax = Math.Min(CountedPerNameMax, CountedFieldsMax / Math.Max(1, tallies.Count));
        var counts = scan.MapAsync(
            blocks
                .Select(found => found.Block)
                .Where(block => fieldsMax > 0 && tallies.ContainsKey(getName(block)))
                .Reverse(),
            block =>
                tallies[getName(block)].ExtraBytes > BytesPerField * countedMax
                    ? [BlockParts.Counts, .. scan.Filter.Keys]
                    : [BlockParts.Counts, BlockParts.Rare, .. scan.Filter.Keys],
            view => view,
            cancellationToken
        );
        await foreach (var view in counts)
        {
            var (tally, rows) = (tallies[getName(view.Block)], scan.Select(view));
            await CountFrequentAsync(scan, view, rows, tally, cancellationToken);
            tally.IsPartial |= tally.Counts.Count > countedMax;
            if (tally.ExtraBytes <= BytesPerField * countedMax)
                CountRare(view, rows.Span, tally);
            // The wave would keep all columns of its blocks.
            view.Parts.Clear();
        }
        return (
            [.. names.Take(namesMax).Select(name => tallies[name.Key].ToList(name.Key, name.Value, fieldsMax))],
            names.Count > namesMax
        );
    }

    /// <summary>Reads a column only if its stored counts don't say how many of these rows have each kind.</summary>
    static async Task CountFrequentAsync(
        BlockScan scan,
        BlockView view,
        ReadOnlyMemory<ushort> rows,
        Tally tally,
        CancellationToken cancellationToken
    )
    {
        var events = view.Block.Events;
        List<string> unknown = [];
        foreach (var (key, numbers, texts, booleans) in (ColumnCounts[])view.Parts[BlockParts.Counts])
            if (rows.Length < events && numbers < events && texts < events && booleans < events)
                unknown.Add(key);
            else
            {
                tally.Add(view, key, JsonTokenType.Number, Math.Min(numbers, rows.Length));
                tally.Add(view, key, JsonTokenType.String, Math.Min(texts, rows.Length));
                tally.Add(view, key, JsonTokenType.True, Math.Min(booleans, rows.Length));
            }
        unknown.RemoveAll(key => !EventQuery.IsField(key));
        await scan.LoadAsync([view], _ => unknown, cancellationToken);
        foreach (var key in unknown)
        {
            var (column, counts) = (((CachedColumn)view.Parts[key]).Column, new int[(int)JsonTokenType.Null + 1]);
            foreach (var row in rows.Span)
                counts[(int)column[row].Kind]++;
            foreach (var (kind, count) in counts.Index())
                tally.Add(view, key, (JsonTokenType)kind, count);
        }
    }

    static void CountRare(BlockView view, ReadOnlySpan<ushort> rows, Tally tally)
    {
        var marks = rows.Length == view.Block.Events ? null : BlockCells.Mark(rows, view.Block.Events);
        Span<int> counts = stackalloc int[(int)JsonTokenType.Null + 1];
        var json = (byte[])view.Parts[BlockParts.Rare];
        tally.ExtraBytes += tally.IsPartial ? json.Length : 0;
        var reader = new Utf8JsonReader(json);
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var key = reader.GetString()!;
            BlockFormat.CountKinds(ref reader, marks, counts);
            for (var kind = 0; kind < counts.Length; kind++)
                tally.Add(view, key, (JsonTokenType)kind, counts[kind]);
        }
    }

    sealed class Tally
    {
        public Dictionary<(string Key, string Kind), long> Counts { get; } = [];

        /// <summary>Whether the name has too many fields. New ones are then ignored.</summary>
        public bool IsPartial { get; set; }

        /// <summary>The JSON that has been read since then.</summary>
        public long ExtraBytes { get; set; }

        public void Add(BlockView view, string key, JsonTokenType token, int count)
        {
            if (count == 0 || !key.StartsWith(Block.FieldPrefix, StringComparison.Ordinal))
                return;
            var kind = token switch
            {
                JsonTokenType.Number => "number",
                JsonTokenType.String => view.IsHidden(key) ? "hidden" : "text",
                JsonTokenType.True or JsonTokenType.False => "boolean",
                _ => null,
            };
            if (kind is not null && (!IsPartial || Counts.ContainsKey((key, kind))))
                CollectionsMarshal.GetValueRefOrAddDefault(Counts, (key, kind), out _) += count;
        }

        /// <summary>Hidden fields have a limit of their own, so that they displace no other field.</summary>
        public ListedName ToList(string name, long count, int fieldsMax)
        {
            var fields = Counts
                .Select(field => new FieldCount(field.Key.Key, field.Key.Kind, field.Value))
                .OrderBy(field =>
                    (
                        field.Key.AsSpan(Block.FieldPrefix.Length).Contains('.'),
                        -field.Count,
                        new GroupKey(field.Key, field.Kind, null)
                    )
                )
                .ToLookup(field => field.Kind == "hidden");
            return new(
                name,
                count,
                [.. fields[false].Take(fieldsMax), .. fields[true].Take(fieldsMax)],
                IsPartial || fields[false].Count() > fieldsMax
            );
        }
    }
}
