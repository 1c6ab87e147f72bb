using Npgsql;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Processors.Servers;

/// <summary>
/// Lists the event topics that had gaps without a compaction incident. Kafka doesn't report a topic's earlier cleanup
/// policy, so only an operator can know whether transactions explain them.
/// </summary>
static class AbsentOffsetCheck
{
    static readonly string SelectTopics = $"""
        SELECT DISTINCT o.topic FROM pipeline.offsets o JOIN pipeline.outcomes c USING (consumer, topic_id, partition)
        WHERE c.outcome = 'absent' AND c.n > 0 AND o.closed_at IS NULL AND NOT EXISTS (
            SELECT FROM control.incidents i
            WHERE i.kind = 'compaction' AND i.partition = o.partition
                AND i.topic_id = {PartitionHistory.KafkaIdSql("o.topic_id")})
        ORDER BY 1
        """;

    public static async Task<IEnumerable<SettingProblem>> RunAsync(
        NpgsqlConnection connection,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var topics = await connection.Command(SelectTopics).ToListAsync<string>(cancellationToken);
            return topics.Select(topic => new SettingProblem(
                $"some offsets of {topic} had no record, which is normal with transactions or after a replay",
                "resend the topic's events if it was ever compacted (docs/servers.md#compacted-topics)",
                IsNote: true
            ));
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            // The schema isn't migrated yet.
            return [];
        }
    }
}
