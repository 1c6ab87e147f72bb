using Pipeline.Sinks.EventBlocks;

namespace Pipeline.Sinks.EventQueries;

/// <summary>How many of a block's events have a frequent key with each kind of value.</summary>
sealed record ColumnCounts(string Key, int Numbers, int Texts, int Booleans);

/// <summary>Reads the parts of blocks that are cached separately. Any name but these constants is a key's column.</summary>
static class BlockParts
{
    public const string Times = "#times",
        Places = "#places",
        Counts = "#counts",
        Rare = "#rare";

    public static async Task<object[]> ReadAsync(
        NpgsqlConnection session,
        string revision,
        BlockCache cache,
        List<(ListedBlock Block, string Part)> wanted,
        CancellationToken cancellationToken
    )
    {
        // The subqueries use the primary keys whatever the statistics are, and decompress only what is wanted.
        var select = $"""
            SELECT {Column.Sql}, CASE w.part WHEN '{Times}' THEN b.times END,
                CASE w.part WHEN '{Places}' THEN b.places END,
                CASE w.part WHEN '{Rare}' THEN b.rare WHEN '{Counts}' THEN (
                        SELECT json_agg(json_build_object('Key', key, 'Numbers', number_count, 'Texts', text_count,
                            'Booleans', boolean_count)) FROM {revision}.event_columns WHERE block_id = w.id)
                    ELSE CASE WHEN c.key IS NULL AND w.part NOT LIKE '#%' THEN pipeline.internal_event_rare(b.rare, w.part) END END, w.n
            FROM unnest($1::uuid[], $2::text[]) WITH ORDINALITY AS w (id, part, n)
                CROSS JOIN LATERAL (SELECT * FROM {revision}.event_blocks WHERE id = w.id OFFSET 0) AS b
                LEFT JOIN LATERAL (
                    SELECT * FROM {revision}.event_columns WHERE block_id = w.id AND key = w.part OFFSET 0) AS c ON true
            """;
        var parts = new object[wanted.Count];
        await using var command = session.Command(
            select,
            wanted.Select(item => item.Block.Id).ToArray(),
            wanted.Select(item => item.Part).ToArray()
        );
        await using var row = await command.ExecuteReaderAsync(cancellationToken);
        while (await row.ReadAsync(cancellationToken))
        {
            var index = (int)row.GetInt64(6) - 1;
            var (block, part) = wanted[index];
            (parts[index], var bytes) = Read(row, block, part);
            cache.Add(block.Id, part, parts[index], bytes);
        }
        return Array.TrueForAll(parts, part => part is not null)
            ? parts
            : throw new NpgsqlException("A replay was promoted during the query.", new IOException());
    }

    static (object Part, long Bytes) Read(NpgsqlDataReader row, ListedBlock block, string part)
    {
        var json = row.IsDBNull(5) ? null : row.GetFieldValue<byte[]>(5);
        switch (part)
        {
            case Times:
                return (row.GetFieldValue<byte[]>(3), 8 * block.Events);
            case Places:
                return (row.GetFieldValue<byte[]>(4), 20 * block.Events);
            case Counts:
                return (json is null ? [] : JsonSerializer.Deserialize<ColumnCounts[]>(json)!, 2 * json?.Length ?? 0);
            case Rare:
                // Parsing it is fast, and its result is many times larger.
                return (json!, json!.Length);
            default:
                var reader = new Utf8JsonReader(json);
                var column = new CachedColumn(
                    json is null ? Column.Read(row, 0) : Column.Of(BlockFormat.ReadValues(ref reader), block.Events)
                );
                return (column, column.Bytes);
        }
    }
}
