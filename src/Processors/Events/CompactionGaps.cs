using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Servers;

namespace Pipeline.Processors.Events;

/// <summary>
/// Opens an incident for offsets without a record in a compacted topic. Such gaps may be deleted events, and a consumer
/// can't distinguish them from transaction markers or aborted records.
/// </summary>
sealed partial class CompactionGaps(
    TopicConfigReader topics,
    NpgsqlDataSource database,
    [FromKeyedServices(Dependencies.Postgres)] Breaker postgres,
    ILogger<CompactionGaps> log
)
{
    const string Upsert = """
        INSERT INTO control.incidents AS i (kind, topic, topic_id, partition, is_event_topic, from_offset, to_offset)
        VALUES ('compaction', $1, $2, $3, true, $4, $5)
        ON CONFLICT (topic_id, partition) WHERE kind = 'compaction' AND acknowledged_at IS NULL
        DO UPDATE SET from_offset = least(i.from_offset, $4), to_offset = greatest(i.to_offset, $5), detected_at = now()
        RETURNING from_offset = $4
        """;

    /// <summary>Call this before a batch with gaps is stored, so that a crash can't lose the incident.</summary>
    public async Task RecordAsync(ConsumerPartition source, RecordBatch batch, CancellationToken cancellationToken)
    {
        var config = await topics.ReadCachedAsync(source.Topic, cancellationToken);
        // An operator may have turned compaction off since these records were written.
        var wasCompacted =
            batch.Records is [var first, ..]
            && topics.WasCompactedSince(source.Topic, first.Message.Timestamp.UnixTimestampMs);
        if (!wasCompacted && !config.IsCompacted)
            return;
        var from = batch.From + batch.Records.TakeWhile((r, i) => r.Offset.Value == batch.From + i).Count();
        var to = batch.Next - batch.Records.Reverse().TakeWhile((r, i) => r.Offset.Value == batch.Next - 1 - i).Count();
        var isNew = await postgres.RunAsync(
            token =>
                database
                    .Command(
                        Upsert,
                        source.Topic,
                        PartitionHistory.GetKafkaId(source.TopicId),
                        source.Partition,
                        from,
                        to
                    )
                    .SingleAsync<bool>(token),
            cancellationToken
        );
        if (isNew)
            LogGap(log, source.Topic, source.Partition, from);
    }

    [LoggerMessage(
        160,
        LogLevel.Error,
        "{Topic}[{Partition}] is compacted and has no record at offset {Offset}, so events may be lost. Run pipeline doctor"
    )]
    static partial void LogGap(ILogger log, string topic, int partition, long offset);
}
