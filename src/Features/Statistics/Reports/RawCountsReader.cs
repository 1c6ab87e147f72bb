namespace Pipeline.Features.Statistics.Reports;

/// <summary>How events are grouped.</summary>
enum RawCountsBy
{
    Nothing,
    EventType,
    Project,
    Tool,
    AnnotationType,
}

/// <param name="Name">The event type, project, tool or annotation type. Empty for events without one.</param>
/// <param name="Durations">Events with a duration in range.</param>
/// <param name="DurationUs">The sum of these durations.</param>
/// <param name="Fps">Frame rates of performance events, in millionths.</param>
sealed record RawCounts(
    RawCountsBy By,
    string Name,
    long Events,
    DateTime First,
    DateTime Last,
    long Durations,
    long DurationUs,
    long DurationOutliers,
    LogLinearHistogram Fps
);

/// <summary>Counts a user's stored events, without applying the definition of any metric.</summary>
sealed class RawCountsReader(NpgsqlDataSource database)
{
    /// <param name="Grouping">
    /// Has a bit for each column that the row is not grouped by. The first is the highest.
    /// </param>
    sealed record Row(
        int Grouping,
        short? EventType,
        string Name,
        long Events,
        DateTime First,
        DateTime Last,
        long Durations,
        long DurationUs,
        long DurationOutliers,
        byte[]? Fps
    );

    /// <param name="query">Must select one user.</param>
    /// <returns>
    /// Counts in byte order of their names. Events without a tool count under "". Events without an annotation type
    /// are left out of that grouping.
    /// </returns>
    public async Task<IReadOnlyList<RawCounts>> ReadAsync(MetricsQuery query, CancellationToken cancellationToken)
    {
        var sql = new QuerySql(query);
        var text = $"""
            SELECT grouping(event_type, project_id, tool, annotation_type), event_type,
                coalesce(project_id, tool, annotation_type, '') AS name, sum(events)::bigint AS events,
                min(first_at) FILTER (WHERE events > 0) AS first, max(last_at) FILTER (WHERE events > 0) AS last,
                sum(durations)::bigint AS durations, sum(duration_us)::bigint AS duration_us,
                sum(duration_outliers)::bigint AS duration_outliers, string_agg(fps, '') AS fps
            FROM {sql.Activity()} GROUP BY GROUPING SETS ((), (event_type), (project_id), (tool), (annotation_type))
            HAVING sum(events) > 0 ORDER BY 1, 2, project_id, tool, annotation_type
            """;
        var rows = await sql.Command(database, text).ToListAsync<Row>(cancellationToken);
        return [.. rows.Select(ToCounts).Where(c => c is not { By: RawCountsBy.AnnotationType, Name: "" })];
    }

    static RawCounts ToCounts(Row row)
    {
        var by = row.Grouping switch
        {
            0b0111 => RawCountsBy.EventType,
            0b1011 => RawCountsBy.Project,
            0b1101 => RawCountsBy.Tool,
            0b1110 => RawCountsBy.AnnotationType,
            _ => RawCountsBy.Nothing,
        };
        var name = row.EventType is { } type ? ((EventType)type).Name() : row.Name;
        var fps = new LogLinearHistogram();
        fps.Add(row.Fps);
        return new(by, name, row.Events, row.First, row.Last, row.Durations, row.DurationUs, row.DurationOutliers, fps);
    }
}
