using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Aggregates;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Statistics.Outliers;

/// <summary>Finds the events behind the outliers that the aggregates count. Without any, it reads no event.</summary>
/// <remarks>
/// The only index of <c>events</c> is on the partition and the offset. A row of <c>activity</c> has its partition and
/// the offset of its first batch, and its events nearly always follow closely.
/// </remarks>
/// <param name="query">Its window consists of whole 15-minute buckets.</param>
sealed class OutlierSearch(NpgsqlDataSource database, MetricsQuery query)
{
    const int OutliersMax = 50_000;

    const long AllOffsets = long.MaxValue / 2;

    /// <summary>The offsets after each row's first batch that the successive scans read.</summary>
    static readonly long[] Spans = [2_000, 50_000, AllOffsets];

    static readonly TimeSpan ScanTimeMax = TimeSpan.FromSeconds(10);

    /// <summary>A person's events of one type and tool in one project and 15-minute bucket.</summary>
    readonly record struct Key(string UserId, string ProjectId, DateTime Bucket, short Type, string Tool);

    sealed record Row(
        string UserId,
        string ProjectId,
        DateTime Bucket,
        short EventType,
        string Tool,
        int LogId,
        long? Since,
        DateTime LastAt,
        long Outliers
    );

    /// <param name="Found">By offset. Null for one that is no unpaid work, such as a negative duration.</param>
    sealed record Group(List<Row> Rows, Dictionary<(int LogId, long Offset), Outlier?> Found)
    {
        public long Missing => Rows.Sum(row => row.Outliers) - Found.Count;
    }

    public bool IsTruncated { get; private set; }

    /// <returns>
    /// The outliers that were found, and a placeholder for each bucket that has more, with their number. Retention may
    /// have dropped those events, or the search ran out of time.
    /// </returns>
    public async Task<(List<Outlier> Found, List<(Outlier Placeholder, long Count)> Missing)> RunAsync(
        CancellationToken cancellationToken
    )
    {
        var groups = await ReadGroupsAsync(cancellationToken);
        if (groups.Count > 0)
            await FindEventsAsync(groups, cancellationToken);
        var missing =
            from pair in groups
            where pair.Value.Missing > 0
            let key = pair.Key
            let at = pair.Value.Rows.Max(row => row.LastAt)
            let content = $"{key.UserId}\n{key.ProjectId}\n{key.Type}\n{key.Tool}\n{at.Ticks}\n{pair.Value.Missing}"
            let id = Outlier.IdOf(query.Tenant, at, content)
            select (new Outlier(id, key.UserId, key.ProjectId, at, CountingRules.DefaultLimitMs), pair.Value.Missing);
        return ([.. groups.Values.SelectMany(group => group.Found.Values).OfType<Outlier>()], [.. missing]);
    }

    /// <summary>Uploaded files count with other types too, because CVAT's annotations have no durations.</summary>
    async Task<Dictionary<Key, Group>> ReadGroupsAsync(CancellationToken cancellationToken)
    {
        var sql = new QuerySql(query);
        var days = (query.Edges[0].Date, RollupSql.RoundUpToDay(query.Edges[^1]));
        const string columns = "user_id, project_id, duration_outliers";
        var text = $"""
            WITH days AS MATERIALIZED (
                SELECT DISTINCT user_id, project_id, date_trunc('day', day, 'UTC') AS day
                FROM (SELECT r.* FROM {RollupSql.From(sql, $"{columns}, bucket", $"{columns}, day", days, days)}) r
                WHERE duration_outliers > 0 AND {PeopleSql.IsPerson("user_id")})
            SELECT d.user_id, d.project_id, a.* FROM days d CROSS JOIN LATERAL (
                SELECT bucket, event_type, tool, log_id, since, last_at, duration_outliers AS outliers
                FROM pipeline.activity a
                WHERE {sql.InWindow("bucket")} AND user_id = d.user_id AND project_id = d.project_id
                    AND bucket >= d.day AND bucket < d.day + interval '24 hours'
                    AND duration_outliers > 0 AND time_kind IS NULL
                    AND (event_type = {EventType.Annotation:D} OR event_type <> {EventType.TaskStatus:D}
                        AND tool IN (SELECT source FROM control.imports WHERE tenant = {sql.Bind(query.Tenant)}))
                OFFSET 0) a
            ORDER BY bucket LIMIT {OutliersMax + 1}
            """;
        var (groups, total) = (new Dictionary<Key, Group>(), 0L);
        foreach (var row in await sql.Command(database, text).ToListAsync<Row>(cancellationToken))
        {
            IsTruncated = (total += row.Outliers) > OutliersMax;
            if (IsTruncated)
                break;
            var key = new Key(row.UserId, row.ProjectId, row.Bucket, row.EventType, row.Tool);
            groups.TryAdd(key, new([], []));
            groups[key].Rows.Add(row);
        }
        return groups;
    }

