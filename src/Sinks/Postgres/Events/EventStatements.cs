using Npgsql;
using Pipeline.Contracts.Events;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Events.Outcomes;
using Pipeline.Sinks.Postgres.Events.Packing;
using Pipeline.Sinks.Postgres.Events.Subjects;
using Pipeline.Sinks.Redaction;
using Pipeline.Sinks.TrafficRules;

namespace Pipeline.Sinks.Postgres.Events;

/// <summary>
/// The SQL statements of a batch. Table names are unqualified, because the session's search_path is the revision in
/// which the partition was acquired.
/// </summary>
static class EventStatements
{
    /// <summary>
    /// The timeout keeps an unresponsive client from holding its transaction open for more than 5 s. With the default
    /// <c>random_page_cost</c>, the planner would scan the whole ledger instead of using its index.
    /// </summary>
    public static readonly string SetUpSession = $"""
        SET idle_in_transaction_session_timeout = '5s'; SET client_min_messages = warning; SET random_page_cost = 1.1;
        {BatchTables.Make}
        """;

    public static DateTime Time(long unixUs) => DateTime.UnixEpoch.AddTicks(unixUs * 10);

    /// <summary>Advances the partition's stored offset. Throws if the fence's epoch or offset is stale.</summary>
    /// <returns>
    /// The tombstone version, the time before which days are closed for rollup, the counting rules, and whether events
    /// may be packed. All are read after the fence check.
    /// </returns>
    public static async Task<(long Tombstones, DateTime NotedBefore, CountingRules Rules, bool MayPack)> AdvanceAsync(
        NpgsqlConnection session,
        Fence fence,
        long next,
        CancellationToken stop
    )
    {
        await using var commands = new NpgsqlBatch(session)
        {
            BatchCommands =
            {
                SqlCommands.InBatch(
                    $"SELECT *, {EventTable.MayPack} FROM advance_partition($1, $2, $3, $4)",
                    fence.LogId,
                    fence.Epoch,
                    fence.NextOffset,
                    next
                ),
                new NpgsqlBatchCommand(Tombstones.ReadVersion),
            },
        };
        await using var reader = await commands.ExecuteReaderAsync(stop);
        await reader.ReadAsync(stop);
        var (notedBefore, rules, mayPack) = (
            reader.GetDateTime(0),
            new CountingRules(reader.GetInt32(1)),
            reader.GetBoolean(2)
        );
        await reader.NextResultAsync(stop);
        await reader.ReadAsync(stop);
        return (reader.GetInt64(0), notedBefore, rules, mayPack);
    }

    /// <summary>
    /// Sends the batch's remaining statements in one round trip: pending updates and inserts, dead letters and outcome
    /// counts.
    /// </summary>
    /// <exception cref="FencedException">A row that should be updated no longer exists.</exception>
    public static async Task UpsertAsync(
        NpgsqlConnection session,
        Fence fence,
        EventBatch batch,
        ResolvedEvents resolved,
        CountingRules rules,
        List<Merge> merges,
        IEnumerable<NpgsqlBatchCommand> notes,
        DeadLetterCipher seal,
        CancellationToken stop
    )
    {
        await using var commands = new NpgsqlBatch(session);
        foreach (var merge in merges)
            commands.BatchCommands.Add(merge.Command);
        foreach (var note in notes)
            commands.BatchCommands.Add(note);
        var deadLetters = batch
            .DeadLetters.Where(l => !l.IsErased)
            .Concat(
                resolved.Conflicting.Select(r =>
                    r.ToDeadLetter(new EventFault(FaultReason.ConflictingDuplicate, "event_id"))
                )
            )
            // A record and its redriven copy can be in the same batch, and the original must be written first.
            .OrderBy(l => l.Offset)
            .ToList();
        foreach (var command in DeadLetterStatement.Insert(fence.Log, deadLetters, seal))
            commands.BatchCommands.Add(command);
        if (RedriveStatement.Settle(fence.Log.Consumer, resolved) is { } settled)
            commands.BatchCommands.Add(settled);
        if (QualityStatement.Upsert(fence, resolved, deadLetters, rules) is { } quality)
            commands.BatchCommands.Add(quality);
        if (TrafficRuleStatement.Record(fence, batch) is { } switched)
            commands.BatchCommands.Add(switched);
        commands.BatchCommands.Add(OutcomeStatement.Upsert(fence.Log, batch, resolved, deadLetters));
        await commands.ExecuteNonQueryAsync(stop);
        if (merges.Find(m => m.Command.RecordsAffected != m.Rows) is { } torn)
            throw new FencedException(
                $"expected to update {torn.Rows} rows but updated {torn.Command.RecordsAffected}; the batch will be retried"
            );
    }
}
