using System.Buffers;
using Pipeline.Sinks.Postgres.Events.Rows;

namespace Pipeline.Sinks.EventBlocks;

/// <summary>Inserts, reads and replaces whole blocks, in the revision of the session's search path.</summary>
static class BlockTable
{
    static readonly RowLayout Blocks = new(
        "event_blocks",
        """
        id uuid, week timestamptz, first_at timestamptz, last_at timestamptz, events integer, weight integer,
        event_type smallint, has_cut_fields boolean, tenant text, name text, minutes integer[], times bytea,
        places bytea, rare json
        """
    );

    static readonly RowLayout Columns = new(
        "event_columns",
        """
        block_id uuid, number_count integer, text_count integer, boolean_count integer, key text, numbers float8[],
        codes smallint[], texts text[]
        """
    );

    /// <summary>Arrays are worth a row of their own if they are long, and mostly filled.</summary>
    static bool IsFrequent(Block block, List<FieldValue> values) =>
        values.Count >= 256 && values.Count * 8 >= block.Places.Count;

    /// <summary>Small blocks are only added to the statements, so they cost a batch no round trip.</summary>
    public static async Task InsertAsync(
        BatchStatements statements,
        List<Block> blocks,
        CancellationToken cancellationToken
    )
    {
        var rare = new ArrayBufferWriter<byte>();
        List<(Block Block, string Key)> frequent =
        [
            .. from block in blocks
            from column in block.Columns
            where IsFrequent(block, column.Value)
            select (block, column.Key),
        ];
        if (frequent is [])
        {
            await statements.InsertOrCopyAsync(Blocks, blocks, WriteBlock, cancellationToken);
            return;
        }
        await statements.Buffer.CopyAsync(statements.Session, Blocks, blocks, WriteBlock, cancellationToken);
        await statements.Buffer.CopyAsync(statements.Session, Columns, frequent, WriteColumn, cancellationToken);

        void WriteBlock(RowBuffer buffer, Block block)
        {
            buffer.WriteUuid(block.Id);
            buffer.WriteTimestamp(block.Key.WeekUs);
            buffer.WriteTimestamp(block.Places[0].OccurredUs);
            buffer.WriteTimestamp(block.Places[^1].OccurredUs);
            buffer.WriteInt(block.Places.Count);
            buffer.WriteInt(block.Weight);
            buffer.WriteSmallInt((short)block.Key.Type);
            buffer.WriteBoolean(block.Columns.ContainsKey(Block.CutKey));
            buffer.WriteText(block.Key.Tenant);
            buffer.WriteText(block.Key.Name);
            buffer.WriteArray(BlockFormat.WriteMinutes(block.Places));
            buffer.WriteBytes(BlockFormat.WriteTimes(block.Places));
            buffer.WriteBytes(BlockFormat.WritePlaces(block.Places));
            rare.ResetWrittenCount();
            BlockFormat.WriteRare(rare, block.Columns.Where(column => !IsFrequent(block, column.Value)));
            buffer.WriteBytes(rare.WrittenSpan);
        }
    }

    static void WriteColumn(RowBuffer buffer, (Block Block, string Key) frequent)
    {
        var (block, key) = frequent;
        var values = block.Columns[key];
        var column = Column.Of(values, block.Places.Count);
        Span<int> counts = stackalloc int[(int)JsonTokenType.Null + 1];
        foreach (var value in values)
            counts[(int)value.Kind]++;
        buffer.WriteUuid(block.Id);
        buffer.WriteInt(counts[(int)JsonTokenType.Number]);
        buffer.WriteInt(counts[(int)JsonTokenType.String]);
        buffer.WriteInt(counts[(int)JsonTokenType.True] + counts[(int)JsonTokenType.False]);
        buffer.WriteText(key);
        buffer.WriteArray(column.Numbers);
        buffer.WriteArray(column.Codes);
        buffer.WriteArray(column.Texts);
    }

    /// <summary>Locks blocks until the end of the session's transaction, and reads them.</summary>
    /// <param name="skipsLocked">Whether to leave out blocks that another transaction is replacing.</param>
    /// <returns>The blocks that still exist.</returns>
    public static async Task<Dictionary<Guid, Block>> LockAsync(
        NpgsqlConnection session,
        Guid[] ids,
        bool skipsLocked,
        CancellationToken cancellationToken
    )
    {
        Dictionary<Guid, Block> blocks = [];
        var select = $"""
            SELECT id, tenant, event_type, name, week, times, places, rare FROM event_blocks WHERE id = ANY ($1)
            FOR UPDATE {(skipsLocked ? "SKIP LOCKED" : "")}
            """;
        await using (var command = session.Command(select, ids))
        await using (var row = await command.ExecuteReaderAsync(cancellationToken))
            while (await row.ReadAsync(cancellationToken))
            {
                blocks[row.GetGuid(0)] = new(
                    new(row.GetString(1), (EventType)row.GetInt16(2), row.GetString(3), row.GetDateTime(4).ToUnixUs()),
                    BlockFormat.ReadPlaces(row.GetFieldValue<byte[]>(5), row.GetFieldValue<byte[]>(6)),
                    BlockFormat.ReadRare(row.GetFieldValue<byte[]>(7))
                );
            }
        const string SelectColumns = $"SELECT block_id, key, {Column.Sql} FROM event_columns WHERE block_id = ANY ($1)";
        await using (var command = session.Command(SelectColumns, blocks.Keys.ToArray()))
        await using (var row = await command.ExecuteReaderAsync(cancellationToken))
            while (await row.ReadAsync(cancellationToken))
            {
                var (block, column) = (blocks[row.GetGuid(0)], Column.Read(row, 2));
                var values = block.Columns[row.GetString(1)] = new(block.Places.Count);
                for (var i = 0; i < block.Places.Count; i++)
                    if (column[i] is { Kind: not JsonTokenType.None } value)
                        values.Add(value);
            }
        return blocks;
    }

    /// <summary>Deletes locked blocks, and inserts those that take their place, unless they are empty.</summary>
    public static async Task ReplaceAsync(
        NpgsqlConnection session,
        Guid[] ids,
        List<Block> replacements,
        CancellationToken cancellationToken
    )
    {
        var statements = new BatchStatements(session, new RowBuffer());
        statements.Add(SqlCommands.BatchCommand("DELETE FROM event_blocks WHERE id = ANY ($1)", ids));
        await InsertAsync(statements, replacements.FindAll(block => block.Places.Count > 0), cancellationToken);
        await statements.SendAsync(cancellationToken);
    }
}
