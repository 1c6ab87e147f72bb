using static Pipeline.Sinks.Offsets.PartitionHistory;

namespace Pipeline.Sinks.Offsets;

/// <summary>Remembers how many partitions each topic id had when events-postgres first saw it.</summary>
static class KnownTopics
{
    const string InsertSql =
        "INSERT INTO control.known_topics (topic_id, partitions) VALUES ($1, $2) ON CONFLICT DO NOTHING";

    /// <summary>
    /// Opens incidents for unread events that Ingest wrote to an earlier topic with this name. It covers the partitions
    /// that no owner will report, because they were never read or don't exist in the new topic. $3 is the new partition
    /// count.
    /// </summary>
    static readonly string ReportUnreadSql = $"""
        INSERT INTO control.incidents (kind, topic, topic_id, partition, is_event_topic, from_offset, to_offset)
        SELECT 'recreation', topic, topic_id, partition, true, coalesce(stored_until, accepted_from), accepted_until
        FROM control.partition_bounds b, LATERAL (SELECT max(next_offset) AS stored_until FROM offsets o
            WHERE {KafkaIdSql("o.topic_id")} = b.topic_id AND o.partition = b.partition) AS stored
        WHERE topic = $2 AND topic_id <> $1 AND accepted_from IS NOT NULL
            AND (stored_until IS NULL OR partition >= $3 AND stored_until < accepted_until)
            AND NOT EXISTS (SELECT FROM control.incidents i
                WHERE (i.kind, i.topic_id, i.partition) = ('recreation', b.topic_id, b.partition))
        ORDER BY topic_id, partition
        """;

    /// <param name="session">A connection with the open transaction that acquires the partition.</param>
    /// <returns>The topic's partition count when it was first seen, or null if no count has been recorded.</returns>
    public static async Task<int?> RecordAsync(
        NpgsqlConnection session,
        ConsumerPartition source,
        CancellationToken cancellationToken
    )
    {
        var topicId = GetKafkaId(source.TopicId);
        if (source.PartitionCount is { } count)
        {
            // The count may come from a broker with older metadata than the assignment.
            count = Math.Max(count, source.Partition + 1);
            if (await session.Command(InsertSql, topicId, count).RunAsync(cancellationToken) > 0)
                await session.Command(ReportUnreadSql, topicId, source.Topic, count).RunAsync(cancellationToken);
        }
        return await session
            .Command("SELECT partitions FROM control.known_topics WHERE topic_id = $1", topicId)
            .FirstOrDefaultAsync<int?>(cancellationToken);
    }
}
