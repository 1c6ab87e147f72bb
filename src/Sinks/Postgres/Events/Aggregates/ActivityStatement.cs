using Npgsql;
using Pipeline.Metrics;
using Pipeline.Sinks.Postgres.Events.Subjects;

namespace Pipeline.Sinks.Postgres.Events.Aggregates;

/// <summary>
/// Adds a batch's sums to table <c>activity</c>. Rows that this session wrote recently are updated through a temporary
/// table. All other rows are inserted with COPY, because checking whether a row exists costs more than writing it.
/// Queries sum the rows, so several rows with the same key are harmless.
/// </summary>
static class ActivityStatement
{
    /// <summary>
    /// A row is cached only if it is at most this much older than the batch's newest row for the same user and project.
    /// A backlog has many older rows, which rarely get more events and would evict the rows that do.
    /// </summary>
    const long OpenUs = 4 * ActivityBuckets.BucketUs;

    static readonly string[] Keys =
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
            .. Keys,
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

    static readonly string CopyNew = $"COPY activity ({Columns}) FROM STDIN (FORMAT binary)";

    static readonly string CopyKnown = $"COPY pg_temp.batch_activity ({Columns}) FROM STDIN (FORMAT binary)";

    static readonly string Update = $"""
        WITH b AS ({BatchTables.Take("activity")})
        UPDATE activity a SET
            {string.Join(", ", SumColumn.Activity.Select(AddSum))},
            {string.Join(", ", Histograms.Select(c => $"{c} = add_bins(a.{c}, b.{c})"))},
            stated_times = coalesce(a.stated_times || b.stated_times, a.stated_times, b.stated_times),
            slots = a.slots | b.slots, first_at = least(a.first_at, b.first_at), last_at = greatest(a.last_at, b.last_at)
        FROM b WHERE {string.Join(" AND ", Keys.Select(c => $"a.{c} = b.{c}"))}
            AND a.time_kind IS NOT DISTINCT FROM b.time_kind
        """;

    static string AddSum(SumColumn<ActivitySums> sum) =>
        sum.Stored!.Type == SumType.RequiredBigInt
            ? $"{sum.Name} = a.{sum.Name} + b.{sum.Name}"
            : $"{sum.Name} = coalesce(a.{sum.Name} + b.{sum.Name}, a.{sum.Name}, b.{sum.Name})";

    /// <summary>Inserts new rows and stages the updates of cached rows. The caller must own the partition.</summary>
    /// <param name="since">The batch's first offset.</param>
    /// <returns>The update that the caller must run, or null if all rows are new.</returns>
    public static async Task<Merge?> WriteAsync(
        NpgsqlConnection session,
        CopyBuffer buffer,
        int logId,
        long since,
        ActivityBuckets buckets,
        RecentRows recent,
        CancellationToken stop
    )
    {
        var rows = buckets.InKeyOrder();
        List<(ActivityBuckets.Key Key, ActivityBuckets.Sums Sums, long? Since)> known = [],
            fresh = new(rows.Count);
        ActivityBuckets.Key newest = default;
        for (var i = rows.Count - 1; i >= 0; i--)
        {
            var (key, sums) = rows[i];
            if ((key.Tenant, key.UserId, key.ProjectId) != (newest.Tenant, newest.UserId, newest.ProjectId))
                newest = key;
            if (recent.Find(key) is { } begun)
            {
                known.Add((key, sums, begun));
                continue;
            }
            fresh.Add((key, sums, since));
            if (newest.BucketUs - key.BucketUs <= OpenUs)
                recent.Note(key, since);
        }
        fresh.Reverse();
        await CopyAsync(session, buffer, CopyNew, logId, fresh, stop);
        await CopyAsync(session, buffer, CopyKnown, logId, known, stop);
        return known.Count == 0 ? null : new Merge(new NpgsqlBatchCommand(Update), known.Count);
    }

    /// <summary>Inserts rows that no batch will update, such as the corrections of an erasure.</summary>
    public static Task AppendAsync(
        NpgsqlConnection session,
        CopyBuffer buffer,
        int logId,
        ActivityBuckets buckets,
        CancellationToken stop
    ) =>
        CopyAsync(
            session,
            buffer,
            CopyNew,
            logId,
            [.. buckets.InKeyOrder().Select(b => (b.Key, b.Value, (long?)null))],
            stop
        );

    static async Task CopyAsync(
        NpgsqlConnection session,
        CopyBuffer buffer,
        string copy,
        int logId,
        List<(ActivityBuckets.Key Key, ActivityBuckets.Sums Sums, long? Since)> rows,
        CancellationToken stop
    )
    {
        if (rows.Count == 0)
            return;
        await buffer.StartAsync(session, copy, stop);
        foreach (var (key, sums, since) in rows)
        {
            buffer.Row(ColumnCount);
            Write(buffer, logId, since, key);
            Write(buffer, sums);
            WriteStated(buffer, key.TimeKind, sums);
            await buffer.EndRowAsync(stop);
        }
        await buffer.CompleteAsync(stop);
    }

    static void Write(CopyBuffer buffer, int logId, long? since, ActivityBuckets.Key key)
    {
        buffer.Text(key.Tenant);
        buffer.Text(key.UserId);
        buffer.Text(key.ProjectId);
        buffer.Time(key.BucketUs);
        buffer.Int(logId);
        buffer.BigInt(since);
        buffer.SmallInt((short)key.Type);
        buffer.Text(key.Tool);
        buffer.Text(key.AnnotationType);
    }

    static void Write(CopyBuffer buffer, ActivityBuckets.Sums sums)
    {
        foreach (var sum in SumColumn.Activity)
            if (sum.Stored!.Type == SumType.Int)
                buffer.IntOrNull(sum.Get(sums));
            else if (sum.Stored.Type == SumType.BigInt)
                buffer.BigIntOrNull(sum.Get(sums));
            else
                buffer.BigInt(sum.Get(sums));
        foreach (var histogram in ActivityBuckets.Sums.Histograms)
            buffer.Bytea(histogram.Get(sums).Entries());
        buffer.Bits(sums.Slots);
        buffer.Time(sums.FirstUs);
        buffer.Time(sums.LastUs);
    }

    static void WriteStated(CopyBuffer buffer, TimeKind kind, ActivityBuckets.Sums sums)
    {
        if (kind == TimeKind.Measured)
            buffer.Null();
        else
            buffer.SmallInt((short)kind);
        buffer.Bytea(sums.StatedTimes is { } times ? StatedInterval.Encode(times) : null);
    }
}
