using Pipeline.Features.Statistics.PayableHours;
using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Features.Statistics.UserActivity;

/// <summary>Reads when a user was active, from the same slots as <c>active_time_s</c>.</summary>
sealed class TimelineReader(NpgsqlDataSource database)
{
    /// <returns>The unbroken ranges of active time in order, cut at the ends of the window. Ends are exclusive.</returns>
    public async Task<List<(DateTime Start, DateTime End)>> ReadActiveAsync(
        MetricsQuery query,
        CancellationToken cancellationToken
    )
    {
        await using var batch = database.CreateBatch();
        batch.BatchCommands.Add(MetricsSql.SelectSlots(query));
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        var slots = new SlotUnion();
        foreach (var row in await reader.ToListAsync<SlotsRow>(cancellationToken))
            if (row.IsWork is null)
                slots.AddDay(row.Start, row.WorkSlots);
            else if (row.IsWork.Value)
                slots.Add(row.Start, row.Slots);
        return Ranges(slots, query);
    }

    /// <returns>
    /// The ranges without table rows that had only a date, and the time that those rows state. Null if there are no
    /// such rows in or near the window.
    /// </returns>
    public async Task<(List<(DateTime Start, DateTime End)> Ranges, double UnknownSeconds)?> ReadKnownAsync(
        MetricsQuery query,
        CancellationToken cancellationToken
    )
    {
        var sql = new QuerySql(query);
        var stated = await sql.Command(database, StatedTimeSql.Stated(sql)).ToListAsync<StatedRows>(cancellationToken);
        if (!stated.Exists(s => s.IsDateOnly))
            return null;
        var unknown = new PersonTime();
        foreach (var dateOnly in stated.Where(s => s.IsDateOnly))
            unknown.AddStated(dateOnly.UserId, isDateOnly: true, dateOnly.Times);
        sql = new QuerySql(query);
        var rows = sql.Command(database, StatedTimeSql.Slots(sql, TimeKind.Measured, TimeKind.Stated))
            .StreamAsync<(string, DateTime, byte[])>(cancellationToken);
        var slots = new SlotUnion();
        await foreach (var (_, bucket, bits) in rows)
            slots.Add(bucket, bits);
        return (Ranges(slots, query), (double)unknown.Seconds(query.Edges).Sum());
    }

    static List<(DateTime Start, DateTime End)> Ranges(SlotUnion slots, MetricsQuery query)
    {
        var (from, to) = (SlotUnion.SlotOf(query.Edges[0]), SlotUnion.SlotOf(query.Edges[^1]));
        return
        [
            .. slots
                .GetRuns(query.GapSeconds)
                .Select(run => (Start: StartOf(Math.Max(run.First, from)), End: StartOf(Math.Min(run.Last + 1, to))))
                .Where(range => range.Start < range.End),
        ];
    }

    static DateTime StartOf(long slot) => DateTime.UnixEpoch + TimeSpan.FromSeconds(slot * ActiveTime.SlotSeconds);

    /// <summary>A row of <see cref="MetricsSql.SelectSlots"/>: a 15-minute bucket, or a rolled-up day.</summary>
    sealed record SlotsRow(
        string UserId,
        DateTime Start,
        bool? IsWork,
        byte[]? Slots,
        byte[]? WorkSlots,
        byte[]? OtherSlots
    );
}
