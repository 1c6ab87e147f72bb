using NpgsqlTypes;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Outcomes;

namespace Pipeline.Features.Statistics.Quality;

/// <summary>
/// Computes the data quality of one user from stored events and dead letters, because the aggregates have no user.
/// </summary>
sealed class UserQuality(
    NpgsqlDataSource database,
    DeadLetterCipher? cipher,
    MetricsQuery query,
    List<QualitySums> buckets
)
{
    /// <summary>The condition on <c>logged_at</c> lets PostgreSQL skip the partitions of earlier weeks.</summary>
    const string Sql = """
        SELECT received_at, occurred_at, event_id, value, header, attempt_sent_at_ms, grown_us FROM pipeline.events
        WHERE tenant = $1 AND user_id = ANY ($2) AND ($3 IS NULL OR project_id IN ($3, $4))
            AND received_at >= $5 AND received_at < $6 AND logged_at >= $5 - interval '1 day'
        """;

    sealed record Row(
        DateTime ReceivedAt,
        DateTime OccurredAt,
        Guid EventId,
        byte[] Value,
        byte[]? Header,
        long? AttemptSentAtMs,
        long? GrownUs
    );

    readonly List<DateTime> _edges = [.. query.Edges];

    public async Task AddAsync(CancellationToken cancellationToken)
    {
        await AddEventsAsync(cancellationToken);
        // Dead letters have no project.
        if (query.ProjectId is not null)
            return;
        var filter = new DeadLetterFilter(
            "events-postgres",
            Tenant: query.Tenant,
            // A record fails after it is logged. The extra day allows for wrong clocks.
            From: _edges[0].AddDays(-1),
            State: DeadLetterState.All,
            KnownTenantOnly: true
        )
        {
            UserIds = query.UserIds,
        };
        foreach (var deadLetter in await UserDeadLetters.FindAsync(database, cipher, filter, cancellationToken))
            if (deadLetter.LoggedAt >= _edges[0] && deadLetter.LoggedAt < _edges[^1])
                BucketOf(deadLetter.LoggedAt).DeadLetters.Increase(deadLetter.Reason);
    }

    async Task AddEventsAsync(CancellationToken cancellationToken)
    {
        var longest = await new MaxDurationStore(database).ReadAsync(cancellationToken);
        var rules = new CountingRules(longest.TotalMilliseconds);
        var command = database.Command(
            Sql,
            (query.Tenant, NpgsqlDbType.Text),
            (query.UserIds, NpgsqlDbType.Array | NpgsqlDbType.Text),
            (query.ProjectId, NpgsqlDbType.Text),
            (query.RawProjectId, NpgsqlDbType.Text),
            (_edges[0], NpgsqlDbType.TimestampTz),
            (_edges[^1], NpgsqlDbType.TimestampTz)
        );
        await foreach (var stored in command.StreamAsync<Row>(cancellationToken))
            AddEvent(stored, rules);
    }

    void AddEvent(Row stored, CountingRules rules)
    {
        var sums = BucketOf(stored.ReceivedAt);
        var (receivedUs, occurredUs) = (stored.ReceivedAt.ToUnixUs(), stored.OccurredAt.ToUnixUs());
        sums.Received++;
        sums.Late += receivedUs - occurredUs > QualityStatement.LateThresholdUs ? 1 : 0;

        var sentAtMs =
            stored.Header is { } header && IngestHeader.TryParse(header, out var ingest) ? ingest!.SentAtMs : null;
        if ((sentAtMs ?? stored.AttemptSentAtMs) is { } sent)
            sums.Deliveries.Add(Math.Abs(receivedUs - (sent * 1000)));

        var value = stored.Value;
        ParsedEvent parsed = default;
        if (EventParser.Parse(value, ref parsed).Exists)
            return;
        var occasion = new EventContext(0, stored.EventId, occurredUs, receivedUs, 0, query.Tenant, null, default)
        {
            IncreaseUs = stored.GrownUs,
        };
        var row = EventRowFactory.Create(parsed, value, occasion, Encoding.UTF8.GetString);
        sums.Skewed += parsed.TimestampUs != occurredUs ? 1 : 0;
        sums.Outliers += !double.IsNaN(row.DurationMs) && !rules.TryConvertDuration(row.DurationMs, out _) ? 1 : 0;
        foreach (var note in row.Notes ?? [])
            sums.ReadOtherwise.Increase(note.Code);
    }

    QualitySums BucketOf(DateTime time) => buckets[_edges.BinarySearch(time) is var i && i >= 0 ? i : ~i - 1];
}
