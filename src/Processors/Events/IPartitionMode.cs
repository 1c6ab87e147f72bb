using Confluent.Kafka;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Processors.Events;

/// <summary>What differs between storing a partition's live events and replaying them.</summary>
interface IPartitionMode
{
    /// <summary>The partition's verifier, or null if its records are verified before they arrive.</summary>
    PartitionVerifier? Verifier => null;

    /// <summary>Reads what must be known about the partition before it is acquired.</summary>
    Task<(PartitionHistory? History, PartitionExtent Extent)> OpenAsync(
        string topicId,
        CancellationToken cancellationToken
    );

    /// <summary>Returns the offsets of the records that are already known to be poison records.</summary>
    Task<IReadOnlySet<long>> ReadPoisonOffsetsAsync(
        ConsumerPartition partition,
        long from,
        CancellationToken cancellationToken
    ) => Task.FromResult<IReadOnlySet<long>>(new HashSet<long>());

    /// <summary>Checks that Kafka hasn't lost or replaced records. Called before they are parsed.</summary>
    Task VerifyAsync(ConsumerPartition partition, RecordBatch records, CancellationToken cancellationToken) =>
        Task.CompletedTask;

    /// <summary>Applies the traffic rules, and other outcomes that the records themselves don't determine.</summary>
    Task ApplyOutcomesAsync(ConsumerPartition partition, EventBatch batch, CancellationToken cancellationToken);

    void OnStored(EventBatch batch, BatchOutcome outcome, int untrustedHeaders) { }
}

delegate IPartitionMode PartitionModeFactory(TopicPartition partition, ITopicMetadata metadata);
