using Confluent.Kafka;
using Pipeline.Analysis.Transforms;
using Pipeline.Features.Transforms;
using Pipeline.Hosting.Privacy;
using Pipeline.Operations.DeadLetters.Redrive;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Ingest.Transforms;

/// <summary>
/// Maps dead letters again with the current file. Their events get the ids that the consumer would give them, so a
/// redrive that is interrupted or repeated stores nothing twice.
/// </summary>
sealed class MappedRedriver(
    MappingStore store,
    MappedRecordReader kafka,
    RemoteTransforms transforms,
    PrivacyRules privacy,
    TombstoneReader erasureReader,
    IRedriveProducer producer,
    DeadLetterWriter writer,
    DeadLetterCipher cipher,
    TimeProvider clock
) : IMappedRedriver
{
    /// <summary>Limits the memory for records that are read from Kafka again.</summary>
    const int PartSize = 100;

    public async Task<List<DeadLetterOutcome>> RedriveAsync(
        IReadOnlyList<StoredDeadLetter> deadLetters,
        bool isDryRun,
        CancellationToken cancellationToken
    )
    {
        var topics = (await store.ListAsync(cancellationToken)).ToDictionary(t => t.Topic);
        Dictionary<DeadLetterPosition, DeadLetterOutcome> outcomes = [];
        foreach (var same in deadLetters.GroupBy(d => (d.Topic, d.Tenant)))
        foreach (var part in same.Chunk(PartSize))
        {
            var rejection = "Kafka no longer has the record, and the privacy settings kept it out of the dead letter.";
            try
            {
                var topic = topics.GetValueOrDefault(same.Key.Topic)
                    ?? throw new TransformUnavailableException($"No processor has mapped {same.Key.Topic} yet.");
                await RedriveAsync(
                    topic with
                    {
                        Tenant = same.Key.Tenant,
                    },
                    part,
                    isDryRun,
                    outcomes,
                    cancellationToken
                );
            }
            catch (Exception e) when (e is TransformUnavailableException or KafkaException)
            {
                rejection = e.Message;
            }
            foreach (var deadLetter in part)
                outcomes.TryAdd(deadLetter.Position, DeadLetterOutcome.Rejected(deadLetter, rejection));
        }
        return [.. deadLetters.Select(d => outcomes[d.Position])];
    }

    async Task RedriveAsync(
        MappedTopic topic,
        StoredDeadLetter[] deadLetters,
        bool isDryRun,
        Dictionary<DeadLetterPosition, DeadLetterOutcome> outcomes,
        CancellationToken cancellationToken
    )
    {
        static MappedRecord PositionOf(StoredDeadLetter d) =>
            new(d.TopicId, d.Partition, d.Offset, d.LoggedAt.ToUnixUs() / 1000);
        var byPosition = deadLetters.ToDictionary(PositionOf);
        List<ForeignRecord> records =
        [
            .. from d in deadLetters
            where d.Value is not null
            select new ForeignRecord(PositionOf(d), d.Key, d.Value!, [.. d.Headers.Select(h => h.ToPair())]),
        ];
        if (records.Count < deadLetters.Length)
        {
            // After a truncation, an offset belongs to another record.
            var losses = await store.ListLossesAsync(topic.Topic, cancellationToken);
            bool IsLost(StoredDeadLetter d) =>
                losses.Exists(loss =>
                    (loss.TopicId, loss.Partition) == (PartitionHistory.GetKafkaId(d.TopicId), d.Partition)
                    && loss.Generation > PartitionHistory.ParseGeneration(d.TopicId)
                    && loss.From <= d.Offset
                );
            records.AddRange(
                await kafka.ReadAsync(
                    topic.Topic,
                    [.. deadLetters.Where(d => d.Value is null && !IsLost(d)).Select(PositionOf)]
                )
            );
        }
        for (var erasures = new Tombstones(); records.Count > 0; )
        {
            var now = clock.GetUtcNow();
            var (results, _) = await transforms.RunAsync(
                topic.Transform,
                records.Select(r => r.ToInput(now)),
                topic.Tenant,
                cancellationToken
            );
            await erasureReader.RefreshAsync(erasures, cancellationToken);
            var mapper = new EventMapper(topic.Topic, topic.Tenant, privacy, erasures, now);
            List<(StoredDeadLetter DeadLetter, int EventsEnd)> mapped = [];
            List<MappedEvent> events = [];
            foreach (var (record, result) in records.Zip(results))
            {
                var deadLetter = byPosition[record.Position];
                if (mapper.Map(record.Position, result, events) is not { } failure)
                {
                    mapped.Add((deadLetter, events.Count));
                    continue;
                }
                var again = mapper.CreateDeadLetter(
                    record.Position,
                    failure,
                    (record.Key, record.Value, record.Headers),
                    cipher.KeyId is not null
                );
                outcomes[deadLetter.Position] = DeadLetterOutcome.Of(
                    deadLetter,
                    isDryRun ? DeadLetterOutcome.WouldFail : DeadLetterOutcome.Refused,
                    again.Message
                );
                var source = new ConsumerPartition(
                    deadLetter.Consumer,
                    deadLetter.Topic,
                    deadLetter.TopicId,
                    deadLetter.Partition
                );
                if (!isDryRun)
                    await writer.WriteAsync(
                        source,
                        [again with { RedrivenFrom = HeaderOf(deadLetter) }],
                        cancellationToken
                    );
            }
            var accepted = isDryRun ? events.Count : await ProduceAsync(events);
            var done = mapped.TakeWhile(m => m.EventsEnd <= accepted).Select(m => m.DeadLetter).ToList();
            if (!isDryRun)
                await writer.CloseRedrivenAsync(
                    MappedDeadLetters.Consumer,
                    done.ConvertAll(HeaderOf),
                    CancellationToken.None
                );
            foreach (var deadLetter in done)
                outcomes[deadLetter.Position] = DeadLetterOutcome.Of(
                    deadLetter,
                    isDryRun ? DeadLetterOutcome.Ready : DeadLetterOutcome.Produced
                );
            if (done.Count < mapped.Count)
                throw new TransformUnavailableException(
                    "The events topic is full or unavailable. Retry the redrive later."
                );
            records.RemoveRange(0, results.Count);
        }
    }

    /// <returns>How many of the first events Kafka has accepted.</returns>
    async Task<int> ProduceAsync(List<MappedEvent> events) =>
        (
            await producer.ProduceAsync(
                events.Select(e => new RedriveRecord(e.Key, e.Value, [new(Topics.IngestHeaderName, e.Header)], null))
            )
        )
            ?.TakeWhile(delivery => delivery.Error is null)
            .Count()
        ?? 0;

    static RedriveHeader HeaderOf(StoredDeadLetter d) => new(d.TopicId, d.Partition, d.Offset, Guid.Empty);
}
