using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Undo;
using Pipeline.Features.Imports.Uploads.Api;

namespace Pipeline.Features.Imports.Uploads.Earlier;

/// <summary>Sums up the imported work that no listed upload stored, such as that of webhooks.</summary>
sealed class EarlierWork(NpgsqlDataSource database)
{
    /// <summary>
    /// An SQL expression for the duration of the imported event <c>e</c>. It uses a regular expression, because a cast
    /// to JSON could fail.
    /// </summary>
    public const string DurationMs = """
        coalesce(substring(encode(e.value, 'escape') FROM '"duration":([0-9]{1,15}(?:[.][0-9]{1,6})?)')::float8, 0)
        """;

    const int ListedMax = 10_000;

    /// <summary>Sums the unlisted events by source, person and day.</summary>
    /// <remarks>
    /// The table <c>events</c> has no index by user or time, so the scan is narrowed in two ways: <c>activity</c> shows
    /// which Kafka partitions have the events, and an event never reaches Kafka more than about a day before its own
    /// time. The duration of an annotation that is longer than the heartbeat interval is skipped, because the table
    /// importer also reports that time as heartbeat events. For example, a row with one object and one hour is stored
    /// as a one-hour annotation and four 15-minute heartbeats.
    /// </remarks>
    static readonly string Select = $"""
        WITH logs AS (
            SELECT DISTINCT a.log_id FROM pipeline.members m CROSS JOIN LATERAL (
                SELECT DISTINCT log_id FROM pipeline.activity
                WHERE tenant = $1 AND user_id = m.user_id AND project_id = m.project_id
                    AND bucket > $2 - interval '15 minutes' AND bucket < $3
            ) a
            WHERE m.tenant = $1 AND (m.user_id = ANY ($4) AND m.project_id = $5) IS NOT FALSE
        )
        SELECT tool AS source, user_id, $7 + width_bucket(occurred_at, $6) - 1 AS date,
            round(sum(coalesce(grown_us / 1000.0, 0) + CASE WHEN event_type = {(int)EventType.Annotation}
                AND ms > {RowEvents.HeartbeatInterval.TotalMilliseconds} THEN 0 ELSE ms END)::numeric / 3600000, 4)::float8 AS hours,
            count(*) FILTER (WHERE is_object) AS objects, count(*) AS events
        FROM (
            SELECT tool, user_id, occurred_at, event_type, grown_us, {DurationMs} AS ms,
                event_type = {(int)EventType.Annotation} AND position('"type":"create"' IN value) > 0 AS is_object
            FROM pipeline.events e
            WHERE EXISTS (SELECT FROM logs) AND log_id = ANY (ARRAY(TABLE logs)) AND logged_at >= $2 - {EventSql.MaxSkew}
                AND tenant = $1 AND occurred_at >= $2 AND occurred_at < $3 AND tool IS NOT NULL
                AND (user_id = ANY ($4) AND project_id = $5) IS NOT FALSE AND {UndoRequests.IsUnlisted}
            OFFSET 0
        ) e
        GROUP BY 1, 2, 3 ORDER BY 1, 2, 3 LIMIT {ListedMax + 1}
        """;

    /// <param name="edges">The start of each day in the filter's range.</param>
    public async Task<EarlierList> ListAsync(
        WorkFilter filter,
        List<DateTime> edges,
        CancellationToken cancellationToken
    )
    {
        var firstDay = DateOnly.FromDateTime(TimeZoneInfo.ConvertTimeFromUtc(filter.From, filter.Zone));
        var select = database.Command(
            Select,
            filter.Tenant,
            filter.From,
            filter.To,
            filter.UserIds,
            filter.ProjectId,
            edges.ToArray(),
            firstDay
        );
        select.CommandTimeout = 120;
        var days = await select.ToListAsync<EarlierDay>(cancellationToken);
        return new([.. days.Take(ListedMax)], days.Count > ListedMax);
    }
}
