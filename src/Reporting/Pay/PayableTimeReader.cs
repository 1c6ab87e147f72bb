using Pipeline.Reporting.Queries;
using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Reporting.Pay;

/// <param name="Seconds">By bucket, for people with stated rows. Everyone else is paid their active time.</param>
/// <param name="StatedOutliers">The duration outliers in stated rows, which don't reduce the pay.</param>
sealed record PayableTime(IReadOnlyDictionary<string, decimal[]> Seconds, long StatedOutliers)
{
    /// <param name="values">The person's metrics in that bucket.</param>
    public decimal SecondsOf(string userId, int bucket, MetricValues values) =>
        Seconds.TryGetValue(userId, out var seconds) ? seconds[bucket] : (decimal)values.ActiveTimeS!.Value;

    /// <summary>Divides whole numbers, so that 7.33 stated hours give the same double as the literal 7.33.</summary>
    public static double Hours(decimal seconds) => (long)(seconds * 1_000_000) / (double)TimeSpan.MicrosecondsPerHour;
}

/// <summary>
/// Reads payable time: the time that table rows state, plus the active time of all other events, except where a stated
/// row with clock times covers it. It takes at most two statements for any number of people.
/// </summary>
sealed class PayableTimeReader(NpgsqlDataSource database)
{
    public async Task<PayableTime> ReadAsync(MetricsQuery query, CancellationToken cancellationToken)
    {
        var sql = new QuerySql(query);
        var stated = await sql.Command(database, StatedTimeSql.Sums(sql, TimeKind.Stated, TimeKind.DateOnly))
            .ToListAsync<StatedSum>(cancellationToken);
        // One user's rows can be stored under several ids.
        var seconds = stated
            .Select(sum => query.UserId ?? sum.UserId)
            .Distinct()
            .ToDictionary(user => user, _ => new decimal[query.Edges.Count - 1]);
        stated.RemoveAll(sum => !sum.IsIn(query));
        foreach (var sum in stated)
            seconds[query.UserId ?? sum.UserId][sum.Bucket] += sum.Seconds;
        if (seconds.Count > 0)
            await AddMeasuredAsync(query with { Users = [.. seconds.Keys] }, seconds, cancellationToken);
        return new PayableTime(seconds, stated.Sum(sum => sum.Outliers));
    }

    /// <summary>Holds the slots of one person at a time.</summary>
    async Task AddMeasuredAsync(
        MetricsQuery query,
        Dictionary<string, decimal[]> seconds,
        CancellationToken cancellationToken
    )
    {
        var sql = new QuerySql(query);
        var text = $"""
            SELECT user_id, bucket, time_kind IS NULL, substring(bit_send(coalesce(stated_slots, slots)) FROM 5)
            FROM {StatedTimeSql.WithClockTimes(sql)} ORDER BY user_id
            """;
        var rows = sql.Command(database, text).StreamAsync<(string, DateTime, bool, byte[])>(cancellationToken);
        long[] edges = [.. query.Edges.Select(SlotUnion.SlotOf)];
        var (measured, covered) = (new SlotUnion(), new SlotUnion());
        string? user = null;
        await foreach (var (storedId, bucket, isMeasured, slots) in rows)
        {
            if (user != (query.UserId ?? storedId))
                EndUser();
            user = query.UserId ?? storedId;
            (isMeasured ? measured : covered).Unite(bucket, slots);
        }
        EndUser();

        void EndUser()
        {
            if (user is null)
                return;
            var counted = new long[edges.Length - 1];
            var runs = Except(measured.Runs(query.GapSeconds), covered.Runs(ActiveTime.SlotSeconds));
            ActiveTime.Count(runs, edges, counted, []);
            for (var i = 0; i < counted.Length; i++)
                seconds[user][i] += counted[i] * ActiveTime.SlotSeconds;
            measured.Clear();
            covered.Clear();
        }
    }

    /// <summary>Both lists are in ascending order, and their ranges include both ends.</summary>
    static IEnumerable<(long First, long Last)> Except(
        List<(long First, long Last)> runs,
        List<(long First, long Last)> covered
    )
    {
        var (next, first) = (0, long.MinValue);
        foreach (var run in runs)
        {
            first = Math.Max(first, run.First);
            for (; next < covered.Count && covered[next].First <= run.Last; next++)
            {
                if (first < covered[next].First)
                    yield return (first, covered[next].First - 1);
                first = Math.Max(first, covered[next].Last + 1);
            }
            if (first <= run.Last)
                yield return (first, run.Last);
        }
    }
}
