using Pipeline.Features.Statistics.UserActivity;
using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Features.Statistics.Insights;

/// <summary>Reads when a user works.</summary>
sealed class WorkPatternReader(NpgsqlDataSource database)
{
    readonly TimelineReader _timeline = new(database);

    /// <param name="query">For one user, without a tool or annotation type.</param>
    public async Task<WorkPattern> ReadAsync(MetricsQuery query, TimeZoneInfo zone, CancellationToken cancellationToken)
    {
        var pattern = PatternOf(await _timeline.ReadActiveAsync(query, cancellationToken));
        var sql = new QuerySql(query);
        var text = $"""
            SELECT bucket, coalesce(sum(events) FILTER (WHERE event_type = 1), 0)::bigint, coalesce(sum(completed), 0)
            FROM {sql.Activity()} GROUP BY 1
            """;
        var rows = sql.Command(database, text).StreamAsync<(DateTime, long, long)>(cancellationToken);
        await foreach (var (bucket, annotations, completed) in rows)
            pattern.AddWork(bucket, annotations, completed);
        if (await _timeline.ReadKnownAsync(query, cancellationToken) is var (known, _))
            foreach (var (hour, knownHour) in pattern.Hours.Zip(PatternOf(known).Hours))
                hour.UnknownSlots = Math.Max(0, hour.ActiveSlots - knownHour.ActiveSlots);
        return pattern;

        WorkPattern PatternOf(List<(DateTime Start, DateTime End)> ranges)
        {
            var active = new WorkPattern(zone, SlotUnion.SlotOf(query.Edges[0]), SlotUnion.SlotOf(query.Edges[^1]));
            foreach (var (start, end) in ranges)
                active.AddActive(SlotUnion.SlotOf(start), SlotUnion.SlotOf(end) - 1);
            return active;
        }
    }
}
