using Confluent.Kafka;
using Npgsql;
using Pipeline.Contracts.Events;
using Pipeline.Hosting;
using Pipeline.Operations.TrafficRules;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Replays;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.TrafficRules;

namespace Pipeline.Processors.Events;

/// <summary>Writes the events of one partition to PostgreSQL.</summary>
/// <param name="live">The outcomes of the same records in the live revision. Null unless this is a replay.</param>
sealed class PostgresPartition(
    TopicPartition partition,
    TopicOptions topic,
    ITopicLogs logs,
    EventWriter writer,
    Breaker postgres,
    RecordReading reader,
    ProcessorsOptions options,
    TimeProvider clock,
    ILogger logger,
    StoredBatchReporter? reporter,
    TrafficRuleMonitor? rules,
    LiveOutcomes? live,
    PartitionVerifier? verifier,
    CompactionGaps? compaction
) : IPartitionProcessor
{
    readonly PoisonGuard _guard = new(options.BatchEventsMax);
    PostgresBatchBuilder? _builder;
    ConsumerPartition? _log;

    /// <summary>The offset of an unconfirmed gap. If a second read finds it too, all later gaps are trusted.</summary>
    long? _firstGap;
    bool _hasGaps;

    public PartitionCounts Counts { get; private set; } = PartitionCounts.None;

    public PartitionVerifier? Verifier => verifier;

    public async Task<long> AcquireAsync(CancellationToken stop)
    {
        var topicId = await logs.ReadIdAsync(partition.Topic);
        (PartitionHistory? history, var extent) = verifier is null
            ? (null, await logs.ReadExtentAsync(partition))
            : await verifier.OpenAsync(topicId, stop);
        int? partitions = history is { StoredTo: 0 } ? await logs.CountPartitionsAsync(partition.Topic) : null;
        // Read the id again, to make sure that the offsets don't belong to a topic that was recreated in between.
        await AssertIsTopicsAsync(topicId);
        var log = new ConsumerPartition(Roles.EventsPostgres, partition.Topic, topicId, partition.Partition.Value);
        if (history?.Losses.FirstOrDefault(loss => loss.StopsPartition) is { } unsafeLoss)
            throw new LogMismatchException(
                log,
                "ledger_expired",
                $"{log}: Kafka has lost records. Those from offset {unsafeLoss.FromOffset} on must be read again, "
                    + "but retention has removed their ids or rows, so some may be stored twice."
            );
        var fence = await AcquireAsync(log with { History = history, TopicPartitions = partitions }, extent, stop);
        _log = log with { TopicId = fence.Log.TopicId };
        _builder = new PostgresBatchBuilder(topic, _log.TopicId, reader, clock);
        _guard.Acquired(
            fence,
            extent.End,
            live is not null ? await live.KilledAsync(_log, fence.NextOffset, stop) : null
        );
        reader.Suspect(partition, _guard.IsLooking(fence.NextOffset));
        return fence.NextOffset;
    }

    async Task<Fence> AcquireAsync(ConsumerPartition log, PartitionExtent extent, CancellationToken stop)
    {
        try
        {
            return await postgres.RunAsync(s => writer.AcquireAsync(log, extent, s), stop);
        }
        catch (LogMismatchException e) when (e.Code == "offset_beyond_end")
        {
            // While this process waited for the row lock, the previous owner may have passed the end offset that was
            // read.
            extent = await logs.ReadExtentAsync(partition);
            return await postgres.RunAsync(s => writer.AcquireAsync(log, extent, s), stop);
        }
        catch (LogMismatchException e) when (e.StoredTopicId is { } stored)
        {
            // The stored topic id differs. Check that this process has the current id before replacing the stored one.
            // If this process was slow, its own id may belong to the deleted topic.
            await AssertIsTopicsAsync(log.TopicId);
            return await postgres.RunAsync(s => writer.AcquireAsync(log with { Replaces = stored }, extent, s), stop);
        }
    }

    async Task AssertIsTopicsAsync(string topicId)
    {
        if (await logs.ReadIdAsync(partition.Topic) != topicId)
            throw new TopicUnavailableException($"{partition.Topic} was just recreated");
    }

    public async Task<long> ProcessAsync(RecordBatch records, CancellationToken stop)
    {
        // The id is requested after the last record was fetched. If it is unchanged, the topic wasn't recreated.
        var topicId = logs.ReadIdAsync(partition.Topic);
        if (records is { HasGaps: true, IsComplete: false })
            records = await ReadableAsync(records);
        if (verifier is not null)
            await verifier.VerifyAsync(records, stop);
        if (PartitionHistory.KafkaIdOf(await topicId) != PartitionHistory.KafkaIdOf(_log!.TopicId))
            throw new TopicUnavailableException($"{partition.Topic} was recreated");
        if (records.HasGaps && compaction is not null)
            await compaction.RecordAsync(_log, records, stop);
        for (var rest = records; rest.From < rest.Next; )
        {
            var (reading, count) = _guard.First(rest);
            (var first, rest) = rest.Split(count);
            await ProcessAsync(first, reading, stop);
            _guard.Passed(count);
        }
        if (!_guard.IsLooking(records.Next))
            reader.Suspect(partition, false);
        return records.Next;
    }

    /// <summary>Parses and stores records that all have the same <see cref="Reading"/> mode.</summary>
    async Task ProcessAsync(RecordBatch records, Reading reading, CancellationToken stop)
    {
        if (reading == Reading.Never)
        {
            await WriteAsync(
                _builder!.Unread(
                    records,
                    $"{PoisonGuard.TriesMax} processes in a row crashed while reading this record, and the last one was reading nothing else"
                ),
                stop
            );
            logger.RecordKills(Roles.EventsPostgres, _log!.ToString(), records.Records[0].Offset);
        }
        else
        {
            // The permit is held until the records are stored, because writing them can also crash the process. A
            // worker that reads records one at a time waits for the other workers only once.
            using var turn = await reader.TurnAsync(alone: reading == Reading.Alone, stop);
            for (var rest = records; rest.From < rest.Next; )
            {
                (var next, rest) = rest.Split(reading == Reading.Alone ? 1 : rest.Records.Count);
                await WriteAsync(await ReadAsync(next, reading, stop), stop);
            }
        }
    }

    /// <summary>
    /// Builds the batch, after marking its records if they are suspected. The caller must hold a permit. Records that
    /// were marked while waiting for a permit could be blamed for another partition's crash.
    /// </summary>
    async Task<EventBatch> ReadAsync(RecordBatch records, Reading reading, CancellationToken stop)
    {
        // 1. Mark the records. A crash counts against them until step 3 or their commit clears the mark.
        if (reading == Reading.Alone)
            await postgres.RunAsync(s => writer.MarkTryingAsync(records.Records[0].Offset, s), stop);
        else if (reading != Reading.Together)
            await postgres.RunAsync(
                s =>
                    writer.MarkTryingBeforeAsync(
                        records.Next,
                        reading == Reading.InParts ? CrashMarks.TriesBeforeParts : CrashMarks.TriesBeforeMarks,
                        s
                    ),
                stop
            );
        // 2. Parse the records and apply the traffic rules.
        var batch = reader.WithinDeadline($"{_log}@{records.From}", () => _builder!.Build(records));
        TrafficRuleFilter.Apply(batch, await TrafficRulesAsync(batch, stop));
        if (live is not null)
            await live.ApplyAsync(_log!, batch, stop);
        // 3. Clear the mark, so that a crash during the write isn't blamed on records that were parsed successfully.
        if (reading == Reading.Marked && _guard.TriesOnceRead is { } tries)
            await postgres.RunAsync(s => writer.MarkTryingBeforeAsync(records.From, tries, s), stop);
        return batch;
    }

    /// <summary>
    /// Returns the current traffic rules or, for a replay, the rules that the live consumer applied to these offsets.
    /// </summary>
    async Task<IReadOnlyList<TrafficRuleRange>> TrafficRulesAsync(EventBatch batch, CancellationToken stop) =>
        live is not null
            ? await live.TrafficRulesAsync(_log!, batch, stop)
            : [.. rules?.Events.Select(s => new TrafficRuleRange(s, batch.From, batch.Next)) ?? []];

    /// <summary>
    /// Stores the batch. If PostgreSQL rejects the data, the batch is bisected to find the invalid record, which
    /// becomes a dead letter.
    /// </summary>
    async Task WriteAsync(EventBatch batch, CancellationToken stop)
    {
        using var trace = MessageTraces.Process(
            _log!.Traced(batch.Events.Count + batch.DeadLetters.Count),
            batch.Events.SelectMany(e => e.OtherHeaders).Concat(batch.DeadLetters.SelectMany(d => d.Headers)).TracesOf()
        );
        try
        {
            var outcome = await postgres.RunAsync(s => writer.WriteAsync(batch, s), stop);
            var untrusted = _builder!.UntrustedHeaders(batch);
            Counts += new PartitionCounts(
                DeadLetters: outcome.DeadLettered,
                Duplicates: outcome.Duplicates,
                UntrustedHeaders: untrusted
            );
            reporter?.Report(topic.Name, batch, outcome, untrusted);
        }
        catch (PostgresException e) when (FailureClassifier.Classify(e).Kind == FailureKind.Invalid)
        {
            if (batch.TrySplit(out var first, out var second))
            {
                Counts += new PartitionCounts(HalvedWrites: 1);
                await WriteAsync(first, stop);
                await WriteAsync(second, stop);
            }
            else if (batch.Events.Count == 1)
            {
                await WriteAsync(batch.Refused(new EventFault(FaultReason.StoreRefused), e.MessageText), stop);
            }
            else if (StorableText.TryEscape(batch))
            {
                await WriteAsync(batch, stop);
            }
            else
            {
                throw;
            }
        }
    }

    /// <summary>
    /// Returns the whole batch if its gaps are confirmed, and otherwise the records before the first gap. The rest is
    /// then consumed again.
    /// </summary>
    /// <remarks>
    /// A gap before the partition's start offset is never accepted, because its records may have expired. Most
    /// partitions have no gaps, so the first gap must be seen twice. Otherwise, a record that the client skipped would
    /// be lost silently.
    /// </remarks>
    async Task<RecordBatch> ReadableAsync(RecordBatch records)
    {
        var whole = 0;
        while (whole < records.Records.Count && records.Records[whole].Offset == records.From + whole)
            whole++;
        var gap = records.From + whole;
        var extent = await logs.ReadExtentAsync(partition);
        var removed = extent.Start > gap;
        if (!removed && (_hasGaps || _firstGap == gap))
        {
            _hasGaps = true;
            return records;
        }
        _firstGap = gap;
        if (whole > 0)
            return new RecordBatch([.. records.Records.Take(whole)], records.From, gap);
        throw new TopicUnavailableException(
            removed
                ? $"{partition.Topic}[{partition.Partition.Value}] now starts at offset {extent.Start}; offset {gap} may have been deleted before it was read"
                : $"offset {gap} appears to have no record; reading it again to confirm"
        );
    }

    public Task CheckAsync(long nextOffset, CancellationToken cancellationToken) =>
        postgres.RunAsync(writer.CheckAsync, cancellationToken);

    public Task TendAsync(CancellationToken stop) => postgres.RunAsync(writer.TendAsync, stop);

    public Task ReleaseAsync(CancellationToken stop) => writer.ReleaseAsync(stop);

    public ValueTask DisposeAsync()
    {
        reader.Suspect(partition, false);
        return writer.DisposeAsync();
    }
}
