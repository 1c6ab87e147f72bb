using Pipeline.Sinks.Postgres.AnnotationTasks.Times;

namespace Pipeline.Features.Statistics.Timesheets;

/// <summary>Reads a timesheet's reviewing time, by person and bucket of a query.</summary>
sealed class TimesheetReader(NpgsqlDataSource database)
{
    const string OfPeople = "tenant = $1 AND user_id = ANY ($2) AND ($3::text IS NULL OR project_id = $3)";

    const string ReviewDaysSql = $"""
        SELECT user_id, day, sum(reviewed_s) AS seconds, string_agg(reviewed_buckets, '') AS buckets
        FROM pipeline.task_times
        WHERE {OfPeople} AND day > $4 - interval '24 hours' AND day < $5 AND reviewed_s > 0 GROUP BY 1, 2
        """;

    /// <summary>
    /// Reviewing time is stored by UTC day. A day that a bucket edge splits, as in other time zones, is read by
    /// 15-minute bucket.
    /// </summary>
    public async Task<Dictionary<(string UserId, int Bucket), long>> ReadReviewSecondsAsync(
        MetricsQuery query,
        string[] users,
        CancellationToken cancellationToken
    )
    {
        var edges = query.Edges.ToArray();
        var splitDays = edges.Where(edge => edge != edge.Date).Select(edge => edge.Date).ToHashSet();
        var days = await database
            .Command(ReviewDaysSql, query.Tenant, users, query.ProjectId, edges[0], edges[^1])
            .ToListAsync<ReviewDay>(cancellationToken);
        var seconds = new Dictionary<(string, int), long>();
        foreach (var day in days)
            if (!splitDays.Contains(day.Day))
                Add(day.UserId, day.Day, day.Seconds);
            else
                foreach (var (start, amount) in TaskTime.ReadBuckets(day.Day, day.Buckets))
                    Add(day.UserId, start, amount);
        return seconds;

        void Add(string userId, DateTime time, long amount)
        {
            if (time < edges[0] || time >= edges[^1])
                return;
            var found = Array.BinarySearch(edges, time);
            var key = (userId, found >= 0 ? found : ~found - 1);
            seconds[key] = seconds.GetValueOrDefault(key) + amount;
        }
    }

    sealed record ReviewDay(string UserId, DateTime Day, long Seconds, byte[] Buckets);
}
