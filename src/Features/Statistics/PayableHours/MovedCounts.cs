namespace Pipeline.Features.Statistics.PayableHours;

/// <summary>What to add to a period's counts, so that rows with only a date count on that date.</summary>
/// <param name="UserId">The stored id.</param>
/// <param name="Outcome">That of the tasks or reviews. Null for submissions without a verdict.</param>
sealed record MovedCount(
    string UserId,
    string ProjectId,
    int Period,
    long Objects,
    long Tasks,
    long Reviews,
    TaskOutcome? Outcome
);

static class MovedCounts
{
    /// <summary>An object with an id is counted in a row without a time kind, beside the row of its event.</summary>
    static readonly string Sql = $"""
        WITH dated AS (
            SELECT a.user_id, project_id, bucket, tool, min(first_at) AS at
            FROM unnest($3, $4, $5) AS s (user_id, first, last) JOIN pipeline.activity a
                ON tenant = $1 AND a.user_id = s.user_id AND bucket > first - interval '15 minutes' AND bucket <= last
            WHERE time_kind = {TimeKind.DateOnly:D} AND (project_id = $2::text) IS NOT FALSE GROUP BY 1, 2, 3, 4)
        SELECT user_id, project_id, at, c.* FROM dated d CROSS JOIN LATERAL (
            SELECT coalesce(sum(completed), 0)::bigint AS objects, 0::bigint AS tasks, 0::bigint AS reviews,
                NULL::smallint AS outcome
            FROM pipeline.activity a
            WHERE (a.tenant, a.user_id, a.project_id, a.bucket, a.tool) = ($1, d.user_id, d.project_id, d.bucket, d.tool)
                AND time_kind IS DISTINCT FROM {TimeKind.Stated:D}
            UNION ALL
            SELECT 0, count(*), 0, outcome FROM pipeline.task_outcomes o
            WHERE (o.tenant, o.user_id, o.project_id, o.tool) = ($1, d.user_id, d.project_id, d.tool)
                AND o.at >= d.bucket AND o.at < d.bucket + interval '15 minutes'
            GROUP BY outcome
            UNION ALL
            SELECT 0, 0, count(*), outcome FROM pipeline.task_outcomes o
            WHERE (o.tenant, o.judged_by, o.project_id, o.judged_tool) = ($1, d.user_id, d.project_id, d.tool)
                AND o.judged_at >= d.bucket AND o.judged_at < d.bucket + interval '15 minutes'
            GROUP BY outcome) c
        """;

    sealed record Row(
        string UserId,
        string ProjectId,
        DateTime At,
        long Objects,
        long Tasks,
        long Reviews,
        short? Outcome
    );

    /// <summary>Reads nothing if every row's events lie in the period of its date.</summary>
    public static async Task<List<MovedCount>> ReadAsync(
        NpgsqlConnection session,
        MetricsQuery query,
        RowDates dates,
        CancellationToken cancellationToken
    )
    {
        long[] edges = [.. query.Edges.Select(edge => PersonTime.UnixMs(edge.Ticks))];
        var spans = (
            from span in dates.Spans
            let period = dates.PeriodOf(span.Key.Date)
            let times = (First: span.Value.Begin - 1, Last: span.Value.End + 1)
            where
                period < 0
                    ? times.First < edges[^1] && times.Last >= edges[0]
                    : times.First < edges[period] || times.Last >= edges[period + 1]
            select (span.Key.UserId, times.First, times.Last)
        ).ToArray();
        List<MovedCount> moved = [];
        if (spans.Length == 0)
            return moved;
        var rows = session.Command(
            Sql,
            query.Tenant,
            (object?)query.ProjectId ?? DBNull.Value,
            Array.ConvertAll(spans, s => s.UserId),
            Array.ConvertAll(spans, s => DateTime.UnixEpoch.AddMilliseconds(s.First)),
            Array.ConvertAll(spans, s => DateTime.UnixEpoch.AddMilliseconds(s.Last))
        );
        await foreach (
            var (user, project, at, objects, tasks, reviews, outcome) in rows.StreamAsync<Row>(cancellationToken)
        )
        {
            // Truncated, so that an event just before an edge stays before it.
            var ms = (at - DateTime.UnixEpoch).Ticks / TimeSpan.TicksPerMillisecond;
            if (dates.At(user, ms).ToList() is not [var (date, _, _), ..])
                continue;
            var (from, to) = (ActiveTime.BucketOf(ms, edges), dates.PeriodOf(date));
            if (from != to && from >= 0)
                moved.Add(new(user, project, from, -objects, -tasks, -reviews, (TaskOutcome?)outcome));
            if (from != to && to >= 0)
                moved.Add(new(user, project, to, objects, tasks, reviews, (TaskOutcome?)outcome));
        }
        return moved;
    }

    /// <param name="unit">A <see cref="PayUnit"/>.</param>
    public static long Of(this IEnumerable<MovedCount> counts, string unit) =>
        unit switch
        {
            PayUnit.Annotation => counts.Sum(count => count.Objects),
            PayUnit.Submission => counts.Where(count => count.Outcome != TaskOutcome.Skipped).Sum(count => count.Tasks),
            PayUnit.AcceptedTask => counts.Of(TaskOutcome.Accepted) + counts.Of(TaskOutcome.Fixed),
            PayUnit.Review => counts.Sum(count => count.Reviews),
            _ => 0,
        };

    public static long Of(this IEnumerable<MovedCount> counts, TaskOutcome outcome) =>
        counts.Where(count => count.Outcome == outcome).Sum(count => count.Tasks);

    public static long ReviewsOf(this IEnumerable<MovedCount> counts, TaskOutcome outcome) =>
        counts.Where(count => count.Outcome == outcome).Sum(count => count.Reviews);
}
