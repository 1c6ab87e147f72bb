using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Outcomes;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Replays.History;

/// <summary>
/// Makes a replay keep the same copy of each event as the live revision. The first copy wins, but a replay reads the
/// partitions in another order, and the first copy may have been erased or redacted since.
/// </summary>
sealed class LiveCopies(NpgsqlDataSource database)
{
    const string OfPartition = "consumer = 'events-postgres' AND topic_id = $1 AND partition = $2";

    const string LogId = $"(SELECT log_id FROM pipeline.offsets WHERE {OfPartition})";

    const string InBatch = """ "offset" >= $3 AND "offset" < $4""";

    const string Events = """unnest($3::bigint[], $4::uuid[], $5::text[]) AS b ("offset", event_id, tenant)""";

    const string Stored = $"""SELECT "offset", logged_at FROM pipeline.events WHERE log_id = {LogId} AND {InBatch}""";

    /// <summary>The ledger outlasts the rows that retention drops.</summary>
    const string Dropped = $"""
        SELECT b."offset", l.logged_at FROM {Events} JOIN pipeline.event_ledger l USING (event_id, tenant)
        WHERE (l.log_id, l."offset") = ({LogId}, b."offset")
        """;

    const string DeadLetters =
        $"""SELECT "offset", reason, logged_at FROM pipeline.dead_letters WHERE {OfPartition} AND {InBatch}""";

    const string Redacted =
        $"""SELECT b."offset" FROM {Events} JOIN control.redacted_events USING (event_id, tenant)""";

    /// <summary>Ids without a position (log_id 0 or less) are in the replay's own ledger from the start.</summary>
    const string StoredElsewhere = $"""
        SELECT b."offset" FROM {Events} JOIN pipeline.event_ledger l USING (event_id, tenant)
        WHERE l.log_id > 0 AND (l.log_id, l."offset") <> ({LogId}, b."offset")
        """;

    const string Unsettled =
        $"""SELECT "offset" FROM pipeline.dead_letters d WHERE {OfPartition} AND "offset" = $3 AND {RedriveStatement.IsOpenOrDiscarded}""";

    const string Closed = $"""
        SELECT reason, nullif(split_part(fingerprint, ':', 2), '') AS field, message FROM pipeline.dead_letters
        WHERE {OfPartition} AND "offset" = $3 AND closed_at IS NOT NULL
        """;

    static readonly EventFault Conflict = new(FaultReason.ConflictingDuplicate, "event_id");

