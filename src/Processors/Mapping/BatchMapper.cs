using Pipeline.Analysis.Python;
using Pipeline.Analysis.Transforms;
using Pipeline.Features.Transforms;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.DeadLetters;
using Pipeline.Processors.Events;
using Pipeline.Processors.Servers;
using Pipeline.Sinks;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Processors.Mapping;

/// <summary>Maps the verified batches of one topic's partitions, in the order of src/Features/Transforms/README.md.</summary>
sealed class BatchMapper(
    TransformRunner runner,
    IngestSettings ingest,
    TopicConfigReader configs,
    TombstoneReader erasures,
    MappedEventProducer producer,
    DeadLetterStore deadLetters,
    DeadLetterCipher cipher,
    MappingStore store,
    ITopicCatalog catalog,
    TimeProvider clock
)
{
    /// <exception cref="TransformUnavailableException">The topic must wait.</exception>
    public async Task CheckAsync(MappedTopicOptions topic, CancellationToken cancellationToken)
    {
        runner.Find(topic.Transform);
        await ingest.ReadAsync(cancellationToken);
    }

    /// <returns>For each batch, the first offset without an outcome. A slow function doesn't get through all records.</returns>
    public async Task<List<long>> MapAsync(
        IReadOnlyList<(MappingPartition Partition, RecordBatch Records)> batches,
        CancellationToken cancellationToken
    )
    {
        var topic = batches[0].Partition.Topic;
        var transform = runner.Find(topic.Transform);
        var (privacy, eventsTopic) = await ingest.ReadAsync(cancellationToken);
        var batchBytesMax = (await configs.ReadCachedAsync(eventsTopic, cancellationToken)).MaxBatchBytes;
        // The id is requested after the last record was fetched. If it is unchanged, the topic wasn't recreated.
        var topicId = await catalog.ReadIdAsync(topic.Name);
        if (batches.Any(b => PartitionHistory.GetKafkaId(b.Partition.Source.TopicId) != topicId))
            throw new TopicUnavailableException($"{topic.Name} was recreated");
        var now = clock.GetUtcNow();
        var results = (await runner.RunAsync(transform, ToInputs(batches, transform, now), cancellationToken)).Results;
        var erasureVersion = await erasures.ReadVersionAsync(cancellationToken);
        var (events, used) = (new List<MappedEvent>(results.Count), 0);
        List<(MappingPartition Partition, List<DeadLetter> Failed, long Next)> outcomes = [];
        foreach (var (partition, records) in batches)
        {
            if (partition.Erasures.Version != erasureVersion)
                await erasures.RefreshAsync(partition.Erasures, cancellationToken);
            var mapper = new EventMapper(topic.Name, topic.Tenant, privacy, partition.Erasures, now)
            {
                BatchBytesMax = batchBytesMax,
            };
            var (failed, next) = (new List<DeadLetter>(), records.Next);
            for (var i = 0; i < records.Records.Count && next == records.Next; i++)
                if (records.GetInPlace(i) is var record && IsTombstone(record))
                    continue;
                else if (used == results.Count)
                    next = record.Offset;
                else if (Map(mapper, partition.Source, record, results[used++], events) is { } deadLetter)
                    failed.Add(deadLetter);
            outcomes.Add((partition, failed, next));
        }
        await producer.ProduceAsync(eventsTopic, events, cancellationToken);
        foreach (var (partition, failed, _) in outcomes)
        {
            await deadLetters.WriteAsync(partition.Source, failed, cancellationToken);
            partition.Counts += new PartitionCounts(DeadLetters: failed.Count);
        }
        await store.AdvanceAsync(outcomes.ConvertAll(o => (o.Partition.Source, o.Next)), cancellationToken);
        return outcomes.ConvertAll(o => o.Next);
    }

    /// <summary>A record without a value deletes its key from a compacted topic, and has nothing to map.</summary>
    static bool IsTombstone(in QueuedRecord record) => record.ValueBytes == 0 && record.Value.Array is null;

    static List<TransformInput> ToInputs(
        IReadOnlyList<(MappingPartition Partition, RecordBatch Records)> batches,
        TransformFile transform,
        DateTimeOffset now
    )
    {
        var inputs = new List<TransformInput>(batches.Sum(b => b.Records.Records.Count));
        foreach (var (_, records) in batches)
            for (var i = 0; i < records.Records.Count; i++)
            {
                var record = records.GetInPlace(i);
                if (IsTombstone(record))
                    continue;
                var meta = transform.TakesMeta
                    ? TransformInput.EncodeMeta(
                        record.Key.AsArray(),
                        record.HeaderCount == 0 ? [] : EventRecordReader.GetHeaders(record.ToConsumeResult()),
                        EventMapper.GetTime(record.Timestamp.UnixTimestampMs, now)
                    )
                    : null;
                inputs.Add(new(EventMapper.Unframe(record.Value), meta));
            }
        return inputs;
    }

    DeadLetter? Map(
        EventMapper mapper,
        ConsumerPartition source,
        in QueuedRecord record,
        TransformResult result,
        List<MappedEvent> events
    )
    {
        var position = new MappedRecord(
            source.TopicId,
            source.Partition,
            record.Offset,
            record.Timestamp.UnixTimestampMs
        );
        if (mapper.Map(position, result, events) is not { } failure)
            return null;
        var copy = record.ToConsumeResult();
        return mapper.CreateDeadLetter(
            position,
            failure,
            (copy.Message.Key, copy.Message.Value, EventRecordReader.GetHeaders(copy)),
            cipher.KeyId is not null
        );
    }
}
