using Confluent.Kafka;
using Pipeline.Features.Transforms;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Processors.Mapping;

/// <summary>One partition of a mapped topic. Its position is in PostgreSQL, and Kafka's copy is only for tools.</summary>
sealed class MappingPartition(
    TopicPartition partition,
    MappedTopicOptions topic,
    KafkaOptions kafka,
    ITopicCatalog catalog,
    PartitionVerifierFactory createVerifier,
    MappingStore store,
    BatchMapper mapper
) : IPartitionProcessor
{
    /// <summary>It has no timer, so it needs no disposal.</summary>
    readonly CancellationTokenSource _stopping = new();

    public MappedTopicOptions Topic => topic;

    /// <summary>The partition in the generation that is being read.</summary>
    public ConsumerPartition Source { get; private set; } = null!;

    public Tombstones Erasures { get; } = new();

    public PartitionCounts Counts { get; set; } = PartitionCounts.None;

    public PartitionVerifier Verifier { get; } = createVerifier(partition, PastHeadAction.MoveHead);

    public async Task<long> AcquireAsync(CancellationToken cancellationToken)
    {
        var topicId = await catalog.ReadIdAsync(topic.Name);
        // Read before the extent, so that a position that the previous owner has just stored isn't past its end.
        var positions = await store.ReadAsync(topicId, cancellationToken);
        var (history, extent) = await Verifier.OpenAsync(topicId, cancellationToken);
        ConsumerPartition At(long offset) =>
            new(MappedDeadLetters.Consumer, topic.Name, history.GetGenerationId(offset), partition.Partition);
        long next;
        if (positions.TryGetValue(partition.Partition, out var stored))
            next = history.GetResumePosition(stored.GenerationId, stored.Next).Offset;
        else
        {
            next = topic.StartTime is not { } time
                ? extent.Start
                : (await catalog.FindOffsetAsync(topic.Name, partition.Partition, time))?.Offset ?? extent.End;
            await store.BeginAsync(At(next), next, reportsRecreation: !kafka.AcceptNewLogs, cancellationToken);
        }
        if (next < extent.Start)
        {
            await store.SkipExpiredAsync(At(extent.Start), next, extent.Start, cancellationToken);
            Counts += new PartitionCounts(LostOffsets: extent.Start - next);
            next = extent.Start;
        }
        Source = At(next);
        await store.AdvanceAsync([(Source, next)], cancellationToken);
        await mapper.CheckAsync(topic, cancellationToken);
        return next;
    }

    /// <summary>Also lets an idle topic report a broken file.</summary>
    public async Task CheckAsync(long nextOffset, CancellationToken cancellationToken)
    {
        await Verifier.CheckPositionAsync(nextOffset, cancellationToken);
        await mapper.CheckAsync(topic, cancellationToken);
    }

    public async Task<long> ProcessAsync(RecordBatch batch, CancellationToken cancellationToken)
    {
        await Verifier.VerifyAsync(batch, cancellationToken);
        // A slow function takes several turns. A shutdown or rebalance waits only for the current one.
        while (true)
        {
            var next = (await mapper.MapAsync([(this, batch)], cancellationToken))[0];
            if (next == batch.Next || _stopping.IsCancellationRequested)
                return next;
            batch = batch.Split(batch.Records.Count(record => record.Offset < next)).Others;
        }
    }

    public void OnStopping() => _stopping.Cancel();
}
