using Pipeline.Hosting.Resilience;
using Pipeline.Metrics;
using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Analysis.Schedules.Running;

readonly record struct PartitionEnd(string TopicId, int Partition, long Offset);

/// <summary>What a run is waiting for. The ends are fixed once, so that later events don't prolong the wait.</summary>
sealed record BacklogWait(DateTime? DueAt, long RunId, DateTime Since)
{
    public List<PartitionEnd>? Ends { get; set; }

    public DateTime? CountedAt { get; set; }
}

/// <summary>Finds out whether the metrics include all events that Kafka had at some moment.</summary>
sealed class EventBacklog(
    ITopicCatalog topics,
    IScheduledJobProducer producer,
    NpgsqlDataSource database,
    ILogger<EventBacklog> log
)
{
    /// <summary>Whether the events that Kafka had at the first successful call for this wait are counted.</summary>
    public async Task<bool> IsCountedAsync(Schedule schedule, BacklogWait wait, CancellationToken cancellationToken)
    {
        try
        {
            wait.Ends ??= await ReadEndsAsync(schedule.Tenant);
        }
        catch (Exception e) when (e is TopicUnavailableException or DependencyUnavailableException)
        {
            // The run still starts at its deadline, because the requests topic may be available.
            log.ScheduleFailed(schedule.Name, e.Message);
            return false;
        }
        return (wait.CountedAt ??= await CheckCountedAsync(wait.Ends, cancellationToken)) is { } countedAt
            && (
                MetricCatalog.Find(schedule.Input.Metric)?.Group != MetricGroup.TaskTime
                || await AreTaskTimesReadyAsync(schedule.Tenant, countedAt, cancellationToken)
            );
    }

    /// <summary>
    /// Returns the current ends of the tenant's partitions. It doesn't look up the due time's offsets, because the
    /// timestamps of some topics come from their producers' clocks.
    /// </summary>
    async Task<List<PartitionEnd>> ReadEndsAsync(string tenant)
    {
        List<PartitionEnd> ends = [];
        foreach (var topic in producer.GetEventTopics(tenant))
        {
            var id = await topics.ReadIdAsync(topic);
            var partitions = Enumerable.Range(0, await topics.CountPartitionsAsync(topic));
            var extents = await Task.WhenAll(partitions.Select(p => topics.ReadExtentAsync(topic, p)));
            ends.AddRange(extents.Select((extent, p) => new PartitionEnd(id, p, extent.End)));
        }
        return ends;
    }

    /// <summary>Checks the task follower's offsets, because it is the last stage that an event passes.</summary>
    /// <returns>PostgreSQL's time if all events before these ends are counted, or else null.</returns>
    async Task<DateTime?> CheckCountedAsync(List<PartitionEnd> ends, CancellationToken cancellationToken)
    {
        var live = await ReadLiveSchemaAsync(cancellationToken);
        var sql = $"""
            SELECT CASE WHEN count(*) = 0 THEN clock_timestamp() END FROM unnest($1, $2, $3) AS e (id, partition, end_offset)
            WHERE end_offset > 0 AND NOT EXISTS (
                SELECT FROM {live}.offsets o LEFT JOIN {live}.followed_logs f USING (log_id)
                WHERE consumer = 'events-postgres' AND closed_at IS NULL AND o.partition = e.partition
                    AND {PartitionHistory.KafkaIdSql("o.topic_id")} = e.id
                    AND coalesce(f.next_offset, o.first_offset) >= end_offset)
            """;
        return await database
            .Command(sql, ends.Column(e => e.TopicId), ends.Column(e => e.Partition), ends.Column(e => e.Offset))
            .SingleAsync<DateTime?>(cancellationToken);
    }

    /// <summary>The times spent on tasks are computed a while after their events are counted.</summary>
    async Task<bool> AreTaskTimesReadyAsync(string tenant, DateTime countedAt, CancellationToken cancellationToken)
    {
        var live = await ReadLiveSchemaAsync(cancellationToken);
        var sql = $"SELECT NOT EXISTS (SELECT FROM {live}.changed_task_days WHERE tenant = $1 AND noted_at <= $2)";
        return await database.Command(sql, tenant, countedAt).SingleAsync<bool>(cancellationToken);
    }

    Task<string> ReadLiveSchemaAsync(CancellationToken cancellationToken) =>
        database.Command("SELECT quote_ident(revision) FROM control.live").SingleAsync<string>(cancellationToken);
}
