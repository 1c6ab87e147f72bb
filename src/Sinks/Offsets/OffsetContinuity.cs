using static Pipeline.Sinks.Offsets.PartitionHistory;

namespace Pipeline.Sinks.Offsets;

/// <summary>
/// Brings a partition's row in <c>offsets</c> in line with Kafka when the partition is new, was recreated, or has lost
/// records at either end. It runs in the transaction of <see cref="PartitionOwnership"/>.
/// </summary>
sealed class OffsetContinuity(NpgsqlConnection session, OwnershipRules rules)
{
    /// <summary><c>lost_after</c> is the time of the last stored event. Later events must be resent.</summary>
    const string InsertIncident = """
        INSERT INTO control.incidents (kind, topic, topic_id, partition, is_event_topic, from_offset, to_offset, lost_after)
        VALUES ($1, $2, $3, $4, true, $5, $6, (
            SELECT logged_at FROM (SELECT logged_at FROM events WHERE log_id = $7 ORDER BY "offset" DESC LIMIT 1) AS last
            WHERE logged_at < now()))
        """;

    /// <returns>The partition in the generation to read. Null if a new row must be committed and then acquired.</returns>
    /// <exception cref="PartitionMismatchException">The partition in Kafka doesn't match the stored offsets.</exception>
    public async Task<ConsumerPartition?> EnsureAsync(
        ConsumerPartition source,
        PartitionExtent extent,
        CancellationToken cancellationToken
    )
    {
        var stored = await FindAsync(source, cancellationToken);
        var isNew = stored is null || GetKafkaId(stored.Value.TopicId) != GetKafkaId(source.TopicId);
        var firstOffset = isNew ? await FindFirstOffsetAsync(source, extent, cancellationToken) : extent.Start;
        source = source.ResolveGeneration(stored?.TopicId, firstOffset);
        if (stored is { } row && row.TopicId != source.TopicId)
        {
            await CloseForRecreatedTopicAsync(source, row, extent, cancellationToken);
            stored = null;
        }
        if (
            stored is { } openRow
            && source.History?.GetResumePosition(openRow.TopicId, openRow.NextOffset) is var (id, offset)
            && id != openRow.TopicId
        )
            return await SwitchGenerationAsync(openRow, id, offset);
        if (stored is null)
        {
            var isInserted = await InsertAsync(source, firstOffset, cancellationToken);
            if (isInserted && rules.Replay is null)
                await PartitionBounds.RecordReadAsync(session, source, firstOffset, cancellationToken);
            if (isInserted && firstOffset < extent.Start)
                return null;
        }
        else if (stored.Value.NextOffset > extent.End)
            throw new PartitionMismatchException(
                source,
                "offset_beyond_end",
                $"{source}: events are stored up to offset {stored.Value.NextOffset}, "
                    + $"but the partition ends at {extent.End}. The broker has lost records."
            );
        else if (stored.Value.NextOffset < extent.Start)
        {
            await AcceptLossAsync(source, stored.Value, extent, cancellationToken);
            if (
                source.History?.GetGenerationId(extent.Start) is { } laterGenerationId
                && laterGenerationId != source.TopicId
            )
                return await SwitchGenerationAsync(stored.Value, laterGenerationId, extent.Start);
        }
        return source;

        async Task<ConsumerPartition?> SwitchGenerationAsync(OpenOffsetRow from, string generationId, long start)
        {
            await CloseAsync(from, cancellationToken);
            await InsertAsync(source with { TopicId = generationId }, start, cancellationToken);
            return null;
        }
    }

    readonly record struct OpenOffsetRow(string TopicId, int LogId, long NextOffset);

    async Task<OpenOffsetRow?> FindAsync(ConsumerPartition source, CancellationToken cancellationToken)
    {
        await using var command = session.Command(
            "SELECT topic_id, log_id, next_offset FROM offsets "
                + "WHERE consumer = $1 AND topic = $2 AND partition = $3 AND closed_at IS NULL FOR UPDATE",
            source.Consumer,
            source.Topic,
            source.Partition
        );
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        return await reader.ReadAsync(cancellationToken)
            ? new OpenOffsetRow(reader.GetString(0), reader.GetInt32(1), reader.GetInt64(2))
            : null;
    }

    async Task<long> FindFirstOffsetAsync(
        ConsumerPartition source,
        PartitionExtent extent,
        CancellationToken cancellationToken
    )
    {
        if (rules.Replay is not null)
            return extent.Start;
        var initialPartitions = await KnownTopics.RecordAsync(session, source, cancellationToken);
        return source.GetFirstOffset(extent, initialPartitions);
    }

