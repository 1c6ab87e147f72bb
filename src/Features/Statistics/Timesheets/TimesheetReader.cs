using Pipeline.Sinks.Postgres.AnnotationTasks;
using Pipeline.Sinks.Postgres.AnnotationTasks.Times;

namespace Pipeline.Features.Statistics.Timesheets;

/// <summary>Reads a timesheet's reviewing time, by person and bucket of a query.</summary>
sealed class TimesheetReader(NpgsqlDataSource database)
{
    const string OfPeople = "tenant = $1 AND user_id = ANY ($2) AND ($3::text IS NULL OR project_id = $3)";

    const string ReviewDaysSql = $"""
        SELECT tenant, user_id, project_id, day, sum(reviewed_s) AS seconds,
            CASE WHEN every(reviewed_buckets IS NOT NULL) THEN string_agg(reviewed_buckets, '') END AS buckets
        FROM pipeline.task_times
        WHERE {OfPeople} AND day > $4 - interval '24 hours' AND day < $5 AND reviewed_s > 0 GROUP BY 1, 2, 3, 4
        """;

    /// <summary>
    /// Reviewing time is stored by UTC day. A day that a bucket edge splits, as in other time zones, is read by
    /// 15-minute bucket. Earlier releases didn't store those, so their days are recomputed.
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
        var withoutBuckets = new List<PersonDay>();
        foreach (var day in days)
            if (!splitDays.Contains(day.Day))
                Add(day.Person, day.Day, day.Seconds);
            else if (day.Buckets is null)
                withoutBuckets.Add(new(day.Person, day.Day));
            else
                AddBuckets(new(day.Person, day.Day), day.Buckets);
        if (withoutBuckets.Count == 0)
            return seconds;

        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        // The calculator names its tables without a schema. The views of the live revision have the same names.
        await session.Command("SET LOCAL search_path = pipeline").RunAsync(cancellationToken);
        foreach (var chunk in withoutBuckets.Chunk(TaskTimeCalculator.MaxDays))
        foreach (var time in await TaskTimeCalculator.CalculateAsync(session, chunk, cancellationToken))
            AddBuckets(time.Day, time.ReviewedBuckets ?? []);
        return seconds;

        void AddBuckets(PersonDay day, byte[] buckets)
        {
            foreach (var (start, amount) in TaskTime.ReadBuckets(day.Day, buckets))
                Add(day.Person, start, amount);
        }

        void Add(PersonKey person, DateTime time, long amount)
        {
            if (time < edges[0] || time >= edges[^1])
                return;
            var found = Array.BinarySearch(edges, time);
            var key = (person.UserId, found >= 0 ? found : ~found - 1);
            seconds[key] = seconds.GetValueOrDefault(key) + amount;
        }
    }

    sealed record ReviewDay(string Tenant, string UserId, string ProjectId, DateTime Day, long Seconds, byte[]? Buckets)
    {
        public PersonKey Person => new(Tenant, UserId, ProjectId);
    }
}
