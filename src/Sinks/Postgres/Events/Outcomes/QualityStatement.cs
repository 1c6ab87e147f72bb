using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Events.Aggregates;

namespace Pipeline.Sinks.Postgres.Events.Outcomes;

/// <summary>
/// Adds a batch's data quality counts to table <c>quality</c>, by time of receipt: outcomes, late events, clock
/// corrections, duration outliers and delivery times.
/// </summary>
static class QualityStatement
{
    internal const long LateThresholdUs = 5 * 60 * Rfc3339.MicrosecondsPerSecond;
    const string Stored = "stored",
        Duplicate = "duplicate";

    const string Sql = """
        INSERT INTO quality (log_id, bucket, tenant, project_id, outcome, events, late, skewed, outliers, deliveries)
        SELECT $1, * FROM unnest($2::timestamptz[], $3::text[], $4::text[], $5::text[], $6::bigint[], $7::bigint[], $8::bigint[], $9::bigint[], $10::bytea[])
        ON CONFLICT (tenant, bucket, project_id, log_id, outcome) DO UPDATE SET events = quality.events + excluded.events, late = quality.late + excluded.late,
            skewed = quality.skewed + excluded.skewed, outliers = quality.outliers + excluded.outliers, deliveries = add_bins(quality.deliveries, excluded.deliveries)
        """;

    readonly record struct Key(long BucketUs, string Tenant, string ProjectId, string Outcome);

    sealed class Counts
    {
        public long Events,
            Late,
            Skewed,
            Outliers;
        public HistogramBins DeliveryTimes;
    }

    /// <returns>The command, or null if there is nothing to count.</returns>
    public static NpgsqlBatchCommand? Upsert(
        Fence fence,
        ResolvedEvents resolved,
        List<DeadLetter> deadLetters,
        CountingRules rules
    )
    {
        var counts = new Dictionary<Key, Counts>();
        var (bucketUs, previous, sums) = (long.MinValue, default(EventRow), default(Counts));
        foreach (var row in resolved.New)
        {
            // Consecutive rows often share a project and bucket, which saves a lookup. Comparing references is enough,
            // because a batch reuses the instances of equal strings.
            var rowBucketUs = ActivityBuckets.FloorTo(row.ReceivedAtUs, ActivityBuckets.BucketUs);
            if (
                rowBucketUs != bucketUs
                || !ReferenceEquals(row.ProjectId, previous!.ProjectId)
                || !ReferenceEquals(row.Tenant, previous.Tenant)
            )
                sums = GetOrAdd(counts, row.ReceivedAtUs, row.Tenant, row.ProjectId, Stored);
            (bucketUs, previous) = (rowBucketUs, row);
            AddStored(sums!, row, rules);
        }
        foreach (var row in resolved.Duplicates)
            GetOrAdd(counts, row.ReceivedAtUs, row.Tenant, row.ProjectId, Duplicate).Events++;
        foreach (var deadLetter in deadLetters)
            GetOrAdd(counts, deadLetter.LoggedAtUs, deadLetter.Tenant, "", deadLetter.Fault.Code).Events++;
        if (counts.Count == 0)
            return null;
        var list = counts.ToList();
        return SqlCommands.BatchCommand(
            Sql,
            fence.LogId,
            list.Select(c => EventStatements.ToDateTime(c.Key.BucketUs)).ToArray(),
            list.Select(c => c.Key.Tenant).ToArray(),
            list.Select(c => c.Key.ProjectId).ToArray(),
            list.Select(c => c.Key.Outcome).ToArray(),
            list.Select(c => c.Value.Events).ToArray(),
            list.Select(c => c.Value.Late).ToArray(),
            list.Select(c => c.Value.Skewed).ToArray(),
            list.Select(c => c.Value.Outliers).ToArray(),
            list.Select(c => c.Value.DeliveryTimes.Encode()).ToArray()
        );
    }

    static void AddStored(Counts counts, EventRow row, CountingRules rules)
    {
        counts.Events++;
        counts.Late += row.ReceivedAtUs - row.OccurredAtUs > LateThresholdUs ? 1 : 0;
        counts.Skewed += row.IsTimeCorrected ? 1 : 0;
        counts.Outliers += !double.IsNaN(row.DurationMs) && !rules.TryConvertDuration(row.DurationMs, out _) ? 1 : 0;
        if (row.SentAtUs is { } sent)
            counts.DeliveryTimes.Add(Math.Abs(row.ReceivedAtUs - sent));
    }

    static Counts GetOrAdd(
        Dictionary<Key, Counts> counts,
        long receivedUs,
        string tenant,
        string projectId,
        string outcome
    )
    {
        var key = new Key(ActivityBuckets.FloorTo(receivedUs, ActivityBuckets.BucketUs), tenant, projectId, outcome);
        if (!counts.TryGetValue(key, out var found))
            counts.Add(key, found = new Counts());
        return found;
    }
}
