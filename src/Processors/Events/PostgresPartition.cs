using System.Diagnostics;
using Confluent.Kafka;
using Pipeline.Hosting.Resilience;
using Pipeline.Hosting.Telemetry;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Processors.Events;

/// <summary>Writes the events of one partition to PostgreSQL.</summary>
sealed class PostgresPartition(
    TopicPartition partition,
    TopicOptions topic,
    ITopicMetadata metadata,
    EventWriter writer,
    Breaker postgres,
    ParseGuard parseGuard,
    ProcessorsOptions options,
    TimeProvider clock,
    ILogger logger,
    IPartitionMode partitionMode
) : IPartitionProcessor
{
    readonly PoisonGuard _poisonGuard = new(options.BatchEventsMax);
    readonly PostgresRound _round = new(postgres, isShared: false);
    PostgresBatchBuilder? _builder;
    ConsumerPartition? _consumerPartition;

    /// <summary>The offset of an unconfirmed gap. If a second read finds it too, all later gaps are trusted.</summary>
    long? _unconfirmedGap;
    bool _hasConfirmedGap;

    public PartitionCounts Counts { get; private set; } = PartitionCounts.None;

    public PartitionVerifier? Verifier => partitionMode.Verifier;

    public string Topic => partition.Topic;

    public EventWriter Writer => writer;

    public async Task<long> AcquireAsync(CancellationToken cancellationToken)
    {
        var topicId = await metadata.ReadIdAsync(partition.Topic);
        var (history, extent) = await partitionMode.OpenAsync(topicId, cancellationToken);
        int? partitionCount = history is { StoredTo: 0 } ? await metadata.CountPartitionsAsync(partition.Topic) : null;
        // Read the id again, to make sure that the offsets don't belong to a topic that was recreated in between.
        await EnsureTopicIdAsync(topicId);
        var consumerPartition = new ConsumerPartition(
            Roles.EventsPostgres,
            partition.Topic,
            topicId,
            partition.Partition.Value
        );
        if (history?.Losses.FirstOrDefault(loss => loss.StopsPartition) is { } unsafeLoss)
            throw new PartitionMismatchException(
                consumerPartition,
                "ledger_expired",
                $"{consumerPartition}: Kafka has lost records. Those from offset {unsafeLoss.FromOffset} on must be read again, "
                    + "but retention has removed their ids or rows, so some may be stored twice."
            );
        var fence = await AcquireFenceAsync(
            consumerPartition with
            {
                History = history,
                PartitionCount = partitionCount,
            },
            extent,
            cancellationToken
        );
        _consumerPartition = consumerPartition with { TopicId = fence.Source.TopicId };
        _builder = new PostgresBatchBuilder(topic, _consumerPartition.TopicId, parseGuard, clock);
        _poisonGuard.OnAcquired(
            fence,
            extent.End,
            await partitionMode.ReadPoisonOffsetsAsync(_consumerPartition, fence.NextOffset, cancellationToken)
        );
        parseGuard.SetSuspected(partition, _poisonGuard.IsSearching(fence.NextOffset));
        return fence.NextOffset;
    }

    async Task<Fence> AcquireFenceAsync(
        ConsumerPartition consumerPartition,
        PartitionExtent extent,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await postgres.RunAsync(
                token => writer.AcquireAsync(consumerPartition, extent, token),
                cancellationToken
            );
        }
        catch (PartitionMismatchException e) when (e.Code == "offset_beyond_end")
        {
            // The end offset may be stale, because the previous owner kept writing during the wait for the row lock.
            extent = await metadata.ReadExtentAsync(partition);
            return await postgres.RunAsync(
                token => writer.AcquireAsync(consumerPartition, extent, token),
                cancellationToken
            );
        }
        catch (PartitionMismatchException e) when (e.StoredTopicId is { } storedTopicId)
        {
            // The stored topic id differs. Check that this process has the current id before replacing the stored one.
            // If this process was slow, its own id may belong to the deleted topic.
            await EnsureTopicIdAsync(consumerPartition.TopicId);
            return await postgres.RunAsync(
                token => writer.AcquireAsync(consumerPartition with { ReplacesTopicId = storedTopicId }, extent, token),
                cancellationToken
            );
        }
    }

    async Task EnsureTopicIdAsync(string topicId)
    {
        if (await metadata.ReadIdAsync(partition.Topic) != topicId)
            throw new TopicUnavailableException($"{partition.Topic} was just recreated");
    }

    public async Task<long> ProcessAsync(RecordBatch records, CancellationToken cancellationToken)
    {
        // The id is requested after the last record was fetched. If it is unchanged, the topic wasn't recreated.
        var topicIdTask = metadata.ReadIdAsync(partition.Topic);
        if (records is { HasGaps: true, IsComplete: false })
            records = await TruncateAtUnconfirmedGapAsync(records);
        if (!HasTopicId(await topicIdTask))
            throw new TopicUnavailableException($"{partition.Topic} was recreated");
        await partitionMode.VerifyAsync(_consumerPartition!, records, cancellationToken);
        for (var rest = records; rest.From < rest.Next; )
        {
            var (mode, count) = _poisonGuard.PlanNextPart(rest);
            (var first, rest) = rest.Split(count);
            await ProcessPartAsync(first, mode, cancellationToken);
            _poisonGuard.Advance(count);
        }
        if (!_poisonGuard.IsSearching(records.Next))
            parseGuard.SetSuspected(partition, false);
        return records.Next;
    }

    public bool HasTopicId(string topicId) =>
        PartitionHistory.GetKafkaId(topicId) == PartitionHistory.GetKafkaId(_consumerPartition!.TopicId);

    /// <summary>Whether the records can share a round, because they have no gaps and aren't suspected.</summary>
    public bool CanShare(RecordBatch records) =>
        !records.HasGaps && _poisonGuard.PlanNextPart(records) == (ParseMode.Together, records.Records.Count);

    /// <summary>Parses and stores records that all have the same <see cref="ParseMode"/>.</summary>
    async Task ProcessPartAsync(RecordBatch records, ParseMode mode, CancellationToken cancellationToken)
    {
        if (mode == ParseMode.Never)
        {
            var deadLetter = _builder!.BuildForPoisonRecord(
                records,
                $"{PoisonGuard.MaxCrashes} processes in a row crashed while reading this record, and the last one was reading nothing else"
            );
            await _round.WriteAsync([(this, deadLetter)], cancellationToken);
            logger.PoisonRecordFound(Roles.EventsPostgres, _consumerPartition!.ToString(), records.Records[0].Offset);
        }
        else
        {
            // One permit covers the whole loop, so an exclusive worker waits for the other workers only once.
            using var permit = await parseGuard.AcquireAsync(exclusive: mode == ParseMode.Alone, cancellationToken);
            for (var rest = records; rest.From < rest.Next; )
            {
                (var next, rest) = rest.Split(mode == ParseMode.Alone ? 1 : rest.Records.Count);
                await _round.StoreAsync([(this, next)], mode, cancellationToken);
            }
        }
    }

    /// <summary>
    /// Builds the batch, after marking its records if they are suspected. The caller must already hold a permit, or the
    /// marked records could be blamed for another partition's crash during the wait.
    /// </summary>
    public async Task<EventBatch> BuildBatchAsync(
        RecordBatch records,
        ParseMode mode,
        CancellationToken cancellationToken
    )
    {
        // 1. Mark the records. A crash counts against them until the mark is cleared, in step 3 or at the commit.
        if (mode == ParseMode.Alone)
            await postgres.RunAsync(
                token => writer.MarkRecordAttemptAsync(records.Records[0].Offset, token),
                cancellationToken
            );
        else if (mode != ParseMode.Together)
            await postgres.RunAsync(
                token =>
                    writer.MarkRangeAttemptAsync(
                        records.Next,
                        mode == ParseMode.InParts ? CrashMarks.CrashesBeforeSplitting : CrashMarks.CrashesBeforeMarking,
                        token
                    ),
                cancellationToken
            );
        // 2. Parse the records and apply the traffic rules.
        var batch = parseGuard.RunWithDeadline($"{_consumerPartition}@{records.From}", () => _builder!.Build(records));
        await partitionMode.ApplyOutcomesAsync(_consumerPartition!, batch, cancellationToken);
        // 3. Clear the mark, so that a crash during the write isn't blamed on records that were parsed successfully.
        if (mode == ParseMode.Marked && _poisonGuard.CrashCountAfterParsing is { } crashCount)
            await postgres.RunAsync(
                token => writer.MarkRangeAttemptAsync(records.From, crashCount, token),
                cancellationToken
            );
        return batch;
    }

    public Activity? StartTrace(EventBatch batch) =>
        MessageTraces.Process(
            _consumerPartition!.ToTraceSource(batch.Events.Count + batch.DeadLetters.Count),
            batch
                .Events.SelectMany(e => e.OtherHeaders)
                .Concat(batch.DeadLetters.SelectMany(d => d.Headers))
                .GetTraceParents()
        );

    public void OnStored(EventBatch batch, BatchOutcome outcome)
    {
        var untrusted = _builder!.CountUntrustedHeaders(batch);
        Counts += new PartitionCounts(
            DeadLetters: outcome.DeadLettered,
            Duplicates: outcome.Duplicates,
            UntrustedHeaders: untrusted
        );
        partitionMode.OnStored(batch, outcome, untrusted);
    }

    public void CountHalvedWrites(int count) => Counts += new PartitionCounts(HalvedWrites: count);

    /// <summary>
    /// Returns the whole batch if its gaps are confirmed, and otherwise the records before the first gap. The rest is
    /// then consumed again.
    /// </summary>
    /// <remarks>
    /// A gap before the partition's start offset is never accepted, because its records may have expired. Most
    /// partitions have no gaps, so the first gap must be seen twice. Otherwise, a record that the client skipped would
    /// be lost silently.
    /// </remarks>
    async Task<RecordBatch> TruncateAtUnconfirmedGapAsync(RecordBatch records)
    {
        var contiguousCount = 0;
        while (
            contiguousCount < records.Records.Count
            && records.Records[contiguousCount].Offset == records.From + contiguousCount
        )
            contiguousCount++;
        var gap = records.From + contiguousCount;
        var extent = await metadata.ReadExtentAsync(partition);
        var isExpired = extent.Start > gap;
        if (!isExpired && (_hasConfirmedGap || _unconfirmedGap == gap))
        {
            _hasConfirmedGap = true;
            return records;
        }
        _unconfirmedGap = gap;
        if (contiguousCount > 0)
            return new RecordBatch([.. records.Records.Take(contiguousCount)], records.From, gap);
        throw new TopicUnavailableException(
            isExpired
                ? $"{partition.Topic}[{partition.Partition.Value}] now starts at offset {extent.Start}; offset {gap} may have been deleted before it was read"
                : $"offset {gap} appears to have no record; reading it again to confirm"
        );
    }

    public Task CheckAsync(long nextOffset, CancellationToken cancellationToken) =>
        postgres.RunAsync(writer.CheckAsync, cancellationToken);

    public Task ReleaseAsync(CancellationToken cancellationToken) => writer.ReleaseAsync(cancellationToken);

    public ValueTask DisposeAsync()
    {
        parseGuard.SetSuspected(partition, false);
        return writer.DisposeAsync();
    }
}
