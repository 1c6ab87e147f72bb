using System.Collections.Concurrent;
using Confluent.Kafka;
using Pipeline.Operations.TrafficRules;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Consuming.Polling;
using Pipeline.Processors.Consuming.Rounds;
using Pipeline.Processors.Verification;

namespace Pipeline.Processors.Events;

/// <summary>
/// Writes each valid event to InfluxDB at least once. A repeated point overwrites itself. Offsets are stored in Kafka.
/// Invalid events are only skipped and counted, because events-postgres stores their dead letters.
/// </summary>
sealed class EventsInfluxProcessor(
    KafkaOptions kafka,
    [FromKeyedServices(Roles.EventsInflux)] GroupOffsets offsets,
    PartitionVerifierFactory createVerifier,
    PointWriter points,
    PointFields fields,
    EventsPostgresState postgres,
    ParseGuard parseGuard,
    TrafficRuleMonitor rules,
    InfluxRound round,
    ProcessorsOptions options,
    TimeProvider clock
) : IProcessor
{
    /// <summary>A pool of buffers for all partitions. It needs only one buffer per concurrent batch.</summary>
    readonly ConcurrentStack<PointBatch> _idleBatches = new();

    public string Name => Roles.EventsInflux;

    public IReadOnlyList<string> TopicNames { get; } = [.. kafka.Events.Select(t => t.Name)];

    public IRoundProcessor RoundProcessor => round;

    /// <summary>Only dashboards read the points, and they refresh every few seconds at most.</summary>
    public TimeSpan? Linger => 5 * options.BatchLinger;

    public IPartitionProcessor Open(TopicPartition partition, IRecordSource source) =>
        new InfluxPartition(
            partition,
            kafka.Events.First(t => t.Name == partition.Topic),
            source,
            offsets,
            createVerifier(partition, PastHeadAction.Continue),
            points,
            fields,
            _idleBatches,
            postgres,
            parseGuard,
            rules,
            clock
        );

    public Task SaveOffsetAsync(TopicPartition partition, long nextOffset, CancellationToken cancellationToken) =>
        offsets.SaveAsync(partition, nextOffset, cancellationToken);
}
