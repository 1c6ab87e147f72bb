namespace Pipeline.Features.Imports.Publishing;

/// <summary>Looks up events in the ledger, so that a repeated import publishes only what is new.</summary>
sealed class StoredEventIds(NpgsqlDataSource database)
{
    /// <summary>
    /// Forces an index scan. For thousands of ids, the planner would otherwise scan the whole ledger if it has up to a
    /// million rows.
    /// </summary>
    const string UseIndexSql = "SELECT set_config('enable_seqscan', 'off', true)";

    const string SelectSql = "SELECT event_id FROM pipeline.event_ledger WHERE event_id = ANY ($1) AND tenant = $2";

    /// <returns>Those of the ids that have ever been stored.</returns>
    public async Task<HashSet<Guid>> FindAsync(string tenant, Guid[] ids, CancellationToken cancellationToken)
    {
        await using var batch = database.CreateBatch();
        batch.BatchCommands.Add(new NpgsqlBatchCommand(UseIndexSql));
        batch.BatchCommands.Add(SqlCommands.BatchCommand(SelectSql, ids, tenant));
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        await reader.NextResultAsync(cancellationToken);
        return [.. await reader.ToListAsync<Guid>(cancellationToken)];
    }
}
