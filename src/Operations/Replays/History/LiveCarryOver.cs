namespace Pipeline.Operations.Replays.History;

/// <summary>
/// Statements that a promotion runs to carry over what a replay cannot derive from the events it reads. <c>{0}</c> is
/// the replay and <c>{1}</c> is the live revision.
/// </summary>
static class LiveCarryOver
{
    /// <summary>
    /// The replay decides whether a redrive settled a dead letter, unless it read the event from a row.
    /// </summary>
    const string ReplayDecides = """
        (d.closed_at IS NOT NULL AND NOT d.discarded AND (l.closed_at IS NULL OR l.discarded) OR d.closed_at IS NULL
            AND l.closed_at IS NOT NULL AND NOT l.discarded AND d.attempts > l.attempts)
        """;

    const string DeadLetterColumns = "published_at, closed_at, discarded, failed_first, failed_last";

    const string DeadLetterValues = $"""
        l.published_at, CASE WHEN {ReplayDecides} THEN d.closed_at ELSE l.closed_at END,
            CASE WHEN {ReplayDecides} THEN d.discarded ELSE l.discarded END,
        l.failed_first, CASE WHEN d.attempts > l.attempts THEN d.failed_last ELSE l.failed_last END
        """;

    /// <summary>When each dead letter failed, and what operators and the outbox did with it.</summary>
    public const string DeadLetters = $$"""
        UPDATE {0}.dead_letters d SET ({{DeadLetterColumns}}) = ({{DeadLetterValues}})
        FROM {1}.dead_letters l WHERE (d.consumer, d.topic_id, d.partition, d."offset") = (l.consumer, l.topic_id,
            l.partition, l."offset")
            AND (d.published_at, d.closed_at, d.discarded, d.failed_first,
                d.failed_last) IS DISTINCT FROM ({{DeadLetterValues}})
        """;

    /// <summary>
    /// A failed redrive has no row, so a replay that reads rows misses it. Both revisions must be at the same offsets.
    /// </summary>
    public const string Attempts = """
        UPDATE {0}.dead_letters d SET attempts = l.attempts FROM {1}.dead_letters l
        WHERE (d.consumer, d.topic_id, d.partition, d."offset") = (l.consumer, l.topic_id, l.partition, l."offset")
            AND d.attempts < l.attempts
        """;

    /// <summary>
    /// Without an erased person's totals, their time would be credited to the next person who changes the object. Rows
    /// are locked in key order, as batches lock them.
    /// </summary>
    public const string RunningTotals = """
        INSERT INTO {0}.running_totals AS t SELECT l.* FROM {1}.running_totals l
            LEFT JOIN {0}.running_totals r USING (key) WHERE l.total_us > coalesce(r.total_us, -1) ORDER BY key
        ON CONFLICT (key) DO UPDATE SET total_us = greatest(t.total_us, excluded.total_us)
        """;

    /// <summary>
    /// Data quality counts what arrived, including duplicates and events that were erased later, which a replay may not
    /// see. The live counts are kept, except where changed validation gave records another outcome. Both revisions must
    /// be at the same offsets.
    /// </summary>
    public static readonly string Quality = $"""
        SET LOCAL work_mem = '256MB';
        {Compare("quality", "bucket, outcome")}; {Compare("readings", "bucket, code, field")}; {Compare(
            "unknown_words",
            "day, field, word"
        )};
        CREATE TEMPORARY TABLE revalidated ON COMMIT DROP AS
        SELECT DISTINCT tenant, bucket, date_trunc('day', bucket, 'UTC') AS day FROM differing_quality
        WHERE {IsRevalidated};
        {Replace("quality", "bucket", "outcome", ", late, skewed, outliers, deliveries", IsUnseen)};
        {Replace("readings", "bucket", "code, field")};
        {Replace("unknown_words", "day", "field, word")}
        """;

    /// <summary>With unchanged validation, a replay counts at most as many records with each outcome as live.</summary>
    const string IsRevalidated = "missing < 0 AND outcome <> 'duplicate'";

    /// <summary>Duplicates have no rows, so a replay that reads rows never sees them.</summary>
    const string IsUnseen = "missing > 0 AND outcome = 'duplicate'";

    /// <summary>
    /// Tenant, metric, its total in live, and its total after <see cref="Quality"/>.
    /// </summary>
    public const string QualityChanges = $$"""
        SELECT tenant, m.name, sum(m.live)::float8, sum(CASE WHEN missing = 0
            OR is_revalidated AND NOT ({{IsUnseen}}) THEN m.replay ELSE m.live END)::float8
        FROM (SELECT *, bool_or({{IsRevalidated}}) OVER (PARTITION BY tenant, bucket) AS is_revalidated FROM (
            SELECT tenant, bucket, outcome, sum(live * events) AS events, sum((2 * live - 1) * events) AS missing,
                sum(live * skewed) AS skewed, sum((1 - live) * skewed) AS replay_skewed,
                sum(live * outliers) AS outliers, sum((1 - live) * outliers) AS replay_outliers
            FROM (SELECT 1 AS live, tenant, project_id, bucket, outcome, events, skewed, outliers FROM {1}.quality
                UNION ALL SELECT 0, tenant, project_id, bucket, outcome, events, skewed, outliers
                FROM {0}.quality) AS both_revisions
            GROUP BY tenant, project_id, bucket, outcome) AS sums) AS groups,
            LATERAL (VALUES (CASE outcome WHEN 'stored' THEN 'received' WHEN 'duplicate' THEN 'duplicates' ELSE
                'dead_letters' END, events, events - missing),
                ('skewed', skewed, replay_skewed), ('outliers', outliers, replay_outliers)) AS m (name, live, replay)
        GROUP BY 1, 2 ORDER BY 1, 2
        """;

    /// <summary>
    /// Finds the groups whose event counts differ. Log ids differ between revisions, so counts are summed over them.
    /// </summary>
    static string Compare(string table, string key) =>
        $$"""
            CREATE TEMPORARY TABLE differing_{{table}} ON COMMIT DROP AS SELECT tenant, project_id, {{key}},
                sum(events) AS missing
            FROM (SELECT tenant, project_id, {{key}}, events FROM {1}.{{table}}
                UNION ALL SELECT tenant, project_id, {{key}}, -events FROM {0}.{{table}}) AS both_revisions
            GROUP BY tenant, project_id, {{key}} HAVING sum(events) <> 0
            """;

    static string Replace(string table, string time, string key, string otherSums = "", string keepsLive = "false")
    {
        var group = $"tenant, project_id, {time}, {key}";
        var columns = $"log_id, {group}, events{otherSums}";
        return $$"""
            DELETE FROM differing_{{table}} WHERE (tenant, {{time}}) IN (SELECT tenant, {{time}} FROM revalidated)
                AND NOT ({{keepsLive}});
            ANALYZE differing_{{table}};
            DELETE FROM {0}.{{table}} WHERE ({{group}}) IN (SELECT {{group}} FROM differing_{{table}});
            INSERT INTO {0}.{{table}} ({{columns}}) SELECT {{columns}} FROM {1}.{{table}}
                JOIN differing_{{table}} USING ({{group}})
            """;
    }
}
