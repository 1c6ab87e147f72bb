using Pipeline.Sinks.Postgres.Events.Subjects;

namespace Pipeline.Sinks.Postgres.Events.Aggregates;

/// <summary>
/// Adds a batch's sums to table <c>activity</c>. Rows that this session wrote recently are updated through a temporary
/// table. All other rows are inserted with COPY, because checking whether a row exists costs more than writing it.
/// Queries sum the rows, so several rows with the same key are harmless.
/// </summary>
/// <remarks>
/// <para>
/// The table has a row per user, project and 15-minute bucket, split further by partition, event type, tool and
/// annotation type. The keys are the strings themselves, because a dictionary of numeric ids would be one more place to
/// erase. Empty sums are null, which takes no space. The SQL function <c>add_bins</c> combines a histogram's equal bins
/// only when its list gets long.
/// </para>
/// <para>
/// The only index is on tenant, user, project and time. With a shorter one, a query would read all of a user's
/// projects. Queries find a project's users in table <c>members</c>.
/// </para>
/// </remarks>
static class ActivityStatement
{
    /// <summary>
    /// The maximum age of a row to cache, relative to the batch's newest row for the same user and project. A backlog
    /// has many older rows, which rarely get more events and would evict useful entries.
    /// </summary>
    const long MaxCachedAgeUs = 4 * ActivityBuckets.BucketUs;

    static readonly string[] KeyColumns =
    [
        "tenant",
        "user_id",
        "project_id",
        "bucket",
        "log_id",
        "since",
        "event_type",
        "tool",
        "annotation_type",
    ];

    static readonly string[] Histograms = [.. ActivityBuckets.Sums.Histograms.Select(h => h.Column)];

    static readonly string Columns = string.Join(
        ", ",
        [
            .. KeyColumns,
            .. SumColumn.Activity.Select(c => c.Name),
            .. Histograms,
            "slots",
            "first_at",
            "last_at",
            "time_kind",
            "stated_times",
        ]
    );

    static readonly short ColumnCount = (short)Columns.Split(',').Length;

    static readonly string CopyNewSql = $"COPY activity ({Columns}) FROM STDIN (FORMAT binary)";

    static readonly string CopyToStagingSql = $"COPY pg_temp.batch_activity ({Columns}) FROM STDIN (FORMAT binary)";

    static readonly string UpdateSql = BatchTables.UpdateSql(
        "activity",
        $"""
        {string.Join(", ", SumColumn.Activity.Select(AddSumSql))},
        {string.Join(", ", Histograms.Select(c => $"{c} = add_bins(a.{c}, b.{c})"))},
        stated_times = coalesce(a.stated_times || b.stated_times, a.stated_times, b.stated_times),
        slots = a.slots | b.slots, first_at = least(a.first_at, b.first_at), last_at = greatest(a.last_at, b.last_at)
        """,
        $"{string.Join(" AND ", KeyColumns.Select(c => $"a.{c} = b.{c}"))} AND a.time_kind IS NOT DISTINCT FROM b.time_kind"
    );

    static string AddSumSql(SumColumn<ActivitySums> sum) =>
        sum.Stored!.Type == SumType.RequiredBigInt
            ? $"{sum.Name} = a.{sum.Name} + b.{sum.Name}"
            : $"{sum.Name} = coalesce(a.{sum.Name} + b.{sum.Name}, a.{sum.Name}, b.{sum.Name})";