    public async Task ApplyAsync(ConsumerPartition partition, EventBatch batch, CancellationToken cancellationToken)
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        async Task<HashSet<long>> OffsetsAsync(string sql, params object[] values)
        {
            // One array is much cheaper to send and read than a row for each offset.
            await using var command = session.Command(
                $"SELECT ARRAY({sql})",
                [partition.TopicId, partition.Partition, .. values]
            );
            return [.. (long[])(await command.ExecuteScalarAsync(cancellationToken))!];
        }
        async Task<Dictionary<long, DateTime>> LogTimesAsync(string sql, params object[] values)
        {
            await using var command = session.Command(
                $"""SELECT array_agg("offset"), array_agg(logged_at) FROM ({sql}) AS found HAVING count(*) > 0""",
                [partition.TopicId, partition.Partition, .. values]
            );
            await using var reader = await command.ExecuteReaderAsync(cancellationToken);
            return await reader.ReadAsync(cancellationToken)
                ? reader.GetFieldValue<long[]>(0).Zip(reader.GetFieldValue<DateTime[]>(1)).ToDictionary()
                : [];
        }
        static object[] Keys(List<EventRow> rows) =>
            [
                rows.Select(r => r.Offset).ToArray(),
                rows.Select(r => r.EventId).ToArray(),
                rows.Select(r => r.Tenant).ToArray(),
            ];
        var stored = await LogTimesAsync(Stored, batch.FirstOffset, batch.NextOffset);
        var unstored = batch.Events.FindAll(e => !stored.ContainsKey(e.Offset));
        var dropped = unstored.Count == 0 ? [] : await LogTimesAsync(Dropped, Keys(unstored));
        var deadLetters = await session
            .Command(DeadLetters, partition.TopicId, partition.Partition, batch.FirstOffset, batch.NextOffset)
            .StreamAsync<(long Offset, string Reason, DateTime LoggedAt)>(cancellationToken)
            .ToDictionaryAsync(d => d.Offset, cancellationToken: cancellationToken);
        var redacted = await OffsetsAsync(Redacted, Keys(batch.Events));
        var later = await OffsetsAsync(StoredElsewhere, Keys(unstored));
        var conflicts = deadLetters.Where(d => d.Value.Reason == Conflict.Code).Select(d => d.Key).ToHashSet();
        var rejected = new HashSet<long>();
        foreach (var row in batch.Events)
        {
            row.IsLaterCopy = later.Contains(row.Offset) && !deadLetters.ContainsKey(row.Offset);
            if (
                redacted.Contains(row.Offset)
                && row is { IsLaterCopy: false, IsRepaired: false }
                && !conflicts.Contains(row.Offset)
            )
                row.Redact(Assignees.Remove([.. row.Value], _ => true) ?? row.Value);
            // A redrive that fails gets no dead letter of its own: the original one stays open.
            if (
                row is { IsLaterCopy: true, RedrivenFrom: { } first }
                && await session
                    .Command(Unsettled, first.TopicId, first.Partition, first.Offset)
                    .ToListAsync<long>(cancellationToken)
                    is [_, ..]
            )
                conflicts.Add(row.Offset);
            if (conflicts.Contains(row.Offset))
                batch.DeadLetters.Add(row.ToDeadLetter(Conflict));
            else if (
                !row.IsLaterCopy
                && (row is { WrappedValue: not null } or { Type: EventType.Custom } || later.Contains(row.Offset))
                && !stored.ContainsKey(row.Offset)
                && await FindClosedAsync(session, partition, row, cancellationToken) is { } closed
            )
            {
                var fault = new EventFault(EventFault.ReasonOf(closed.Reason), closed.Field);
                batch.DeadLetters.Add(row.ToDeadLetter(fault, closed.Message));
                rejected.Add(row.Offset);
            }
        }
        batch.Events.RemoveAll(row => conflicts.Contains(row.Offset) || rejected.Contains(row.Offset));
        // Without broker timestamps, a record is logged when it is read. Erasures, data quality, retention and mirrors
        // depend on that time.
        foreach (var row in batch.Events)
            if (stored.TryGetValue(row.Offset, out var loggedAt) || dropped.TryGetValue(row.Offset, out loggedAt))
                row.LoggedAtUs = loggedAt.ToUnixUs();
        foreach (var deadLetter in batch.DeadLetters)
            if (deadLetters.TryGetValue(deadLetter.Offset, out var live))
                deadLetter.LoggedAtUs = live.LoggedAt.ToUnixUs();
    }

    /// <summary>
    /// A record that was rejected when it was first read may be valid now. If an operator has closed its dead letter,
    /// the replay must not store its record: it was discarded, or a redrive stored the event, possibly under another
    /// id. The same goes for the records of its failed redrives.
    /// </summary>
    static Task<ClosedDeadLetter?> FindClosedAsync(
        NpgsqlConnection session,
        ConsumerPartition partition,
        EventRow row,
        CancellationToken cancellationToken
    ) =>
        (
            row.RedrivenFrom is { } first
                ? session.Command(Closed, first.TopicId, first.Partition, first.Offset)
                : session.Command(Closed, partition.TopicId, partition.Partition, row.Offset)
        ).FirstOrDefaultAsync<ClosedDeadLetter?>(cancellationToken);

    sealed record ClosedDeadLetter(string Reason, string? Field, string Message);
}
