using System.Text;
using System.Text.Json;
using Pipeline.Contracts.Events;
using Pipeline.Contracts.Ids;
using Pipeline.Reporting.Queries;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Envelopes;
using Pipeline.Sinks.IngestCounts;

namespace Pipeline.Reporting.People;

/// <summary>Finds events that were sent but not stored, and that may be work of a timesheet.</summary>
sealed class MissingWorkReader(NpgsqlDataSource database, DeadLetterCipher? cipher = null)
{
    const int InspectedMax = 2000;

    /// <summary>An event's duration, or a correction of its clock, can move its work into the window.</summary>
    static readonly TimeSpan Margin = TimeSpan.FromHours(1);

    /// <summary>
    /// The times of dropped events aren't recorded. So a rule counts while it is active, and afterwards for windows
    /// that ended at most seven days before it began, which is how long the tracker keeps unsent events.
    /// </summary>
    static readonly string DroppedSql = $"""
        SELECT EXISTS (SELECT FROM control.switches s JOIN pipeline.switched w ON w.switch_id = s.id
            WHERE s.kind IN ('drop', 'sample') AND w.events > 0 AND coalesce(s.tenant, $1) = $1
                AND (s.user_id IS NULL OR cardinality($2::text[]) = 0 OR s.user_id = ANY ($2))
                AND (s.project_id = $3::text) IS NOT FALSE
                AND (s.event_type <= {(int)EventType.UserInteraction}) IS NOT FALSE
                AND least(s.ended_at, s.expires_at) >= $4
                AND (s.made_at - interval '7 days' < $5 OR least(s.ended_at, s.expires_at) > now()))
        """;

    /// <summary>Whether a traffic rule dropped events that may be work of the query.</summary>
    public Task<bool> HasDroppedAsync(MetricsQuery query, CancellationToken cancellationToken) =>
        database
            .Command(DroppedSql, query.Tenant, query.UserIds, query.ProjectId, query.Edges[0], query.Edges[^1])
            .SingleAsync<bool>(cancellationToken);

    /// <summary>The tenant's events that Ingest rejected, or that their senders gave up, during the window.</summary>
    public Task<long> CountNotAcceptedAsync(MetricsQuery query, CancellationToken cancellationToken)
    {
        var sql = new QuerySql(query);
        var text = $"""
            SELECT coalesce(sum(n), 0)::bigint FROM control.ingest_counts
            WHERE {sql.InWindow("bucket")} AND kind IN ('{IngestCount.Rejected}', '{IngestCount.ClientDropped}')
            """;
        return sql.Command(database, text).SingleAsync<long>(cancellationToken);
    }

    /// <summary>
    /// Events can arrive months late, so an open dead letter counts unless it is older than the window or its content
    /// rules it out. Those beyond the first <see cref="InspectedMax"/> count without being read.
    /// </summary>
    public async Task<long> CountDeadLettersAsync(
        MetricsQuery query,
        bool isTenantBound,
        CancellationToken cancellationToken
    )
    {
        // An event's time can be up to a day after its receipt.
        var filter = new DeadLetterFilter("events-postgres", Tenant: query.Tenant, From: query.Edges[0].AddDays(-1))
        {
            KnownTenantOnly = isTenantBound,
        };
        var (inspected, count) = (0, 0L);
        var first = Select(DeadLetterRow.Columns, $" ORDER BY failed_first LIMIT {InspectedMax}");
        await foreach (var deadLetter in DeadLetterRow.StreamAsync(first, cipher, cancellationToken))
        {
            inspected++;
            if (MayBeWorkOf(query, deadLetter))
                count++;
        }
        return inspected < InspectedMax
            ? count
            : count + Math.Max(0, await Select("count(*)").SingleAsync<long>(cancellationToken) - inspected);

        NpgsqlCommand Select(string columns, string end = "")
        {
            var command = database.CreateCommand();
            var where = new Conditions(command.Parameters);
            filter.AddTo(where);
            command.CommandText = $"SELECT {columns} FROM pipeline.dead_letters{where}{end}";
            return command;
        }
    }

    /// <summary>A field that is missing or unreadable rules nothing out.</summary>
    static bool MayBeWorkOf(MetricsQuery query, StoredDeadLetter deadLetter)
    {
        if (
            query.UserId is not null
            && DeadLetterUser.Of(deadLetter).UserId is { Length: > 0 } user
            && !query.UserIds.Contains(IdText.Normal(user))
        )
            return false;
        if (deadLetter.Value is null || DeadLetterUser.IsUnsafeToParse(deadLetter.Reason))
            return true;
        ParsedEvent parsed = default;
        var content = RecordParser
            .Parse(deadLetter.Value, deadLetter.Headers.Select(h => h.ToPair()), ref parsed)
            .Event;
        var text = parsed.Text(content);
        if (parsed.Type > EventType.UserInteraction)
            return false;
        if (
            query.ProjectId is not null
            && Read(parsed.ProjectId, text) is { IsEmpty: false } project
            && IdText.Normal(Encoding.UTF8.GetString(project)) != query.ProjectId
        )
            return false;
        if (!Rfc3339.TryParse(Read(parsed.TimestampToken, text), out var microseconds))
            return true;
        var sinceEpoch = TimeSpan.FromMicroseconds(microseconds);
        bool IsBetween(DateTime from, DateTime to) =>
            sinceEpoch >= from - DateTime.UnixEpoch - Margin && sinceEpoch < to - DateTime.UnixEpoch + Margin;
        // An impossible time comes from a wrong clock.
        return IsBetween(query.Edges[0], query.Edges[^1])
            || !IsBetween(TimeLimits.Beginning, deadLetter.LoggedAt.AddDays(1));
    }

    /// <returns>Empty unless the token is a string without escapes.</returns>
    static ReadOnlySpan<byte> Read(Token token, ReadOnlySpan<byte> text) =>
        token.Kind == JsonTokenType.String && !token.Raw(text).Contains((byte)'\\') ? token.Raw(text) : default;
}
