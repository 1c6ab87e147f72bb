using Confluent.Kafka;
using Pipeline.Analysis.Transforms;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Polling;
using Pipeline.Processors.Consuming.Rounds;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Processors.Mapping;

/// <summary>Reads the mapped topics, and produces their events to the events topic. See src/Features/Transforms.</summary>
sealed class MappingProcessor(
    KafkaOptions kafka,
    TransformRunner runner,
    BatchMapper mapper,
    RoundVerifier verifier,
    IServiceProvider services
) : IProcessor, IRoundProcessor
{
    public string Name => MappedDeadLetters.Consumer;

    public IReadOnlyList<string> TopicNames { get; } = [.. kafka.MappedTopics.Select(t => t.Name)];

    public IRoundProcessor RoundProcessor => this;

    public Task WaitUntilReadyAsync(CancellationToken cancellationToken) => runner.Ready.WaitAsync(cancellationToken);

    public IPartitionProcessor Open(TopicPartition partition, IRecordSource source) =>
        ActivatorUtilities.CreateInstance<MappingPartition>(
            services,
            partition,
            kafka.MappedTopics.First(t => t.Name == partition.Topic)
        );

    public async Task ProcessAsync(IReadOnlyList<RoundBatch> round, CancellationToken cancellationToken)
    {
        var verified = await verifier.VerifyAsync(round, cancellationToken);
        foreach (var topic in verified.GroupBy(batch => ((MappingPartition)batch.Partition).Topic))
        {
            var positions = await mapper.MapAsync(
                [.. topic.Select(b => ((MappingPartition)b.Partition, b.Records))],
                cancellationToken
            );
            foreach (var (batch, next) in topic.Zip(positions))
                batch.IsProcessed = next == batch.Records.Next;
        }
    }
}
