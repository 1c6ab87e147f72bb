namespace Pipeline.Sinks.IngestCounts;

/// <param name="Bucket">The start of the 15-minute bucket.</param>
/// <param name="Kind">One of the constants of this type.</param>
/// <param name="Reason">A stable error code, or an empty string.</param>
readonly record struct IngestCount(string Tenant, DateTime Bucket, string Kind, string Reason)
{
    public const string Rejected = "rejected",
        RejectedBatch = "refused",
        ClientDropped = "client_dropped",
        Reinterpreted = "read_otherwise";

    /// <summary>The reason codes for all rejected labels and custom events, which are not lost work.</summary>
    public const string InvalidLabel = "invalid_label",
        InvalidCustomEvent = "invalid_custom_event";

    /// <summary>The reason for drops that a batch of only custom events reports. The tracker queues those apart.</summary>
    public const string DroppedCustomEvents = "custom_events";
}

/// <summary>The number of events that a client reports having dropped before this batch.</summary>
/// <param name="Bucket">The start of the 15-minute bucket.</param>
sealed record ClientDrops(string Tenant, Guid Batch, DateTime Bucket, long Count, string Reason);

/// <summary>Stores Ingest's counts of rejected, dropped and reinterpreted input.</summary>
sealed class IngestCountWriter(NpgsqlDataSource database)
{
    /// <summary>How long batch ids are kept for deduplication. No client retries a batch for this long.</summary>
    const int DropRetentionDays = 30;

    const string AddCountsSql = """
        INSERT INTO control.ingest_counts (tenant, bucket, kind, reason, n)
        SELECT * FROM unnest($1::text[], $2::timestamptz[], $3::text[], $4::text[], $5::bigint[])
            AS c (tenant, bucket, kind, reason, n)
        ORDER BY tenant COLLATE "C", bucket, kind COLLATE "C", reason COLLATE "C"
        ON CONFLICT (tenant, bucket, kind, reason) DO UPDATE SET n = ingest_counts.n + excluded.n
        """;

    /// <summary>Adds each batch's drop count only once, even if the client resends the batch.</summary>
    const string AddDropsSql = $"""
        WITH given AS (SELECT * FROM unnest($1::text[], $2::uuid[], $3::timestamptz[], $4::bigint[], $5::text[])
                AS d (tenant, batch, bucket, n, reason)),
            fresh AS (INSERT INTO control.counted_drops (tenant, batch) SELECT tenant, batch FROM given ORDER BY 2, 1
                ON CONFLICT DO NOTHING RETURNING tenant, batch)
        INSERT INTO control.ingest_counts (tenant, bucket, kind, reason, n)
        SELECT tenant, bucket, '{IngestCount.ClientDropped}', reason, sum(n)::bigint
        FROM given JOIN fresh USING (tenant, batch) GROUP BY 1, 2, 4 ORDER BY tenant COLLATE "C", bucket, reason
        ON CONFLICT (tenant, bucket, kind, reason) DO UPDATE SET n = ingest_counts.n + excluded.n
        """;

    static readonly string DeleteOldDropsSql =
        $"DELETE FROM control.counted_drops WHERE counted_at < now() - interval '{DropRetentionDays} days'";

    /// <summary>Adds the counts atomically. Rows are locked in key order, so instances can't deadlock.</summary>
    /// <param name="drops">At most one per batch.</param>
    public async Task AddAsync(
        IReadOnlyCollection<KeyValuePair<IngestCount, long>> counts,
        IReadOnlyCollection<ClientDrops> drops,
        CancellationToken cancellationToken
    )
    {
        await using var batch = database.CreateBatch();
        batch.BatchCommands.Add(
            SqlCommands.BatchCommand(
                AddCountsSql,
                counts.Select(c => c.Key.Tenant).ToArray(),
                counts.Select(c => c.Key.Bucket).ToArray(),
                counts.Select(c => c.Key.Kind).ToArray(),
                counts.Select(c => c.Key.Reason).ToArray(),
                counts.Select(c => c.Value).ToArray()
            )
        );
        if (drops.Count > 0)
        {
            batch.BatchCommands.Add(
                SqlCommands.BatchCommand(
                    AddDropsSql,
                    drops.Select(d => d.Tenant).ToArray(),
                    drops.Select(d => d.Batch).ToArray(),
                    drops.Select(d => d.Bucket).ToArray(),
                    drops.Select(d => d.Count).ToArray(),
                    drops.Select(d => d.Reason).ToArray()
                )
            );
            batch.BatchCommands.Add(new NpgsqlBatchCommand(DeleteOldDropsSql));
        }
        await batch.ExecuteNonQueryAsync(cancellationToken);
    }
}
