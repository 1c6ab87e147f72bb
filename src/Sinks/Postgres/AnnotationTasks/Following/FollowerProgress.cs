using Pipeline.Sinks.Postgres.Queues;

namespace Pipeline.Sinks.Postgres.AnnotationTasks.Following;

/// <summary>A partition with events that the task states don't include yet.</summary>
/// <param name="End">The partition's next offset as of <paramref name="ListedAt"/>.</param>
/// <param name="Unread">The number of offsets before <paramref name="End"/> that may still have to be read.</param>
sealed record PendingPartition(int LogId, long End, long Unread, DateTime ListedAt);

/// <summary>Reads and records the task follower's progress, in tables <c>followed_logs</c> and <c>followed</c>.</summary>
sealed class FollowerProgress(NpgsqlConnection session)
{
    const string Partitions = "offsets o LEFT JOIN followed_logs f USING (log_id)",
        PublishedOffset = "coalesce(f.next_offset, o.first_offset)",
        MaxTimeLag = "interval '20 seconds'";

    /// <summary>The random order spreads the processes over the partitions, and prevents starvation.</summary>
    const string ListPending = $"""
        SELECT log_id, o.next_offset AS "end", o.next_offset - {PublishedOffset} AS unread, now() AS listed_at
        FROM {Partitions} WHERE o.next_offset > {PublishedOffset} ORDER BY random()
        """;

    /// <summary>Column <c>rules</c> is the followers' fence: its constraint rejects one with other rules.</summary>
    const string SetReadOffsets = $"""
        INSERT INTO followed_logs (log_id, next_offset, read_offset, rules) SELECT *, 4 FROM {OffsetRange.UnnestSql}
        ON CONFLICT (log_id) DO UPDATE SET read_offset = excluded.read_offset
        """;

    static readonly string Claim = $"""
        SELECT id FROM unnest($1::int[]) AS id WHERE {BackgroundTransaction.TryClaim("'followed_partition', id")}
        """;

    const string SelectUnread = $"""
        SELECT log_id, unread AS "from", least(unread + $4, end_offset) AS "to"
        FROM {Partitions} JOIN unnest($1::int[], $2::bigint[]) AS p (log_id, end_offset) USING (log_id),
            greatest({PublishedOffset}, f.read_offset) AS unread
        WHERE log_id = ANY ($3) AND unread < end_offset
        """;

    const string LockUnpublished =
        "SELECT log_id FROM followed_logs WHERE read_offset > next_offset FOR UPDATE SKIP LOCKED";

    const string PublishOffsets = """
        WITH p AS MATERIALIZED (
            SELECT log_id, min(read_offset) AS next_offset FROM (
                SELECT log_id, read_offset FROM followed_logs UNION ALL SELECT log_id, first_offset FROM changed_tasks) AS limits
            GROUP BY 1)
        UPDATE followed_logs f SET next_offset = p.next_offset FROM p
        WHERE f.log_id = ANY ($1) AND f.log_id = p.log_id AND f.next_offset < p.next_offset
        """;

    /// <summary>Selects the Kafka timestamp of the oldest event between the published offsets and $2.</summary>
    const string OldestUnpublished = $"""
        SELECT min(e.logged_at) FROM {Partitions}
            JOIN unnest($1::int[], $2::bigint[]) AS p (log_id, end_offset) USING (log_id)
            CROSS JOIN LATERAL (SELECT logged_at FROM events
                WHERE log_id = o.log_id AND "offset" >= {PublishedOffset} AND "offset" < end_offset
                ORDER BY "offset" LIMIT 1) AS e
        """;

    /// <summary>Advances the time only if it is over 20 s behind, which avoids a write in every pass.</summary>
    const string AdvanceTime = $"""
        UPDATE followed SET read_until = coalesce($1, now())
        WHERE read_until IS NULL OR read_until < coalesce($1, now()) - {MaxTimeLag}
        """;

    /// <summary>Returns an SQL condition: a partition is pending, or the published time is old.</summary>
    public static string IsOutdated(string revision) =>
        $"""
            EXISTS (SELECT FROM {revision}.offsets o LEFT JOIN {revision}.followed_logs f USING (log_id)
                WHERE o.next_offset > {PublishedOffset})
            OR NOT EXISTS (SELECT FROM {revision}.followed WHERE read_until >= now() - {MaxTimeLag})
            """;

    public Task<List<PendingPartition>> ListPendingAsync(CancellationToken cancellationToken) =>
        session.Command(ListPending).ToListAsync<PendingPartition>(cancellationToken);

    /// <summary>Claims partitions for the caller's transaction, except those that another process is reading.</summary>
    /// <returns>The next unread offsets of each claimed partition that has any.</returns>
    public async Task<List<OffsetRange>> ClaimAsync(
        List<PendingPartition> partitions,
        long maxOffsetsEach,
        CancellationToken cancellationToken
    )
    {
        var (logIds, ends) = (partitions.Select(p => p.LogId).ToArray(), partitions.Select(p => p.End).ToArray());
        var claimed = await session.Command(Claim, logIds).ToListAsync<int>(cancellationToken);
        return await session
            .Command(SelectUnread, logIds, ends, claimed.ToArray(), maxOffsetsEach)
            .ToListAsync<OffsetRange>(cancellationToken);
    }

    public Task RecordReadAsync(List<OffsetRange> ranges, CancellationToken cancellationToken) =>
        session.Command(SetReadOffsets, OffsetRange.ToArrays(ranges)).RunAsync(cancellationToken);

    /// <summary>Publishes each partition's first offset that is unread or still has a queued task.</summary>
    public Task PublishOffsetsAsync(CancellationToken cancellationToken) =>
        BackgroundTransaction.RunAsync(
            session,
            async () =>
            {
                // Lock the rows first, so that the update sees every task that was queued up to the read offsets.
                var logIds = await session.Command(LockUnpublished).ToListAsync<int>(cancellationToken);
                return await session.Command(PublishOffsets, logIds.ToArray()).RunAsync(cancellationToken);
            },
            cancellationToken
        );

    /// <summary>Records the Kafka timestamp up to which the task states are complete.</summary>
    /// <param name="pending">The partitions that were pending at the start of the pass.</param>
    /// <param name="isBehind">
    /// Whether the pass left events unread. Only then can the time move backward. Events that another process is
    /// currently reading aren't a backlog, even if their timestamps are old.
    /// </param>
    public async Task PublishTimeAsync(
        List<PendingPartition> pending,
        bool isBehind,
        CancellationToken cancellationToken
    )
    {
        object time = DBNull.Value;
        if (pending.Count > 0)
        {
            var (logIds, ends) = (pending.Select(p => p.LogId).ToArray(), pending.Select(p => p.End).ToArray());
            var oldest = await session
                .Command(OldestUnpublished, logIds, ends)
                .SingleAsync<DateTime?>(cancellationToken);
            time = oldest ?? pending[0].ListedAt;
        }
        var sql = isBehind ? "UPDATE followed SET read_until = $1" : AdvanceTime;
        await session.Command(sql, (time, NpgsqlTypes.NpgsqlDbType.TimestampTz)).RunAsync(cancellationToken);
    }
}