    async Task FindEventsAsync(Dictionary<Key, Group> groups, CancellationToken cancellationToken)
    {
        const string liveSql = """
            SELECT quote_ident(revision), rows_from FROM control.live LEFT JOIN control.retention USING (revision)
            """;
        var (live, rowsFrom) = await database.Command(liveSql).SingleAsync<(string, DateTime?)>(cancellationToken);
        var rules = new StoredCountingRules(
            await database
                .Command($"SELECT log_id, since, duration_max_ms FROM {live}.counting_rules ORDER BY since DESC")
                .ToListAsync<(int, long, int)>(cancellationToken)
        );
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(ScanTimeMax);
        try
        {
            foreach (var span in Spans)
            {
                var rows = groups
                    .Values.Where(group => group.Missing > 0)
                    .SelectMany(group => group.Rows)
                    .Where(row => span == AllOffsets ? !(row.Bucket < rowsFrom) : row.Since is not null)
                    .ToArray();
                if (rows.Length == 0)
                    continue;
                await using var command = SelectEvents(live, rows, span);
                await using var reader = await command.ExecuteReaderAsync(timeout.Token);
                while (await reader.ReadAsync(timeout.Token))
                    if (StoredEvents.Read(reader, out _) is { } stored)
                        Add(groups, stored, rules.GetRules(stored));
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The remaining buckets get placeholders.
        }
    }

    /// <summary>IS TRUE makes the list a hash table. As a join, it could repeat the scan for each bucket.</summary>
    NpgsqlCommand SelectEvents(string live, Row[] rows, long span) =>
        database.NamedCommand(
            $"""
            SELECT e.* FROM (
                SELECT log_id, unnest(range_agg(int8range(since, since + @span))) AS offsets
                FROM unnest(@logs, @offsets) AS r (log_id, since) GROUP BY 1) r
            CROSS JOIN LATERAL (
                SELECT {StoredEvents.MetadataColumns}, e.value FROM {live}.unpacked_events e
                WHERE e.log_id = r.log_id AND e."offset" >= lower(r.offsets) AND e."offset" < upper(r.offsets)
                    AND logged_at >= @first - {EventSql.MaxSkew} AND tenant = @tenant
                    AND ((user_id, project_id, event_type, date_bin('15 minutes', occurred_at, @first))
                        IN (SELECT * FROM unnest(@users, @projects, @types, @buckets))) IS TRUE
                OFFSET 0) e
            """,
            new
            {
                query.Tenant,
                span,
                first = rows.Min(row => row.Bucket),
                logs = Array.ConvertAll(rows, row => row.LogId),
                offsets = Array.ConvertAll(rows, row => row.Since ?? 0),
                users = Array.ConvertAll(rows, row => row.UserId),
                projects = Array.ConvertAll(rows, row => row.ProjectId),
                types = Array.ConvertAll(rows, row => row.EventType),
                buckets = Array.ConvertAll(rows, row => row.Bucket),
            }
        );

    void Add(Dictionary<Key, Group> groups, StoredEvent stored, CountingRules rules)
    {
        var e = stored.Row;
        var bucket = UnixTime.FromUs(ActivityBuckets.GetBucketStart(e.OccurredAtUs));
        if (
            double.IsNaN(e.DurationMs)
            || rules.TryConvertDuration(e.DurationMs, out _)
            || e.TimeKind != TimeKind.Measured
            || !groups.TryGetValue(new(e.UserId, e.ProjectId, bucket, (short)e.Type, e.Tool ?? ""), out var group)
            || group.Missing <= 0
        )
            return;
        var isWork =
            e is { DurationMs: > 0, ExcludesIdleTime: false, CountsAsActiveTime: true }
            && (e.Type == EventType.Annotation || EventIdentity.IsOfSource(e.EventId));
        // About 30 years, so that an absurd value doesn't make sums imprecise.
        var (at, ms) = (UnixTime.FromUs(e.OccurredAtUs), Math.Min(e.DurationMs, 1e12));
        var id = Outlier.IdOf(query.Tenant, at, $"{e.EventId}\n{(long)ms}");
        group.Found[(stored.LogId, e.Offset)] = isWork
            ? new(id, e.UserId, e.ProjectId, at, ms) { EventId = e.EventId }
            : null;
    }
}
