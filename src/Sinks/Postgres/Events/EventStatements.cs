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
    /// The timeout keeps an unresponsive client from holding its transaction open for more than 5 s. Every statement
    /// must look up its rows by index. Otherwise, a plan that was cached while a table was small would scan the whole
    /// table for each batch.
    /// </summary>
    public static readonly string SetUpSession = $"""
        SET idle_in_transaction_session_timeout = '5s'; SET client_min_messages = warning; SET random_page_cost = 1.1;
        SET enable_seqscan = off; SET jit = off;
        {BatchTables.CreateSql}
        """;

    public static DateTime ToDateTime(long unixUs) => DateTime.UnixEpoch.AddTicks(unixUs * 10);

    /// <summary>Advances the partition's stored offset. Throws if the fence's epoch or offset is stale.</summary>
    /// <returns>
    /// The tombstone version, the time before which days are closed for rollup, the counting rules, and whether events
    /// may be packed. All are read after the fence check.
    /// </returns>
    public static async Task<(
        long TombstoneVersion,
        DateTime DaysClosedBefore,
        CountingRules Rules,
        bool MayPack
    )> AdvanceOffsetAsync(NpgsqlConnection session, Fence fence, long nextOffset, CancellationToken cancellationToken)
    {
        await using var commands = new NpgsqlBatch(session)
        {
            BatchCommands =
            {
                SqlCommands.BatchCommand(
                    $"SELECT *, {EventTable.MayPackSql} FROM advance_position($1, $2, $3, $4)",
                    fence.LogId,
                    fence.Epoch,
                    fence.NextOffset,
                    nextOffset
                ),
                new NpgsqlBatchCommand(Tombstones.ReadVersion),
            },
        };
        await using var reader = await commands.ExecuteReaderAsync(cancellationToken);
        await reader.ReadAsync(cancellationToken);
        var (daysClosedBefore, rules, mayPack) = (
            reader.GetDateTime(0),
            new CountingRules(reader.GetInt32(1)),
            reader.GetBoolean(2)
        );
        await reader.NextResultAsync(cancellationToken);
        await reader.ReadAsync(cancellationToken);
        return (reader.GetInt64(0), daysClosedBefore, rules, mayPack);
    }

    /// <summary>Sends the pending updates and inserts, dead letters and outcome counts in one round trip.</summary>
    /// <exception cref="FencedException">A row that should be updated no longer exists.</exception>
    public static async Task FinishBatchAsync(
        NpgsqlConnection session,
        Fence fence,
        EventBatch batch,
        ResolvedEvents resolved,
        CountingRules rules,
        List<PendingUpdate> updates,
        IEnumerable<NpgsqlBatchCommand> inserts,
        DeadLetterCipher cipher,
        CancellationToken cancellationToken
    )
    {
        await using var commands = new NpgsqlBatch(session);
        foreach (var update in updates)
            commands.BatchCommands.Add(update.Command);
        foreach (var insert in inserts)
            commands.BatchCommands.Add(insert);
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
        foreach (var command in DeadLetterStatement.Insert(fence.Source, deadLetters, cipher))
            commands.BatchCommands.Add(command);
        if (RedriveStatement.CloseDeadLetters(fence.Source.Consumer, resolved) is { } closeRedriven)
            commands.BatchCommands.Add(closeRedriven);
        if (QualityStatement.Upsert(fence, resolved, deadLetters, rules) is { } quality)
            commands.BatchCommands.Add(quality);
        if (TrafficRuleStatement.Record(fence, batch) is { } trafficRules)
            commands.BatchCommands.Add(trafficRules);
        commands.BatchCommands.Add(OutcomeStatement.Upsert(fence.Source, batch, resolved, deadLetters));
        await commands.ExecuteNonQueryAsync(cancellationToken);
        if (updates.Find(u => u.Command.RecordsAffected != u.ExpectedRows) is { } incomplete)
            throw new FencedException(
                $"expected to update {incomplete.ExpectedRows} rows but updated {incomplete.Command.RecordsAffected}; the batch will be retried"
            );
    }
}
