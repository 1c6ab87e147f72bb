using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Sinks.Offsets;

/// <summary>
/// Deletes checksums after 14 days, twice Kafka's default retention. The checksum of each partition's last record is
/// always kept.
/// </summary>
sealed class ChecksumCleanupWorker(
    NpgsqlDataSource database,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<ChecksumCleanupWorker> log
) : PeriodicWorker(clock, log)
{
    /// <summary>The oldest rows have the lowest offsets, so the primary key finds them.</summary>
    internal const string DeleteSql = """
        DELETE FROM control.record_checksums WHERE ctid = ANY (ARRAY(
            SELECT oldest.ctid FROM control.partition_heads h, LATERAL (
                SELECT ctid, read_at FROM control.record_checksums
                WHERE topic_id = h.topic_id AND partition = h.partition AND first_offset < (
                    SELECT max(first_offset) FROM control.record_checksums
                    WHERE topic_id = h.topic_id AND partition = h.partition
                        AND (offsets IS NULL OR offsets[1] < next_offset))
                ORDER BY first_offset LIMIT 500) AS oldest
            WHERE oldest.read_at < now() - interval '14 days'))
        """;

    protected override TimeSpan Interval => TimeSpan.FromHours(1);

    protected override string FailureMessage => "The cleanup of old record checksums failed and will be retried.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        while (await database.Command(DeleteSql).RunAsync(cancellationToken) > 0) { }
    }
}
