using Confluent.Kafka;
using Pipeline.Operations.TrafficRules;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.TrafficRules;

namespace Pipeline.Processors.Events;

/// <summary>Live events are verified, follow the current traffic rules, and count in the metrics.</summary>
sealed class LiveMode(
    TopicPartition topicPartition,
    PartitionVerifierFactory createVerifier,
    CompactionGaps compaction,
    TrafficRuleMonitor rules,
    StoredBatchReporter reporter
) : IPartitionMode
{
    public PartitionVerifier Verifier { get; } = createVerifier(topicPartition, PastHeadAction.Reacquire);

    public async Task<(PartitionHistory?, PartitionExtent)> OpenAsync(
        string topicId,
        CancellationToken cancellationToken
    ) => await Verifier.OpenAsync(topicId, cancellationToken);

    public async Task VerifyAsync(ConsumerPartition partition, RecordBatch records, CancellationToken cancellationToken)
    {
        await Verifier.VerifyAsync(records, cancellationToken);
        if (records.HasGaps)
            await compaction.RecordAsync(partition, records, cancellationToken);
    }

    public Task ApplyOutcomesAsync(ConsumerPartition partition, EventBatch batch, CancellationToken cancellationToken)
    {
        TrafficRuleFilter.Apply(
            batch,
            [.. rules.Events.Select(rule => new TrafficRuleRange(rule, batch.FirstOffset, batch.NextOffset))]
        );
        return Task.CompletedTask;
    }

    public void OnStored(EventBatch batch, BatchOutcome outcome, int untrustedHeaders) =>
        reporter.Report(topicPartition.Topic, batch, outcome, untrustedHeaders);
}
