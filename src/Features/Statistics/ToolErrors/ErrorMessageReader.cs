namespace Pipeline.Features.Statistics.ToolErrors;

/// <param name="Message"><c>data.message</c>. One of more than 200 characters is cut there, and ends with an ellipsis.</param>
/// <param name="Tools">The tools that reported it. An empty name stands for events without a tool.</param>
sealed record ErrorMessage(string Message, long Count, DateTime LastAt, IReadOnlyList<string> Tools);

/// <summary>Groups the latest error events of a window by their message.</summary>
sealed class ErrorMessageReader(NpgsqlDataSource database)
{
    const int EventBytesMax = 65_536,
        CharactersMax = 200,
        MessagesMax = 100;

    /// <summary>Other plans read a whole partition before they return its first row.</summary>
    const string UseIndexScans =
        "SELECT set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true)";

    internal int EventsMax { get; init; } = 5000;

    /// <param name="tool">Null for all tools, and empty for events without a tool.</param>
    /// <returns>The number of all errors in the window, and the most frequent messages.</returns>
    public async Task<(long Errors, List<ErrorMessage> Messages)> ReadAsync(
        MetricsQuery query,
        string? tool,
        CancellationToken cancellationToken
    )
    {
        var sql = new QuerySql(query);
        var errors = $" AND event_type = {(int)EventType.Error}{sql.And("coalesce(tool, '')", tool)}";
        // Events have no index by time. But activity knows how many errors a bucket has, and the offset of the batch
        // with the first one, so each search starts there and ends with the last one. A search for expired events would
        // never end early, so those buckets are skipped. ORDER BY would make it read all later weeks.
        var text = $"""
            WITH buckets AS (
                SELECT bucket, log_id, min(coalesce(since, 0)) AS first_offset, sum(events)::bigint AS n,
                    (sum(sum(events)) OVER (ORDER BY bucket DESC, log_id) - sum(events))::bigint AS newer
                FROM {sql.Activity(errors)} GROUP BY 1, 2)
            SELECT total.errors, e.* FROM (SELECT coalesce(sum(n), 0)::bigint AS errors FROM buckets) AS total
            LEFT JOIN (
                SELECT found.* FROM buckets b CROSS JOIN LATERAL (
                    SELECT coalesce(tool, '') AS tool, occurred_at,
                        CASE WHEN octet_length(value) <= {EventBytesMax} THEN value END AS value
                    FROM pipeline.events
                    WHERE log_id = b.log_id AND "offset" >= b.first_offset
                        AND logged_at >= b.bucket - {EventSql.MaxSkew}
                        AND occurred_at >= b.bucket AND occurred_at < b.bucket + interval '15 minutes'
                        {sql.And("tenant", query.Tenant)}{sql.AndProject()}{errors}
                    LIMIT greatest(0, least(b.n, {EventsMax} - b.newer))) AS found
                WHERE b.newer < {EventsMax} AND b.bucket >= (SELECT coalesce(max(rows_from), '-infinity')
                    FROM control.retention JOIN control.live USING (revision))
                ) AS e ON true
            """;
        var (total, found) = (0L, new List<(string Message, string Tool, DateTime At)>());
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        await session.Command(UseIndexScans).RunAsync(cancellationToken);
        await foreach (var row in sql.Command(session, text).StreamAsync<Row>(cancellationToken))
        {
            total = row.Errors;
            if (row.Value is not null && ReadMessage(row.Value) is { } message)
                found.Add((message, row.Tool!, row.OccurredAt!.Value));
        }
        var messages = found
            .GroupBy(error => error.Message)
            .Select(same => new ErrorMessage(
                same.Key,
                same.Count(),
                same.Max(error => error.At),
                [.. same.Select(error => error.Tool).Distinct().Order(StringComparer.Ordinal)]
            ))
            .OrderByDescending(message => message.Count)
            .ThenBy(message => message.Message, StringComparer.Ordinal);
        return (total, [.. messages.Take(MessagesMax)]);
    }

    static string? ReadMessage(byte[] value)
    {
        var parsed = default(ParsedEvent);
        if (EventParser.Parse(value, ref parsed).Exists || parsed[DataField.Message].Kind != JsonTokenType.String)
            return null;
        // The token excludes the quotes, which the JSON reader needs.
        var token = parsed[DataField.Message];
        var message = JsonSerializer.Deserialize<string>(parsed.Text(value).Slice(token.Start - 1, token.Length + 2))!;
        var start = string.Concat(message.EnumerateRunes().Take(CharactersMax));
        return start.Length < message.Length ? $"{start}…" : start;
    }

    sealed record Row(long Errors, string? Tool, DateTime? OccurredAt, byte[]? Value);
}
