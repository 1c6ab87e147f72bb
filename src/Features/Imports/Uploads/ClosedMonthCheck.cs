using Pipeline.Features.Imports.Uploads.Rows;

namespace Pipeline.Features.Imports.Uploads;

/// <summary>Warns if a file changes work in a month whose pay is closed.</summary>
sealed class ClosedMonthCheck(NpgsqlDataSource database)
{
    const string Sql = """
        SELECT to_char(month, 'YYYY-MM') FROM control.pay_months WHERE tenant = $1
            AND (EXISTS (SELECT FROM unnest($2::timestamptz[]) AS at WHERE at >= starts_at AND at < ends_at)
                OR month = ANY ($3))
        ORDER BY month
        """;

    /// <summary>
    /// Event times are rounded down to 15 minutes. That never changes the month, because months start at a multiple of
    /// 15 minutes in every time zone.
    /// </summary>
    const long BucketTicks = 15 * TimeSpan.TicksPerMinute;

    readonly HashSet<DateTime> _buckets = [];

    /// <param name="events">Those that aren't stored yet.</param>
    public void Add(IEnumerable<ImportedEvent> events) =>
        _buckets.UnionWith(
            from e in events
            where e.Type != EventType.Label
            select new DateTime(e.At.UtcTicks / BucketTicks * BucketTicks, DateTimeKind.Utc)
        );

    /// <param name="replaced">The rows that a replacement changes or takes back.</param>
    public async Task WarnAsync(
        ImportSession session,
        IEnumerable<RowChange> replaced,
        CancellationToken cancellationToken
    )
    {
        DateOnly[] months = [.. replaced.Select(row => row.Date.AddDays(1 - row.Date.Day)).Distinct()];
        var closed = await database
            .Command(Sql, session.Tenant, _buckets.ToArray(), months)
            .ToListAsync<string>(cancellationToken);
        if (closed is not [])
            session.Warn(
                "closed_month",
                $"This file has work in a closed month: {string.Join(", ", closed)}. Closed statements stay as they "
                    + "are, and any change in pay appears as an adjustment in the next open month."
            );
    }
}
