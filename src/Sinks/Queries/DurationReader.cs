namespace Pipeline.Sinks.Queries;

/// <summary>Reads individual durations from stored events. No index supports this, so it scans whole weeks.</summary>
sealed class DurationReader(NpgsqlDataSource database)
{
    /// <summary>
    /// The condition on <c>logged_at</c> lets PostgreSQL skip earlier weeks. An event's time is at most 25 hours after
    /// its Kafka timestamp.
    /// </summary>
    const string Sql = $"""
        SELECT value, grown_us, occurred_at FROM pipeline.events
        WHERE tenant = $1 AND event_type = 1
            AND ($2::text IS NULL OR project_id = $2) AND (cardinality($3::text[]) = 0 OR user_id = ANY ($3))
            AND occurred_at >= $4 AND occurred_at < $5 AND logged_at >= $4 - {EventSql.MaxSkew}
            AND grown_us IS DISTINCT FROM 0
        ORDER BY occurred_at, event_id LIMIT $6
        """;

    sealed record Row(byte[] Value, long? GrownUs, DateTime OccurredAt);

    /// <summary>
    /// Reads the durations of annotation events in milliseconds, in the order in which the events occurred. For a
    /// running total, the duration is its increase. A duration that is marked as unknown is NaN.
    /// </summary>
    public async Task<(DateTime OccurredAt, double Ms)[]> ReadAsync(
        MetricsQuery query,
        int limit,
        CancellationToken cancellationToken
    )
    {
        var command = database.Command(
            Sql,
            query.Tenant,
            query.ProjectId,
            query.UserIds,
            query.Edges[0],
            query.Edges[^1],
            limit
        );
        command.CommandTimeout = 0;
        return await command
            .StreamAsync<Row>(cancellationToken)
            .Select(row => (row.OccurredAt, row.GrownUs / 1000.0 ?? ParseDurationMs(row.Value)))
            .ToArrayAsync(cancellationToken);
    }

    /// <summary>Uses the event parser, because clients may send a number as a string.</summary>
    static double ParseDurationMs(byte[] value)
    {
        var parsed = default(ParsedEvent);
        var fault = EventParser.Parse(value, ref parsed);
        return fault.Exists
            ? throw new InvalidDataException($"A stored event cannot be read: {fault.Detail}")
            : parsed.DurationMs(parsed.Text(value));
    }
}
