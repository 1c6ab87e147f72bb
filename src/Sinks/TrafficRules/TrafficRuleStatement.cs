using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Sinks.TrafficRules;

/// <summary>
/// Records, in a batch's transaction, the offsets at which traffic rules were active. Consecutive batches extend one
/// row per rule and partition.
/// </summary>
static class TrafficRuleStatement
{
    const string Sql = """
        WITH given AS (SELECT * FROM unnest($2::int[], $3::bigint[], $4::bigint[], $5::bigint[])
            AS g (switch_id, from_offset, to_offset, events)),
        grown AS (UPDATE switched s SET to_offset = g.to_offset, events = s.events + g.events FROM given g
            WHERE s.log_id = $1 AND s.switch_id = g.switch_id AND s.to_offset = g.from_offset
            RETURNING g.switch_id, g.from_offset)
        INSERT INTO switched SELECT $1, g.* FROM given g WHERE (g.switch_id, g.from_offset) NOT IN (SELECT * FROM grown)
        """;

    /// <returns>Null if no rule is active.</returns>
    public static NpgsqlBatchCommand? Record(Fence fence, EventBatch batch) =>
        batch.Rules.Count == 0
            ? null
            : SqlCommands.BatchCommand(
                Sql,
                fence.LogId,
                batch.Rules.Select(r => r.Rule.Id).ToArray(),
                batch.Rules.Select(r => r.From).ToArray(),
                batch.Rules.Select(r => r.To).ToArray(),
                batch.Rules.Select(r => Count(batch, r)).ToArray()
            );

    static long Count(EventBatch batch, TrafficRuleRange range) =>
        batch.Dropped.Count(d => d.RuleId == range.Rule.Id && range.Contains(d.Offset))
        + batch.DeadLetters.Count(d => d.RuleId == range.Rule.Id && range.Contains(d.Offset));
}
