using Confluent.Kafka;
using Npgsql;
using Pipeline.Processors;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Consuming.Polling;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Retries.RabbitMq;
using Pipeline.Sinks.Offsets;

namespace Pipeline.FailingProcessor;

/// <summary>
/// Makes each record succeed or fail as the record specifies, and hands failed records over to the retry queues.
/// Offsets are stored in Kafka.
/// </summary>
sealed class FailingProcessor(
    KafkaOptions kafka,
    ITopicMetadata metadata,
    NpgsqlDataSource database,
    RabbitMqTopology topology,
    FailingWork work
) : IProcessor
{
    public const string Consumer = "failing";

    public string Name => Consumer;

    public IReadOnlyList<string> TopicNames { get; } = [.. kafka.Events.Select(t => t.Name)];

    public async Task WaitUntilReadyAsync(CancellationToken cancellationToken)
    {
        await using (var command = database.CreateCommand(FailingWork.Schema))
            await command.ExecuteNonQueryAsync(cancellationToken);
        await topology.Declared.WaitAsync(cancellationToken);
    }

    public IPartitionProcessor Open(TopicPartition partition, IRecordSource source) =>
        new FailingPartition(metadata, partition, source, work);
}

sealed class FailingPartition(ITopicMetadata metadata, TopicPartition partition, IRecordSource source, FailingWork work)
    : IPartitionProcessor
{
    ConsumerPartition? _consumerPartition;

    public PartitionCounts Counts { get; private set; } = PartitionCounts.None;

    public async Task<long> AcquireAsync(CancellationToken cancellationToken)
    {
        _consumerPartition = new ConsumerPartition(
            FailingProcessor.Consumer,
            partition.Topic,
            await metadata.ReadIdAsync(partition.Topic),
            partition.Partition.Value
        );
        return await source.ReadCommittedOffsetAsync(partition, cancellationToken)
            ?? (await metadata.ReadExtentAsync(partition)).Start;
    }

    public async Task<long> ProcessAsync(RecordBatch batch, CancellationToken cancellationToken)
    {
        // 1. Record the outcomes. After a crash here, the records are executed again.
        var failed = await work.FirstAttemptsAsync(_consumerPartition!, batch.Records, cancellationToken);
        // 2. Wait for RabbitMQ to confirm the failed records. After a crash here, they are handed over again.
        await work.Retries.RetryOrDeadLetterAsync(failed, cancellationToken);
        var retried = failed.Count(f => f.Cause.Kind == FailureCause.Transient);
        Counts += new PartitionCounts(DeadLetters: failed.Count - retried, HandedOver: retried);
        // 3. Only now advance the offset.
        return batch.Next;
    }
}

static class FailingServices
{
    public static void AddFailingProcessor(this IServiceCollection services)
    {
        services
            .AddSingleton<FailingWork>()
            .AddRetries(FailingProcessor.Consumer, p => new ConsumerRetryHandlers(
                FailingProcessor.Consumer,
                p.GetRequiredService<FailingWork>().RetryAsync
            ));
        services.AddConsumer<FailingProcessor>();
    }
}