    async Task CloseForRecreatedTopicAsync(
        ConsumerPartition source,
        OpenOffsetRow stored,
        PartitionExtent extent,
        CancellationToken cancellationToken
    )
    {
        if (
            source.ReplacesTopicId != stored.TopicId
            || (!rules.AcceptRecreatedTopics && !await TryConsumeAcceptanceAsync(source, "new_log", cancellationToken))
        )
            throw new PartitionMismatchException(
                source,
                "topic_changed",
                $"{source}: the topic was recreated (its id changed from {stored.TopicId} to {source.TopicId}). "
                    + $"The old topic is stored up to offset {stored.NextOffset}, and its later records are gone. "
                    + $"The new partition has {extent.End - extent.Start} records. If they are mirrored copies, "
                    + "those without an event_id may be stored twice: see docs/operate/lost-records.md."
            )
            {
                StoredTopicId = stored.TopicId,
            };
        await CloseAsync(stored, cancellationToken);
        const string SelectEnd = """
            SELECT greatest($3, max(accepted_until)) FROM control.partition_bounds WHERE topic_id = $1 AND partition = $2
            """;
        var knownEnd = await session
            .Command(SelectEnd, GetKafkaId(stored.TopicId), source.Partition, stored.NextOffset)
            .SingleAsync<long>(cancellationToken);
        // With AcceptRecreatedTopics, open an incident only if events are known to be lost, because the embedded broker
        // recreates its topics at every start.
        if (!rules.AcceptRecreatedTopics || knownEnd > stored.NextOffset)
            await OpenIncidentAsync("recreation", source, stored, knownEnd, cancellationToken);
    }

    /// <summary>
    /// Opens an incident, which marks API responses as incomplete until an operator acknowledges the loss. A replay
    /// opens none, because the loss is already known.
    /// </summary>
    async Task OpenIncidentAsync(
        string kind,
        ConsumerPartition source,
        OpenOffsetRow stored,
        long toOffset,
        CancellationToken cancellationToken
    )
    {
        if (rules.Replay is not null)
            return;
        var (topicId, from) = (GetKafkaId(stored.TopicId), stored.NextOffset);
        await session
            .Command(InsertIncident, kind, source.Topic, topicId, source.Partition, from, toOffset, stored.LogId)
            .RunAsync(cancellationToken);
    }

    async Task CloseAsync(OpenOffsetRow stored, CancellationToken cancellationToken)
    {
        await using var command = session.Command(
            "UPDATE offsets SET closed_at = now(), epoch = epoch + 1, "
                + "owner = NULL, backend_pid = NULL, backend_start = NULL WHERE log_id = $1",
            stored.LogId
        );
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    async Task AcceptLossAsync(
        ConsumerPartition source,
        OpenOffsetRow stored,
        PartitionExtent extent,
        CancellationToken cancellationToken
    )
    {
        var lost = extent.Start - stored.NextOffset;
        if (!await TryConsumeAcceptanceAsync(source, "loss", cancellationToken))
            throw new PartitionMismatchException(
                source,
                "records_expired",
                $"{source}: {lost} offsets starting at {stored.NextOffset} were removed from the log "
                    + $"before they were stored. The partition now starts at {extent.Start}."
            );
        await using var command = session.Command(
            """
            WITH moved AS (UPDATE offsets SET next_offset = $2 WHERE log_id = $1)
            INSERT INTO outcomes VALUES ($3, $4, $5, $6, 'expired', $7)
            ON CONFLICT (consumer, topic_id, partition, tenant, outcome) DO UPDATE SET n = outcomes.n + excluded.n
            """,
            stored.LogId,
            extent.Start,
            source.Consumer,
            source.TopicId,
            source.Partition,
            rules.TopicTenant,
            lost
        );
        await command.ExecuteNonQueryAsync(cancellationToken);
        await OpenIncidentAsync("expiry", source, stored, extent.Start, cancellationToken);
    }

    /// <summary>
    /// Consumes an operator's one-time acceptance of a loss or a recreated topic. A replay consumes none. It always
    /// accepts a recreated topic and never accepts a loss.
    /// </summary>
    async Task<bool> TryConsumeAcceptanceAsync(
        ConsumerPartition source,
        string kind,
        CancellationToken cancellationToken
    )
    {
        if (rules.Replay is not null)
            return kind == "new_log";
        await using var command = session.Command(
            "UPDATE control.acceptances SET used_at = now() "
                + "WHERE consumer = $1 AND topic = $2 AND partition = $3 AND kind = $4 AND used_at IS NULL",
            source.Consumer,
            source.Topic,
            source.Partition,
            kind
        );
        return await command.ExecuteNonQueryAsync(cancellationToken) > 0;
    }

    async Task<bool> InsertAsync(ConsumerPartition source, long start, CancellationToken cancellationToken)
    {
        await using var command = session.Command(
            "INSERT INTO offsets (consumer, topic_id, partition, topic, first_offset, next_offset) "
                + "VALUES ($1, $2, $3, $4, $5, $5) ON CONFLICT DO NOTHING",
            source.Consumer,
            source.TopicId,
            source.Partition,
            source.Topic,
            start
        );
        return await command.ExecuteNonQueryAsync(cancellationToken) > 0;
    }
}
