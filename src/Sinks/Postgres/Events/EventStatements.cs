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
/// The statements of one batch. They name no schema: the session's search_path is the revision that the owner acquired.
/// </summary>
static class EventStatements
{
    /// <summary>
    /// A vanished client must not hold its transaction for longer than 5 s. Known ids are looked up by the ledger's
    /// index, which at the default cost of a random page loses to reading the whole table.
    /// </summary>
    public static readonly string SetUpSession = $"""
        SET idle_in_transaction_session_timeout = '5s'; SET client_min_messages = warning; SET random_page_cost = 1.1;
        {BatchTables.Make}
        """;

    public static DateTime Time(long unixUs) => DateTime.UnixEpoch.AddTicks(unixUs * 10);

    /// <summary>The fence: raises under an old epoch or offset.</summary>
    /// <returns>
    /// The version of the tombstones, before which time whoever changes something notes the day, the rules to count
    /// by, and whether events may be packed; all read behind the fence.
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
    /// What is left of the batch: the temporary tables into their tables, what is noted, dead letters and outcomes.
    /// </summary>
    /// <exception cref="FencedException">A row to add to was not there.</exception>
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
            // A record may be read in one batch with the redrive of it.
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
