using Pipeline.Features.Statistics.PayableHours;
using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Features.Statistics.Outliers;

/// <summary>Finds the outliers that a team lead must decide on. See "Long durations" in docs/team/pay.md.</summary>
sealed class OutlierReader(NpgsqlDataSource database)
{
    static readonly TimeSpan Bucket = TimeSpan.FromMinutes(15),
        CoverageMax = TimeSpan.FromHours(24);

    /// <summary>A row's slots start 30 minutes before its bucket. Invented clock times cover nothing.</summary>
    static readonly string SlotsSql = $"""
        SELECT r.user_id, a.* FROM (
            SELECT user_id,
                unnest(range_agg(tstzrange(first - interval '20 minutes', last + interval '35 minutes'))) AS times
            FROM unnest($2, $3, $4) AS r (user_id, first, last) GROUP BY 1) r
        JOIN pipeline.members m ON m.tenant = $1 AND m.user_id = r.user_id
        CROSS JOIN LATERAL (
            SELECT bucket, substring(bit_send(slots) FROM 5) FROM pipeline.activity
            WHERE tenant = $1 AND user_id = m.user_id AND project_id = m.project_id
                AND bucket >= lower(times) AND bucket < upper(times)
                AND event_type <= 4 AND time_kind IS DISTINCT FROM {TimeKind.DateOnly:D}
            OFFSET 0) a
        """;

    /// <param name="EntryId">The entry that resolves it. A later correction may have left that without hours.</param>
    sealed record Decision(
        Guid Id,
        string UserId,
        string ProjectId,
        DateTime At,
        double DurationMs,
        bool IsDismissed,
        bool IsConverted,
        Guid? EntryId,
        bool HasHours
    );

    /// <summary>An outlier belongs to every window in which a higher limit could pay a part of it.</summary>
    public async Task<OpenOutliers> ReadAsync(MetricsQuery query, CancellationToken cancellationToken)
    {
        var (from, to) = (query.Edges[0], query.Edges[^1]);
        var wider = query with { Edges = [BucketOf(from), BucketOf(to) + Outlier.Reach + Bucket] };
        var search = new OutlierSearch(database, wider);
        var (found, missing) = await search.RunAsync(cancellationToken);
        var decisions = await ReadDecisionsAsync(wider, cancellationToken);
        var entered = decisions
            .Where(d => d is { IsDismissed: false, HasHours: true })
            .Select(d => new Outlier(d.Id, d.UserId, d.ProjectId, d.At, d.DurationMs) { EntryId = d.EntryId });
        var outliers = await MeasureAsync(
            query,
            [.. Unsettled(found, missing, decisions).Concat(entered).Where(IsInWindow).OrderBy(o => (o.At, o.Id))],
            cancellationToken
        );
        return new(
            outliers.FindAll(o => o is { EntryId: null, IsMostlyCovered: false }),
            outliers.FindAll(o => o is { EntryId: not null, IsMostlyCovered: true }),
            search.IsTruncated
        );

        bool IsInWindow(Outlier o) => o.At >= from && o.Before(Outlier.Reach) < to;
    }

    static DateTime BucketOf(DateTime time) => time.AddTicks(-(time.Ticks % Bucket.Ticks));

    /// <summary>Each decision settles one outlier, so that it can't hide one that arrives later.</summary>
    static List<Outlier> Unsettled(
        List<Outlier> found,
        List<(Outlier Placeholder, long Count)> missing,
        List<Decision> decisions
    )
    {
        var unused = decisions
            .GroupBy(d => (d.UserId, d.ProjectId, BucketOf(d.At)))
            .ToDictionary(bucket => bucket.Key, bucket => bucket.ToList());
        found.RemoveAll(o => Use(o, d => d.Id == o.Id));
        found.RemoveAll(o => Use(o, d => d.IsConverted && (d.At - o.At).Duration().TotalMilliseconds < 1));
        missing.RemoveAll(m =>
            Use(m.Placeholder, d => d.Id == m.Placeholder.Id) || Near(m.Placeholder).Count >= m.Count
        );
        return [.. found, .. missing.Select(m => m.Placeholder)];

        List<Decision> Near(Outlier o) => unused.GetValueOrDefault((o.UserId, o.ProjectId, BucketOf(o.At)), []);

        bool Use(Outlier o, Predicate<Decision> matches) => Near(o).Find(matches) is { } used && Near(o).Remove(used);
    }

    Task<List<Decision>> ReadDecisionsAsync(MetricsQuery query, CancellationToken cancellationToken)
    {
        var sql = new QuerySql(query);
        var text = $"""
            SELECT outlier_id AS id, user_id, project_id, occurred_at AS at, duration_ms, is_dismissed, is_converted,
                entry_id, has_hours IS TRUE AS has_hours
            FROM control.settled_outliers s LEFT JOIN LATERAL (
                SELECT import_id AS entry_id, NOT EXISTS (SELECT FROM control.upload_rows r
                    WHERE r.import_id = i.import_id HAVING every(ends_at = begins_at)) AS has_hours
                FROM control.imports i
                WHERE s.outlier_id IN (corrects, original) AND i.tenant = s.tenant AND finished_at IS NOT NULL
                    AND {UploadSql.Remains("i.import_id")}
                ORDER BY received_at DESC LIMIT 1) e ON true
            WHERE {sql.InWindow("occurred_at")}{sql.AndUser()}{sql.AndUsers("user_id")}{sql.AndProject()}
                AND (is_dismissed OR entry_id IS NOT NULL)
            """;
        return sql.Command(database, text).ToListAsync<Decision>(cancellationToken);
    }

    /// <summary>Deducts each person's active time under all ids and in all projects.</summary>
    async Task<List<Outlier>> MeasureAsync(
        MetricsQuery query,
        List<Outlier> outliers,
        CancellationToken cancellationToken
    )
    {
        if (outliers.Count == 0)
            return outliers;
        var ranges = outliers.SelectMany(o => query.People.IdsOf(o.UserId), (o, id) => (Id: id, Outlier: o)).ToArray();
        var rows = database.Command(
            SlotsSql,
            query.Tenant,
            Array.ConvertAll(ranges, r => r.Id),
            Array.ConvertAll(ranges, r => r.Outlier.Before(CoverageMax)),
            Array.ConvertAll(ranges, r => r.Outlier.At)
        );
        var slots = outliers.Select(PersonOf).Distinct().ToDictionary(person => person, _ => new SlotUnion());
        await foreach (var (user, bucket, bits) in rows.StreamAsync<(string, DateTime, byte[])>(cancellationToken))
            slots[query.People.PersonOf(user)].Add(bucket, bits);
        var runs = slots.ToDictionary(p => p.Key, p => p.Value.GetRuns(TimeLimits.GapSecondsDefault));
        return outliers.ConvertAll(o =>
        {
            const long slotMs = ActiveTime.SlotSeconds * 1000;
            var (begin, end) = (PersonTime.UnixMs(o.Before(CoverageMax).Ticks), PersonTime.UnixMs(o.At.Ticks));
            var covered = runs[PersonOf(o)]
                .Sum(run => Math.Max(0, Math.Min(end, (run.Last + 1) * slotMs) - Math.Max(begin, run.First * slotMs)));
            return o with { UncoveredMs = o.DurationMs - covered };
        });

        string PersonOf(Outlier o) => query.People.PersonOf(o.UserId);
    }
}