    /// <summary>Inserts new rows and stages the updates of cached rows. The caller must own the partition.</summary>
    /// <param name="batchOffset">The batch's first offset.</param>
    /// <returns>The update that the caller must run, or null if all rows are new.</returns>
    public static async Task<PendingUpdate?> WriteAsync(
        NpgsqlConnection session,
        CopyBuffer buffer,
        int logId,
        long batchOffset,
        ActivityBuckets buckets,
        RecentRows recent,
        CancellationToken cancellationToken
    )
    {
        var rows = buckets.ToSortedList();
        List<(ActivityBuckets.Key Key, ActivityBuckets.Sums Sums, long? CreatedAtOffset)> existingRows = [],
            newRows = new(rows.Count);
        ActivityBuckets.Key newest = default;
        for (var i = rows.Count - 1; i >= 0; i--)
        {
            var (key, sums) = rows[i];
            if ((key.Tenant, key.UserId, key.ProjectId) != (newest.Tenant, newest.UserId, newest.ProjectId))
                newest = key;
            if (recent.Find(key) is { } createdAtOffset)
            {
                existingRows.Add((key, sums, createdAtOffset));
                continue;
            }
            newRows.Add((key, sums, batchOffset));
            if (newest.BucketUs - key.BucketUs <= MaxCachedAgeUs)
                recent.Add(key, batchOffset);
        }
        newRows.Reverse();
        await CopyAsync(session, buffer, CopyNewSql, logId, newRows, cancellationToken);
        await CopyAsync(session, buffer, CopyToStagingSql, logId, existingRows, cancellationToken);
        return existingRows.Count == 0
            ? null
            : new PendingUpdate(new NpgsqlBatchCommand(UpdateSql), existingRows.Count);
    }

    /// <summary>Inserts rows that no batch will update, such as the corrections of an erasure.</summary>
    public static Task AppendAsync(
        NpgsqlConnection session,
        CopyBuffer buffer,
        int logId,
        ActivityBuckets buckets,
        CancellationToken cancellationToken
    ) =>
        CopyAsync(
            session,
            buffer,
            CopyNewSql,
            logId,
            [.. buckets.ToSortedList().Select(b => (b.Key, b.Value, (long?)null))],
            cancellationToken
        );

    static async Task CopyAsync(
        NpgsqlConnection session,
        CopyBuffer buffer,
        string copySql,
        int logId,
        List<(ActivityBuckets.Key Key, ActivityBuckets.Sums Sums, long? CreatedAtOffset)> rows,
        CancellationToken cancellationToken
    )
    {
        if (rows.Count == 0)
            return;
        await buffer.StartAsync(session, copySql, cancellationToken);
        foreach (var (key, sums, batchOffset) in rows)
        {
            buffer.BeginRow(ColumnCount);
            Write(buffer, logId, batchOffset, key);
            Write(buffer, sums);
            WriteStatedTimes(buffer, key.TimeKind, sums);
            await buffer.EndRowAsync(cancellationToken);
        }
        await buffer.CompleteAsync(cancellationToken);
    }

    static void Write(CopyBuffer buffer, int logId, long? batchOffset, ActivityBuckets.Key key)
    {
        buffer.WriteText(key.Tenant);
        buffer.WriteText(key.UserId);
        buffer.WriteText(key.ProjectId);
        buffer.WriteTimestamp(key.BucketUs);
        buffer.WriteInt(logId);
        buffer.WriteBigInt(batchOffset);
        buffer.WriteSmallInt((short)key.Type);
        buffer.WriteText(key.Tool);
        buffer.WriteText(key.AnnotationType);
    }

    static void Write(CopyBuffer buffer, ActivityBuckets.Sums sums)
    {
        foreach (var sum in SumColumn.Activity)
            if (sum.Stored!.Type == SumType.Int)
                buffer.WriteIntOrNull(sum.Get(sums));
            else if (sum.Stored.Type == SumType.BigInt)
                buffer.WriteBigIntOrNull(sum.Get(sums));
            else
                buffer.WriteBigInt(sum.Get(sums));
        foreach (var histogram in ActivityBuckets.Sums.Histograms)
            buffer.WriteBytesOrNull(histogram.Get(sums).Encode());
        buffer.WriteBits(sums.Slots);
        buffer.WriteTimestamp(sums.FirstUs);
        buffer.WriteTimestamp(sums.LastUs);
    }

    static void WriteStatedTimes(CopyBuffer buffer, TimeKind kind, ActivityBuckets.Sums sums)
    {
        if (kind == TimeKind.Measured)
            buffer.WriteNull();
        else
            buffer.WriteSmallInt((short)kind);
        buffer.WriteBytesOrNull(sums.StatedTimes is { } times ? StatedInterval.Encode(times) : null);
    }
}
