using Confluent.Kafka;
using Pipeline.Features.Transforms;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka;
using Pipeline.Ingest.Backlog;
using Pipeline.Operations.Doctor;
using Pipeline.Operations.Instances;
using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Ingest.Transforms;

/// <summary>Measures the mapped topics, also while no processor is running. Call it before measuring the events topic.</summary>
sealed class MappedLagReader(
    MappingStore store,
    KafkaOptions kafka,
    SharedClient<IAdminClient> admin,
    DependencyWatch dependencies,
    TimeProvider clock
)
{
    /// <summary>A busy topic always has a few new records, which get this long to be mapped.</summary>
    static readonly TimeSpan InFlightTime = TimeSpan.FromSeconds(2);

    /// <param name="tenant">Null for all tenants.</param>
    public async Task<List<MappedLag>> ReadAsync(string? tenant, CancellationToken cancellationToken) =>
        [
            .. await Task.WhenAll(
                from topic in await store.ListAsync(cancellationToken)
                where topic.IsMapped && (tenant is null || topic.Tenant == tenant)
                select MeasureAsync(topic, cancellationToken)
            ),
        ];

    async Task<MappedLag> MeasureAsync(MappedTopic mapped, CancellationToken cancellationToken)
    {
        if (!dependencies.IsHealthy(Dependencies.Kafka))
            return new(mapped, "", [], null, "Kafka is unavailable");
        try
        {
            using var topic = new TopicInspector(kafka, clock, admin) { Topic = mapped.Topic };
            var (id, count) = await topic.DescribeAsync();
            var ranges = await topic.GetOffsetRangesAsync(count);
            if (ranges.Count < count)
                throw new KafkaException(ErrorCode.LeaderNotAvailable);
            var positions = await store.ReadAsync(id, cancellationToken);
            var partitions = SeenLog.Of(ranges, positions.ToDictionary(p => p.Key, p => p.Value.Next));
            var unread = partitions
                .Where(p => p.Lag > 0 && p.Start < p.End)
                .ToDictionary(p => p.Partition, p => Math.Max(p.Start, p.Stored ?? 0));
            return new(
                mapped,
                id,
                partitions,
                unread.Count == 0 ? null : await topic.GetOldestTimestampAsync(unread, clock.GetUtcNow())
            );
        }
        catch (Exception e) when (e is KafkaException or TimeoutException or ObjectDisposedException)
        {
            return new(mapped, "", [], null, e.Message);
        }
    }

    /// <summary>Returns whether any of the measured records is still not mapped after a moment.</summary>
    public async Task<bool> AreRecordsWaitingAsync(List<MappedLag> topics, CancellationToken cancellationToken)
    {
        var started = clock.GetTimestamp();
        foreach (var topic in topics.Where(t => t.Lag > 0))
            while (
                await store.ReadAsync(topic.TopicId, cancellationToken) is var positions
                && topic.Partitions.Any(p => p.Lag > 0 && positions.GetValueOrDefault(p.Partition).Next < p.End)
            )
                if (clock.GetElapsedTime(started) > InFlightTime)
                    return true;
                else
                    await Task.Delay(InFlightTime / 20, clock, cancellationToken);
        return false;
    }

    /// <summary>Finds what no processor can report. A processor itself says why its partitions wait.</summary>
    public async Task<List<Finding>> CheckAsync(List<Instance> instances, CancellationToken cancellationToken)
    {
        List<Finding> findings = [];
        foreach (var (topic, _, _, _, error) in await ReadAsync(null, cancellationToken))
            if (error is not null && dependencies.IsHealthy(Dependencies.Kafka))
                findings.Add(
                    new(
                        "instances",
                        $"the mapped topic {topic.Topic} cannot be read: {error}",
                        "create the topic, let Ingest and the processors read it, or correct Pipeline:Kafka:MappedTopics",
                        Cause.ConsumerFailing,
                        MappedDeadLetters.Consumer
                    )
                );
            else if (!instances.Exists(i => i.IsLive && i.Heartbeat.Topics.Contains(new(topic.Topic, TopicUse.Mapped))))
                findings.Add(
                    new(
                        "instances",
                        $"no running processor maps the topic {topic.Topic}",
                        $"start a processor that has the role analysis and this topic in Pipeline:Kafka:MappedTopics; if you no longer map it, run: pipeline transforms forget {topic.Topic}",
                        Cause.ConsumerFailing,
                        MappedDeadLetters.Consumer
                    )
                );
        return findings;
    }
}
