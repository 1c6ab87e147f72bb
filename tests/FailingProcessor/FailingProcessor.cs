using Confluent.Kafka;
using Npgsql;
using Pipeline.Processors;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Retries.RabbitMq;
using Pipeline.Sinks.Offsets;

namespace Pipeline.FailingProcessor;

/// <summary>
/// Processes its topics' records as they tell it, and hands those that fail to the retry queues. Offsets live in Kafka.
/// </summary>
sealed class FailingProcessor(
    KafkaOptions kafka,
    ITopicMetadata logs,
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
        new FailingPartition(logs, partition, source, work);
}

sealed class FailingPartition(ITopicMetadata logs, TopicPartition partition, IRecordSource source, FailingWork work)
    : IPartitionProcessor
{
    ConsumerPartition? _log;

    public PartitionCounts Counts { get; private set; } = PartitionCounts.None;

    public async Task<long> AcquireAsync(CancellationToken cancellationToken)
    {
        _log = new ConsumerPartition(
            FailingProcessor.Consumer,
            partition.Topic,
            await logs.ReadIdAsync(partition.Topic),
            partition.Partition.Value
        );
        return await source.ReadCommittedOffsetAsync(partition, cancellationToken)
            ?? (await logs.ReadExtentAsync(partition)).Start;
    }

    public async Task<long> ProcessAsync(RecordBatch batch, CancellationToken cancellationToken)
    {
        // 1. Outcomes are recorded. A crash after it executes the records again.
        var failed = await work.FirstAttemptsAsync(_log!, batch.Records, cancellationToken);
        // 2. RabbitMQ confirmed what failed. A crash after it hands it over again.
        await work.Retries.RetryOrDeadLetterAsync(failed, cancellationToken);
        var retried = failed.Count(f => f.Cause.Kind == FailureCause.Transient);
        Counts += new PartitionCounts(DeadLetters: failed.Count - retried, HandedOver: retried);
        // 3. Only now the offset moves.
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
