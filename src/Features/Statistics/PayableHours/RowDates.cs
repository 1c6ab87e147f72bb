namespace Pipeline.Features.Statistics.PayableHours;

/// <returns>The index of the period that pays a date's rows, or -1 if the date is outside the window.</returns>
delegate int PeriodOfDate(DateOnly date);

/// <summary>
/// The dates of table rows and entries without clock times. Their events have times that the importer chose in the
/// import's zone, which can be another day in the reader's zone. Work that no recorded row explains stays at its time.
/// </summary>
/// <param name="Spans">The first and last such time of each stored id and date, in Unix milliseconds.</param>
sealed record RowDates(Dictionary<(string UserId, DateOnly Date), (long Begin, long End)> Spans, PeriodOfDate PeriodOf)
{
    /// <summary>How far a row's events can be from its date, as zones differ by up to 26 hours.</summary>
    public const int ReachDays = 2;

    /// <summary>
    /// <c>imported_rows</c> has the end of a row that was split, and <c>upload_rows</c> has rows without hours. A
    /// reviewer's verdict is at the end of the annotator's row.
    /// </summary>
    const string Sql = """
        SELECT user_id, day, min(begins_at), max(ends_at) FROM (
            SELECT tenant, user_id, day, begins_at, ends_at FROM control.imported_rows WHERE is_reservation
            UNION ALL SELECT tenant, user_id, day, begins_at, ends_at FROM control.upload_rows WHERE NOT has_times
            UNION ALL SELECT tenant, judged_by, day, judged_at, judged_at
            FROM pipeline.task_outcomes JOIN control.upload_rows USING (tenant, user_id, project_id)
            WHERE NOT has_times AND judged_at >= $3::date - 1 AND judged_at < $4::date + 2
                AND day BETWEEN judged_at::date - 2 AND judged_at::date + 2
                AND judged_at BETWEEN ends_at - interval '1 ms' AND ends_at + interval '1 ms') r
        WHERE tenant = $1 AND user_id = ANY ($2) AND day BETWEEN $3 AND $4 GROUP BY 1, 2
        """;

    /// <summary>
    /// A date belongs to the period that has its noon, which tolerates a window of another zone's days. Today's rows
    /// count at once.
    /// </summary>
    public static PeriodOfDate ByNoon(IReadOnlyList<DateTime> edges, TimeZoneInfo zone, TimeProvider clock)
    {
        long[] ticks = [.. edges.Select(edge => edge.Ticks)];
        var now = clock.GetUtcNow().UtcTicks;
        return date =>
        {
            var midnight = TimeBuckets.Begin(date, zone).Ticks;
            return ActiveTime.BucketOf(Math.Clamp(now, midnight, midnight + (12 * TimeSpan.TicksPerHour)), ticks);
        };
    }

    /// <param name="userIds">The stored ids that have rows with only a date near the window.</param>
    public static async Task<RowDates> ReadAsync(
        NpgsqlConnection session,
        MetricsQuery query,
        string[] userIds,
        PeriodOfDate periodOf,
        CancellationToken cancellationToken
    )
    {
        if (userIds.Length == 0)
            return new([], periodOf);
        var first = DateOnly.FromDateTime(query.Edges[0]).AddDays(-2 * ReachDays);
        var last = DateOnly.FromDateTime(query.Edges[^1]).AddDays(2 * ReachDays);
        var rows = await session
            .Command(Sql, query.Tenant, userIds, first, last)
            .ToListAsync<(string User, DateOnly Date, DateTime Begin, DateTime End)>(cancellationToken);
        return new(
            rows.ToDictionary(
                row => (row.User, row.Date),
                row => (PersonTime.UnixMs(row.Begin.Ticks), PersonTime.UnixMs(row.End.Ticks))
            ),
            periodOf
        );
    }

    /// <summary>The spans that contain the time, give or take a millisecond of rounding.</summary>
    public IEnumerable<(DateOnly Date, long Begin, long End)> At(string userId, long ms)
    {
        var day = DateOnly.FromDateTime(DateTime.UnixEpoch.AddMilliseconds(ms));
        for (var date = day.AddDays(-ReachDays); date <= day.AddDays(ReachDays); date = date.AddDays(1))
            if (Spans.TryGetValue((userId, date), out var span) && span.Begin - 1 <= ms && ms <= span.End + 1)
                yield return (date, span.Begin, span.End);
    }

    /// <summary>
    /// Gives each part of the stints one date, or none. Two dates can overlap if they were imported in different zones.
    /// A part then goes to the date that it continues.
    /// </summary>
    public IEnumerable<(DateOnly? Date, Stint Part)> Split(string userId, List<Stint> stints)
    {
        var queue = new PriorityQueue<Stint, long>(stints.Select(stint => (stint, stint.Begin)));
        var reached = new Dictionary<DateOnly, long>();
        while (queue.TryDequeue(out var stint, out var begin))
        {
            var spans = At(userId, begin)
                .Where(span => begin < span.End)
                .OrderBy(span => Math.Abs(reached.GetValueOrDefault(span.Date, span.Begin) - begin));
            if (spans.ToList() is not [var (date, _, spanEnd), ..])
            {
                yield return (null, stint);
                continue;
            }
            var end = reached[date] = stint.End <= spanEnd + 1 ? stint.End : spanEnd;
            yield return (date, stint with { End = end });
            if (end < stint.End)
                queue.Enqueue(stint with { Begin = end }, end);
        }
    }
}
