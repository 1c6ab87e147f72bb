using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.IngestCounts;
using Pipeline.Sinks.Postgres.Events.Outcomes;

namespace Pipeline.Features.Statistics.Quality;

/// <summary>
/// Reads data quality from the aggregates. It streams the rows, so it holds only the result in memory.
/// </summary>
sealed class QualityReader(NpgsqlDataSource database, DeadLetterCipher? cipher = null)
{
    const int WordsMax = 500;

    static readonly TimeSpan SessionGap = TimeSpan.FromSeconds(TimeLimits.SessionGapSeconds),
        Hour = TimeSpan.FromHours(1);

    sealed record OutcomeRow(
        int Bucket,
        string Outcome,
        long Events,
        long Late,
        long Skewed,
        long Outliers,
        byte[]? Deliveries
    );

    sealed record CountRow(int Bucket, string Reason, long Count, string? Kind = null);

    sealed record SlotRow(string UserId, DateTime Bucket, bool IsPerformance, byte[] Slots);

    /// <param name="query">Without a user and a project, it selects the whole tenant.</param>
    /// <returns>The sums of each bucket.</returns>
    public async Task<IReadOnlyList<QualitySums>> ReadAsync(MetricsQuery query, CancellationToken cancellationToken)
    {
        var buckets = query.Edges.Skip(1).Select(_ => new QualitySums()).ToList();
        if (query.UserId is not null)
            await new UserQuality(database, cipher, query, buckets).AddAsync(cancellationToken);
        else
        {
            await AddOutcomesAsync(query, buckets, cancellationToken);
            await AddReadingsAsync(query, buckets, cancellationToken);
            if (query.ProjectId is null)
                await AddIngestCountsAsync(query, buckets, cancellationToken);
        }
        await AddSessionsAsync(query, buckets, cancellationToken);
        return buckets;
    }

    /// <summary>
    /// Reads the unknown words of the UTC days that the window overlaps, most frequent first. The limit per day that
    /// each partition applies is applied again to their total.
    /// </summary>
    public async Task<IReadOnlyList<UnknownWord>> ReadWordsAsync(
        MetricsQuery query,
        CancellationToken cancellationToken
    )
    {
        var sql = new QuerySql(query);
        var text = $"""
            SELECT project_id, field, word, sum(n)::bigint AS events FROM (
                SELECT project_id, field, word, sum(events) AS n,
                    row_number() OVER (PARTITION BY project_id, day ORDER BY sum(events) DESC, field, word) AS place
                FROM pipeline.unknown_words WHERE tenant = {sql.Bind(query.Tenant)}{sql.AndProject()}
                    AND day + interval '1 day' > {sql.Bind(query.Edges[0])} AND day < {sql.Bind(query.Edges[^1])}
                GROUP BY project_id, day, field, word) AS words
            WHERE place <= {ParserNoteStatements.MaxWordsSql} GROUP BY 1, 2, 3 ORDER BY 4 DESC, 1, 2, 3 LIMIT {WordsMax}
            """;
        return await sql.Command(database, text).ToListAsync<UnknownWord>(cancellationToken);
    }

    /// <summary>The rows are not aggregated in SQL, because the concatenated histogram would be unbounded.</summary>
    async Task AddOutcomesAsync(MetricsQuery query, List<QualitySums> buckets, CancellationToken cancellationToken)
    {
        var sql = new QuerySql(query);
        var text = $"""
            SELECT {sql.BucketOf("bucket")} AS bucket, outcome, events, late, skewed, outliers, deliveries
            FROM pipeline.quality WHERE {sql.InWindow("bucket")}{sql.AndProject()}
            """;
        await foreach (var row in sql.Command(database, text).StreamAsync<OutcomeRow>(cancellationToken))
        {
            var sums = buckets[row.Bucket];
            if (row.Outcome == "duplicate")
                sums.Duplicates += row.Events;
            else if (row.Outcome != "stored")
                sums.DeadLetters.Increase(row.Outcome, row.Events);
            else
            {
                sums.Received += row.Events;
                sums.Late += row.Late;
                sums.Skewed += row.Skewed;
                sums.Outliers += row.Outliers;
                sums.Deliveries.Add(row.Deliveries);
            }
        }
    }

    async Task AddReadingsAsync(MetricsQuery query, List<QualitySums> buckets, CancellationToken cancellationToken)
    {
        var sql = new QuerySql(query);
        var text = $"""
            SELECT {sql.BucketOf("bucket")} AS bucket, code AS reason, sum(events)::bigint AS count
            FROM pipeline.readings WHERE {sql.InWindow("bucket")}{sql.AndProject()} GROUP BY 1, 2
            """;
        await foreach (var row in sql.Command(database, text).StreamAsync<CountRow>(cancellationToken))
            buckets[row.Bucket].ReadOtherwise.Increase(row.Reason, row.Count);
    }

    async Task AddIngestCountsAsync(MetricsQuery query, List<QualitySums> buckets, CancellationToken cancellationToken)
    {
        var sql = new QuerySql(query);
        var text = $"""
            SELECT {sql.BucketOf("bucket")} AS bucket, kind, reason, sum(n)::bigint AS count
            FROM control.ingest_counts WHERE {sql.InWindow("bucket")} GROUP BY 1, 2, 3
            """;
        await foreach (var row in sql.Command(database, text).StreamAsync<CountRow>(cancellationToken))
        {
            var sums = buckets[row.Bucket];
            if (row.Kind == IngestCount.ClientDropped)
                sums.ClientDropped += row.Count;
            else if (row.Kind == IngestCount.Reinterpreted)
                sums.ReadOtherwise.Increase(row.Reason, row.Count);
            else
                (row.Kind == IngestCount.Rejected ? sums.Rejected : sums.RefusedBatches).Increase(
                    row.Reason,
                    row.Count
                );
        }
    }

    /// <summary>
    /// Reads the window, and then rereads the users whose last session continues past it. The extension doubles each
    /// time.
    /// </summary>
    async Task AddSessionsAsync(MetricsQuery query, List<QualitySums> buckets, CancellationToken cancellationToken)
    {
        var coverage = new SessionCoverage(query.Edges);
        var to = query.Edges[^1] + Hour;
        for (var step = Hour; ; step *= 2)
        {
            var sql = new QuerySql(query);
            var text = $"""
                SELECT {sql.Person("user_id")} AS user_id, bucket, event_type = 5 AS is_performance,
                    substring(bit_send(bit_or(slots)) FROM 5) AS slots
                FROM {sql.Activity(query.Edges[0] - SessionGap - Hour, to)} GROUP BY 1, 2, 3 ORDER BY 1, 2
                """;
            await foreach (var row in sql.Command(database, text).StreamAsync<SlotRow>(cancellationToken))
                coverage.Add(row.UserId, row.Bucket, row.IsPerformance, row.Slots, to);
            coverage.EndUser(to);
            if (coverage.Open.Count == 0)
                break;
            query = query with { Users = [.. coverage.Open] };
            coverage.Open.Clear();
            to += step;
        }
        foreach (var (i, sums) in buckets.Index())
            (sums.Sessions, sums.SessionsWithPerformance) = (coverage.Sessions[i], coverage.Covered[i]);
    }
}
