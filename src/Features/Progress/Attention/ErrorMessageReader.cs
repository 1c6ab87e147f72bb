namespace Pipeline.Features.Progress.Attention;

/// <summary>Finds the most frequent message among the latest error events.</summary>
sealed class ErrorMessageReader(NpgsqlDataSource database)
{
    const int EventsPerPartition = 200,
        EventBytesMax = 65_536,
        CharactersMax = 200;

    /// <param name="tool">Null for all tools.</param>
    /// <returns>Null if the window has no stored error event.</returns>
    public async Task<string?> ReadAsync(MetricsQuery query, string? tool, CancellationToken cancellationToken)
    {
        var sql = new QuerySql(query);
        var errors = $" AND event_type = {(int)EventType.Error}{sql.And("tool", tool)}";
        // Events have no index by time, but a row of activity knows the offset of the batch that created it.
        var text = $"""
            SELECT e.value FROM (
                SELECT log_id, min(coalesce(since, 0)) AS first_offset FROM {sql.Activity(errors)} GROUP BY 1) AS l
            CROSS JOIN LATERAL (
                SELECT value FROM pipeline.events
                WHERE log_id = l.log_id AND "offset" >= l.first_offset AND {sql.InWindow("occurred_at")}
                    {sql.AndProject()}{errors} AND octet_length(value) <= {EventBytesMax}
                ORDER BY "offset" DESC LIMIT {EventsPerPartition}) AS e
            """;
        var messages = await sql.Command(database, text)
            .StreamAsync<byte[]>(cancellationToken)
            .Select(MessageOf)
            .ToListAsync(cancellationToken);
        return messages
            .Where(message => message.Length > 0)
            .CountBy(message => message)
            .OrderByDescending(count => count.Value)
            .ThenBy(count => count.Key, StringComparer.Ordinal)
            .Select(count => count.Key)
            .FirstOrDefault();
    }

    static string MessageOf(byte[] value)
    {
        var parsed = default(ParsedEvent);
        if (EventParser.Parse(value, ref parsed).Exists || parsed[DataField.Message].Kind != JsonTokenType.String)
            return "";
        // The token excludes the quotes, which the JSON reader needs.
        var token = parsed[DataField.Message];
        var message = JsonSerializer.Deserialize<string>(parsed.Text(value).Slice(token.Start - 1, token.Length + 2))!;
        return string.Concat(message.EnumerateRunes().Take(CharactersMax));
    }
}
