using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Operations.Trail;

/// <summary>Looks for one event in the ledger, the event rows, the dead letters and the stored offsets.</summary>
sealed class TrailReader(NpgsqlDataSource database)
{
    const int DeadLettersMax = 10;

    /// <summary>
    /// The years 1 and 9000. A sender's clock may report a time that <see cref="DateTime"/> can't hold.
    /// </summary>
    const long SentAtMsMin = -62_135_596_800_000,
        SentAtMsMax = 221_845_392_000_000;

    const string SelectEvent = """
        SELECT o.topic, o.partition, l."offset", l.logged_at, e.occurred_at, e.received_at, e.header
        FROM pipeline.event_ledger l JOIN pipeline.offsets o USING (log_id)
        LEFT JOIN pipeline.events e ON e.log_id = l.log_id AND e."offset" = l."offset" AND e.logged_at = l.logged_at
        WHERE l.event_id = $1 AND l.tenant = $2
        """;

    /// <summary>
    /// Reads only the current incarnation of the topic. In an earlier one, offsets meant other records. Of its
    /// generations, the latest one that reaches back to the offset has the record that is now there.
    /// </summary>
    static readonly string SelectOffset = $"""
        SELECT o.topic_id, o.first_offset, o.next_offset, e.tenant, e.event_id FROM pipeline.offsets o
        LEFT JOIN pipeline.events e ON e.log_id = o.log_id AND e."offset" = $3
        JOIN pipeline.offsets latest ON (latest.consumer, latest.partition) = (o.consumer, o.partition)
            AND {PartitionHistory.KafkaIdSql("latest.topic_id")} = {PartitionHistory.KafkaIdSql("o.topic_id")}
        WHERE o.consumer = 'events-postgres' AND o.topic = $1 AND o.partition = $2 AND latest.closed_at IS NULL
        ORDER BY o.first_offset <= $3 DESC, o.closed_at DESC NULLS FIRST LIMIT 1
        """;

    public async Task<EventTrail> FindAsync(string tenant, Guid eventId, CancellationToken cancellationToken)
    {
        // Senders may write an id in any letter case.
        var (failure, steps, deadLetters) = await FindDeadLettersAsync(
            """tenant = $1 AND (strpos(lower(encode(value, 'escape') COLLATE "C"), $2) > 0 OR $3 = ANY (event_ids))""",
            [tenant, eventId.ToString(), eventId],
            cancellationToken
        );
        if (
            await database.Command(SelectEvent, eventId, tenant).FirstOrDefaultAsync<LedgerRow>(cancellationToken)
            is not { } row
        )
            return new(eventId, failure ?? "unknown", null, null, null, steps, deadLetters);
        steps.Insert(0, new(row.LoggedAt, "logged", $"{row.Topic}/{row.Partition}/{row.Offset}"));
        if (row.OccurredAt is { } occurredAt)
            steps.AddRange([new(occurredAt, "occurred", "the event's timestamp"), .. IntakeSteps(row)]);
        var state = row.OccurredAt is null ? "row_gone" : "stored";
        return new(eventId, state, row.Topic, row.Partition, row.Offset, [.. steps.OrderBy(s => s.At)], deadLetters);
    }

    public async Task<EventTrail> FindAsync(
        string topic,
        int partition,
        long offset,
        CancellationToken cancellationToken
    )
    {
        var row = await database
            .Command(SelectOffset, topic, partition, offset)
            .FirstOrDefaultAsync<OffsetRow>(cancellationToken);
        if (row is null)
            return new(null, "unknown", null, null, null, [], []);
        if (row.EventId is { } eventId)
            return await FindAsync(row.Tenant!, eventId, cancellationToken);
        var (failure, steps, deadLetters) = await FindDeadLettersAsync(
            """topic = $1 AND partition = $2 AND "offset" = $3 AND topic_id = $4""",
            [topic, partition, offset, row.TopicId],
            cancellationToken
        );
        var state =
            offset >= row.NextOffset ? "in_flight"
            : offset < row.FirstOffset ? "unknown"
            : "passed";
        return new(null, failure ?? state, topic, partition, offset, steps, deadLetters);
    }

    /// <summary>The steps between the client and the topic, from the record's ingest header.</summary>
    static IEnumerable<TrailStep> IntakeSteps(LedgerRow row)
    {
        if (row.Header is null || !IngestHeader.TryParse(row.Header, out var ingest))
        {
            yield return new(row.ReceivedAt!.Value, "received", "produced directly to the topic, not through Ingest");
            yield break;
        }
        var detail = ingest!.BatchId is { } batch ? $"by Ingest, batch {batch}, event {ingest.Position}" : "by Ingest";
        yield return new(row.ReceivedAt!.Value, "received", detail);
        if (ingest.SentAtMs is >= SentAtMsMin and < SentAtMsMax and var sentAtMs)
            yield return new(DateTime.UnixEpoch.AddMilliseconds(sentAtMs), "sent", "according to the sender's clock");
    }

    /// <returns>The state is that of an open dead letter, or else of the last one closed, or null.</returns>
    async Task<(string? State, List<TrailStep> Steps, List<DeadLetterPosition> Positions)> FindDeadLettersAsync(
        string condition,
        object?[] values,
        CancellationToken cancellationToken
    )
    {
        var sql = $"""
            SELECT consumer, topic, topic_id, partition, "offset", logged_at, failed_last, closed_at, reason,
                CASE WHEN closed_at IS NULL THEN 'dead_letter' WHEN discarded THEN 'discarded' ELSE 'redriven' END
                    AS state
            FROM pipeline.dead_letters WHERE {condition} ORDER BY closed_at DESC, failed_first LIMIT {DeadLettersMax}
            """;
        var (steps, positions) = (new List<TrailStep>(), new List<DeadLetterPosition>());
        var rows = await database.Command(sql, values).ToListAsync<FailureRow>(cancellationToken);
        foreach (var row in rows)
        {
            positions.Add(new(row.Consumer, row.TopicId, row.Partition, row.Offset));
            steps.Add(new(row.LoggedAt, "logged", $"{row.Topic}/{row.Partition}/{row.Offset}"));
            steps.Add(new(row.FailedLast, "failed", $"{row.Consumer}: {row.Reason}"));
            if (row.ClosedAt is { } closedAt)
                steps.Add(new(closedAt, "closed", $"{row.Consumer}: {row.State}"));
        }
        return (rows.FirstOrDefault()?.State, [.. steps.OrderBy(s => s.At)], positions);
    }

    sealed record LedgerRow(
        string Topic,
        int Partition,
        long Offset,
        DateTime LoggedAt,
        DateTime? OccurredAt,
        DateTime? ReceivedAt,
        byte[]? Header
    );

    sealed record OffsetRow(string TopicId, long FirstOffset, long NextOffset, string? Tenant, Guid? EventId);

    sealed record FailureRow(
        string Consumer,
        string Topic,
        string TopicId,
        int Partition,
        long Offset,
        DateTime LoggedAt,
        DateTime FailedLast,
        DateTime? ClosedAt,
        string Reason,
        string State
    );
}
