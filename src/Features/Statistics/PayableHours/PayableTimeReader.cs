using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Features.Statistics.PayableHours;

/// <param name="Seconds">By bucket, for people with stated rows. Everyone else is paid their active time.</param>
/// <param name="StatedOutliers">The duration outliers in stated rows, which don't reduce the pay.</param>
sealed record PayableTime(IReadOnlyDictionary<string, decimal[]> Seconds, long StatedOutliers)
{
    public IReadOnlyList<MovedCount> Moved { get; init; } = [];

    /// <param name="values">The person's metrics in that bucket.</param>
    public decimal SecondsOf(string userId, int bucket, MetricValues values) =>
        Seconds.TryGetValue(userId, out var seconds) ? seconds[bucket] : Decimals.AsWritten(values.ActiveTimeS!.Value);

    /// <summary>Divides whole numbers, so that 7.33 stated hours give the same double as the literal 7.33.</summary>
    public static double Hours(decimal seconds) => (long)(seconds * 1_000_000) / (double)TimeSpan.MicrosecondsPerHour;
}

/// <summary>Reads the <see cref="PersonTime"/> of any number of people with at most four SQL statements.</summary>
sealed class PayableTimeReader(NpgsqlDataSource database)
{
    /// <param name="periodOf">If null, rows with only a date count at the times that the importer chose.</param>
    public async Task<PayableTime> ReadAsync(
        MetricsQuery query,
        CancellationToken cancellationToken,
        PeriodOfDate? periodOf = null
    )
    {
        var sql = new QuerySql(query);
        var stated = sql.Command(database, StatedTimeSql.Stated(sql, isByDate: periodOf is not null))
            .StreamAsync<StatedRows>(cancellationToken);
        var (people, outliers) = (new Dictionary<string, PersonTime>(), 0L);
        List<string> withDates = [];
        await foreach (var rows in stated)
        {
            // One user's rows can be stored under several ids.
            var user = query.PersonOf(rows.UserId);
            people.TryAdd(user, new());
            people[user].AddStated(rows.UserId, rows.IsDateOnly, rows.Times);
            outliers += rows.Outliers;
            if (rows.IsDateOnly)
                withDates.Add(rows.UserId);
        }
        if (people.Count > 0)
            await AddMeasuredAsync(query with { Users = [.. people.Keys] }, people, cancellationToken);
        List<MovedCount> moved = [];
        if (periodOf is not null && withDates.Count > 0)
        {
            await using var session = await database.OpenConnectionAsync(cancellationToken);
            var dates = await RowDates.ReadAsync(session, query, [.. withDates], periodOf, cancellationToken);
            moved = await MovedCounts.ReadAsync(session, query, dates, cancellationToken);
            foreach (var time in people.Values)
                time.Dates = dates;
        }
        return new(people.ToDictionary(p => p.Key, p => p.Value.Seconds(query.Edges)), outliers) { Moved = moved };
    }

    /// <summary>Holds the slots of one person at a time.</summary>
    async Task AddMeasuredAsync(
        MetricsQuery query,
        Dictionary<string, PersonTime> people,
        CancellationToken cancellationToken
    )
    {
        var sql = new QuerySql(query);
        var rows = sql.Command(database, StatedTimeSql.Slots(sql, TimeKind.Measured))
            .StreamAsync<(string, DateTime, byte[])>(cancellationToken);
        var slots = new SlotUnion();
        string? user = null;
        await foreach (var (storedId, bucket, bits) in rows)
        {
            if (user != (query.UserId ?? storedId))
                EndUser();
            user = query.UserId ?? storedId;
            slots.Add(bucket, bits);
        }
        EndUser();

        void EndUser()
        {
            if (user is not null)
                people[user].AddBridged(slots.GetRuns(query.GapSeconds));
            slots.Clear();
        }
    }
}
