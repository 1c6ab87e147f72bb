using Pipeline.Operations.Health;
using Pipeline.Operations.Retention;

namespace Pipeline.Processors.Servers;

/// <summary>Finds signs of lost events that the counter-based conservation check can't detect.</summary>
static class StoredEventChecks
{
    /// <summary>
    /// Selects the topics that had gaps without a compaction incident. Kafka doesn't report a topic's earlier cleanup
    /// policy, so only an operator can know whether transactions or compaction caused the gaps.
    /// </summary>
    static readonly string SelectGaps = $"""
        SELECT DISTINCT o.topic FROM pipeline.offsets o JOIN pipeline.outcomes c USING (consumer, topic_id, partition)
        WHERE c.outcome = 'absent' AND c.n > 0 AND o.closed_at IS NULL AND {HasNoIncident("compaction")} ORDER BY 1
        """;

    /// <summary>
    /// The topics whose first records had expired before they were read. Only a partition's first generation counts,
    /// because later generations start at the offset of a loss.
    /// </summary>
    static readonly string SelectLateStarts = $"""
        SELECT o.topic, sum(o.first_offset)::bigint FROM pipeline.offsets o
        WHERE o.first_offset > 0 AND o.closed_at IS NULL AND o.topic_id = {PartitionHistory.KafkaIdSql("o.topic_id")}
            AND {HasNoIncident("first_start")}
        GROUP BY 1 ORDER BY 1
        """;

    static string HasNoIncident(string kind) =>
        $"""
            NOT EXISTS (SELECT FROM control.incidents i WHERE i.kind = '{kind}' AND i.partition = o.partition
                AND i.topic_id = {PartitionHistory.KafkaIdSql("o.topic_id")})
            """;

    public static async Task<IEnumerable<SettingProblem>> RunAsync(
        NpgsqlConnection connection,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var gaps = await connection.Command(SelectGaps).ToListAsync<string>(cancellationToken);
            var starts = await connection.Command(SelectLateStarts).ToListAsync<(string, long)>(cancellationToken);
            var weeks = await RemovedWeeks.ListAsync(connection, cancellationToken);
            return [.. gaps.Select(DescribeGaps), .. starts.Select(DescribeLateStart), .. weeks.Select(DescribeWeek)];
        }
        catch (PostgresException e)
            when (e.SqlState is PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.UndefinedFunction)
        {
            // The schema isn't migrated yet.
            return [];
        }
    }

    static SettingProblem DescribeGaps(string topic) =>
        new(
            $"some offsets of {topic} had no record, which is normal with transactions or after a replay",
            "resend the topic's events if it was ever compacted (docs/install/kafka-brokers.md#compacted-topics)",
            IsNote: true
        );

    static SettingProblem DescribeLateStart((string Topic, long Offsets) start) =>
        new(
            $"the first {start.Offsets} offsets of {start.Topic} had expired when Pipeline started to read it, which is normal for a topic that was in use before",
            "resend those events if you need them",
            IsNote: true
        );

    static SettingProblem DescribeWeek(RemovedWeek week) =>
        new(
            $"raw events of the week of {week.Monday} were removed by hand. Statistics still count them, but they can't be listed, exported or undone",
            "restore a backup, or replay if Kafka still has the whole topic; see docs/operate/retention.md#weeks-that-were-removed-by-hand",
            IsNote: !week.IsRecent
        );
}
