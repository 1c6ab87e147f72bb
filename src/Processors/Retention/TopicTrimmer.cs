using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Hosting.Kafka;
using Pipeline.Hosting.Workers;
using Pipeline.Operations;
using Pipeline.Operations.Retention;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.Retention;

/// <summary>
/// Deletes the records of managed topics that were stored long enough ago. <c>src/Operations/Retention/README.md</c>
/// explains each limit.
/// </summary>
sealed class TopicTrimmer(
    ManagedTopics managed,
    IConfiguredTopics topics,
    ITopicCatalog catalog,
    SharedClient<IAdminClient> admin,
    KafkaOptions kafka,
    RetentionOptions options,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<TopicTrimmer> log
) : PeriodicWorker(clock, log), IUpkeep
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10),
        RetryDelay = TimeSpan.FromSeconds(30);

    protected override TimeSpan Interval => options.Interval;

    protected override string FailureMessage =>
        "Deleting stored records from Kafka failed. They stay until it succeeds.";

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) =>
        failures > 0 && RetryDelay < Interval ? RetryDelay : Interval;

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var recorded = await managed.ListAsync(cancellationToken);
        // A topic's failure is saved, but not an outage of the whole cluster, which the health checks report.
        var settings = recorded is []
            ? []
            : await topics.ReadSettingsAsync(recorded.Select(t => t.Topic), Timeout, cancellationToken);
        string? problem = null;
        foreach (var topic in recorded)
        {
            var result = await TrimAsync(topic, settings.First(s => s.Topic == topic.Topic), cancellationToken);
            await managed.SaveAsync(result, cancellationToken);
            problem ??= result.Problem;
        }
        if (problem is not null)
            throw new InvalidOperationException(problem);
    }

    async Task<ManagedTopic> TrimAsync(ManagedTopic topic, TopicSettings settings, CancellationToken cancellationToken)
    {
        if (settings is { Error: { } error, IsMissing: false })
            return topic with { Problem = $"Kafka doesn't report the settings of {topic.Topic}: {error}" };
        if (settings.Managed is null)
            return topic with { OldestRecordAt = null, Problem = null };
        try
        {
            var due = await managed.MarkAndFindDueAsync(
                topic.TopicId,
                kafka.GroupOf(Roles.EventsInflux),
                cancellationToken
            );
            var partitions = await catalog.CountPartitionsAsync(topic.Topic);
            var ends = new long[partitions];
            foreach (var records in due.Where(d => d.Partition < partitions))
                ends[records.Partition] = await FindEndAsync(settings, records);
            await DeleteAsync(topic.Topic, ends, cancellationToken);
            return topic with
            {
                OldestRecordAt = await FindOldestAsync(topic.Topic, partitions),
                Problem = due.Find(d => d.InfluxOffset < d.Offset) is { } held
                    ? $"events-influx has not read {topic.Topic}[{held.Partition}] from offset {held.InfluxOffset} on"
                    : null,
            };
        }
        catch (Exception e) when (e is KafkaException or TopicUnavailableException or TimeoutException)
        {
            var reason = (e as DeleteRecordsException)?.Results.Find(r => r.Error.IsError)?.Error.Reason ?? e.Message;
            return topic with
            {
                OldestRecordAt = topic.OldestRecordAt ?? DateTime.UnixEpoch,
                Problem = $"Kafka failed to delete from {topic.Topic}: {reason}",
            };
        }
    }

    async Task<long> FindEndAsync(TopicSettings topic, DueRecords due)
    {
        var newer = topic.UsesLogAppendTime
            ? await catalog.FindOffsetAsync(topic.Topic, due.Partition, due.LoggedBy)
            : null;
        return Math.Min(due.Offset, Math.Min(due.InfluxOffset ?? long.MaxValue, newer?.Offset ?? long.MaxValue));
    }

    /// <summary>Deletes the records before each partition's offset. An offset of 0 only tests the permission.</summary>
    Task DeleteAsync(string topic, long[] ends, CancellationToken cancellationToken) =>
        admin
            .Use(client =>
                client.DeleteRecordsAsync(
                    ends.Select((end, partition) => new TopicPartitionOffset(topic, partition, end)),
                    new DeleteRecordsOptions { RequestTimeout = Timeout * 2, OperationTimeout = Timeout }
                )
            )
            .WaitAsync(Timeout * 3, Clock, cancellationToken);

    async Task<DateTime> FindOldestAsync(string topic, int partitions)
    {
        var oldest = Clock.GetUtcNow().UtcDateTime;
        for (var partition = 0; partition < partitions; partition++)
            if (
                await catalog.FindOffsetAsync(topic, partition, DateTime.UnixEpoch) is { } first
                && first.Timestamp < oldest
            )
                oldest = first.Timestamp;
        return oldest;
    }
}
