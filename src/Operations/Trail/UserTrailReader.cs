using System.Text.Json.Serialization;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.IngestCounts;

namespace Pipeline.Operations.Trail;

/// <summary>A number of events that ended in the same state.</summary>
/// <param name="State">stored, waiting, dropped, dead_lettered or rejected.</param>
/// <param name="Count">Null if it could not be determined.</param>
/// <param name="Scope">
/// Whose events are counted: user (only this user's), rule (everyone's that a traffic rule matched) or tenant.
/// </param>
/// <param name="From">The start of the period that the events belong to, if known.</param>
/// <param name="To">The end of that period.</param>
sealed record UserTrailEntry(
    string State,
    long? Count,
    string Scope,
    DateTime? From = null,
    DateTime? To = null,
    string Detail = ""
)
{
    /// <summary>The project of stored events. Omitted for other entries.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ProjectId { get; init; }

    /// <summary>Omitted if the project has no name.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ProjectName { get; init; }
}

/// <param name="UserIds">Every id under which the user's events may be stored.</param>
/// <param name="IsTenantBound">Whether the caller must not learn anything about other tenants.</param>
sealed record UserTrailQuery(string Tenant, string[] UserIds, DateTime From, bool IsTenantBound);

/// <summary>Reads what PostgreSQL knows about the recent events of one user.</summary>
sealed class UserTrailReader(NpgsqlDataSource database, DeadLetterCipher? cipher = null)
{
    /// <summary>
    /// Includes events that were received in the window but are dated outside it, which is how a wrong clock hides
    /// work. An event can be dated up to a day after it was logged. Days in every time zone consist of whole 15-minute
    /// buckets.
    /// </summary>
    const string Stored = """
        SELECT 'stored' AS state, 'user' AS scope, 'project ' || project_id AS detail, n.name AS project_name, b.*
        FROM (SELECT project_id, count(*), min(occurred_at) AS "from", max(occurred_at) AS "to"
            FROM pipeline.events
            WHERE tenant = $1 AND user_id = ANY ($2) AND logged_at >= $3 - interval '1 day'
                AND (received_at >= $3 OR occurred_at >= $3)
            GROUP BY floor(extract(epoch FROM occurred_at) / 900), project_id) b
        LEFT JOIN control.names n ON n.tenant = $1 AND n.kind = 'project' AND n.id = project_id
        ORDER BY "from", project_id
        """;

    /// <summary>
    /// Dropped events are counted per rule. That is the user's count only if the rule names the user.
    /// </summary>
    const string Dropped = """
        SELECT 'dropped' AS state, CASE WHEN s.tenant IS NOT NULL OR NOT $4 THEN sum(w.events)::bigint END AS count,
            CASE WHEN s.user_id IS NULL THEN 'rule' ELSE 'user' END AS scope,
            s.made_at AS "from", least(s.ended_at, s.expires_at, now()) AS "to",
            concat_ws(', ', s.kind || ' rule ' || s.id,
                CASE WHEN s.tenant IS NOT NULL OR NOT $4 THEN 'project ' || s.project_id END,
                CASE WHEN s.ended_at IS NULL AND s.expires_at > now() THEN 'still active' END) AS detail
        FROM control.switches s JOIN pipeline.switched w ON w.switch_id = s.id
        WHERE s.kind IN ('drop', 'sample') AND coalesce(s.tenant, $1) = $1
            AND (s.user_id IS NULL OR s.user_id = ANY ($2))
            AND least(s.ended_at, s.expires_at) >= $3
        GROUP BY s.id HAVING sum(w.events) > 0 ORDER BY s.id
        """;

    const string CountedByIngest = $"""
        SELECT CASE kind WHEN '{IngestCount.ClientDropped}' THEN 'dropped' ELSE 'rejected' END AS state,
            sum(n)::bigint AS count, 'tenant' AS scope,
            min(bucket) AS "from", least(max(bucket) + interval '15 minutes', now()) AS "to",
            CASE kind WHEN '{IngestCount.ClientDropped}' THEN 'by clients, before sending'
                WHEN '{IngestCount.RejectedBatch}' THEN 'whole batches: ' || reason ELSE reason END AS detail
        FROM control.ingest_counts
        WHERE tenant = $1 AND bucket > $2 - interval '15 minutes' AND kind <> '{IngestCount.Reinterpreted}'
        GROUP BY kind, reason ORDER BY 2 DESC, 6
        """;

    /// <param name="zone">The time zone of the days by which stored events are counted.</param>
    public async Task<List<UserTrailEntry>> ReadAsync(
        UserTrailQuery query,
        TimeZoneInfo zone,
        CancellationToken cancellationToken
    )
    {
        var (tenant, users, from, isBound) = query;
        return
        [
            .. SumByDay(await ReadAsync(Stored, tenant, users, from), zone),
            .. await ReadAsync(Dropped, tenant, users, from, isBound),
            .. await ReadDeadLettersAsync(query, cancellationToken),
            .. await ReadAsync(CountedByIngest, tenant, from),
        ];

        Task<List<UserTrailEntry>> ReadAsync(string sql, params object?[] values) =>
            database.Command(sql, values).ToListAsync<UserTrailEntry>(cancellationToken);
    }

    static IEnumerable<UserTrailEntry> SumByDay(List<UserTrailEntry> buckets, TimeZoneInfo zone) =>
        buckets
            .GroupBy(b => (TimeZoneInfo.ConvertTimeFromUtc(b.From!.Value, zone).Date, b.ProjectId))
            .Select(day => day.First() with { Count = day.Sum(b => b.Count), To = day.Last().To });

    /// <summary>Omits dead letters that a redrive closed, because their events are stored.</summary>
    async Task<IEnumerable<UserTrailEntry>> ReadDeadLettersAsync(
        UserTrailQuery query,
        CancellationToken cancellationToken
    )
    {
        var filter = new DeadLetterFilter(
            "events-postgres",
            Tenant: query.Tenant,
            From: query.From,
            State: DeadLetterState.All,
            KnownTenantOnly: query.IsTenantBound
        )
        {
            UserIds = query.UserIds,
        };
        return (await UserDeadLetters.FindAsync(database, cipher, filter, cancellationToken))
            .Where(d => d.IsOpen || d.IsDiscarded)
            .GroupBy(d => $"{d.Reason}, {(d.IsOpen ? "open" : "discarded")}")
            .OrderBy(g => g.Key, StringComparer.Ordinal)
            .Select(g => new UserTrailEntry(
                "dead_lettered",
                g.Count(),
                "user",
                g.Min(d => d.LoggedAt),
                g.Max(d => d.LoggedAt),
                g.Key
            ));
    }
}
