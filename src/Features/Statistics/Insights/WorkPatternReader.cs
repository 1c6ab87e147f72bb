using System.Data;
using Pipeline.Features.Statistics.UserActivity;
using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Features.Statistics.Insights;

/// <summary>
/// Reads when a user works. It streams the rows, so only the result and the user's slots are in memory.
/// </summary>
sealed class WorkPatternReader(NpgsqlDataSource database)
{
    readonly TimelineReader _timeline = new(database);

    /// <param name="query">For one user, without a tool or annotation type.</param>
    public async Task<WorkPattern> ReadAsync(MetricsQuery query, TimeZoneInfo zone, CancellationToken cancellationToken)
    {
        var pattern = await ReadAllAsync(query, zone, cancellationToken);
        if (await _timeline.ReadKnownAsync(query, cancellationToken) is not var (ranges, _))
            return pattern;
        var known = Empty(query, zone);
        foreach (var (start, end) in ranges)
            known.AddActive(SlotUnion.SlotOf(start), SlotUnion.SlotOf(end) - 1);
        foreach (var (hour, knownHour) in pattern.Hours.Zip(known.Hours))
            hour.UnknownSlots = Math.Max(0, hour.ActiveSlots - knownHour.ActiveSlots);
        return pattern;
    }

    static WorkPattern Empty(MetricsQuery query, TimeZoneInfo zone) =>
        new(zone, SlotUnion.SlotOf(query.Edges[0]), SlotUnion.SlotOf(query.Edges[^1]));

    async Task<WorkPattern> ReadAllAsync(MetricsQuery query, TimeZoneInfo zone, CancellationToken cancellationToken)
    {
        var pattern = Empty(query, zone);
        await using var batch = database.CreateBatch();
        batch.BatchCommands.Add(MetricsSql.AnnotationsByBucket(query));
        batch.BatchCommands.Add(MetricsSql.SelectSlots(query));
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
            pattern.AddWork(reader.GetDateTime("bucket"), reader.GetInt64("annotations"), reader.GetInt64("completed"));
        await reader.NextResultAsync(cancellationToken);
        var active = new SlotUnion();
        byte[] Bytes(string column) => MetricsReader.GetBytes(reader, reader.GetOrdinal(column));
        while (await reader.ReadAsync(cancellationToken))
            // Rows of the daily rollup have no is_work.
            if (reader.IsDBNull("is_work"))
                active.AddDay(reader.GetDateTime("start"), Bytes("work_slots"));
            else if (reader.GetBoolean("is_work"))
                active.Add(reader.GetDateTime("start"), Bytes("slots"));
        foreach (var (first, last) in ActiveTime.Runs(active.Slots, query.GapSeconds))
            pattern.AddActive(first, last);
        return pattern;
    }
}
