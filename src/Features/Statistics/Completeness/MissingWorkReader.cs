using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Envelopes;
using Pipeline.Sinks.IngestCounts;

namespace Pipeline.Features.Statistics.Completeness;

/// <summary>Finds work that was sent, but that a response doesn't count until someone acts.</summary>
sealed class MissingWorkReader(NpgsqlDataSource database, DeadLetterCipher? cipher = null)
{
    const int InspectedMax = 2000,
        MinorDeadLettersMax = 25;

    /// <summary>An event's duration, or a correction of its clock, can move its work into the window.</summary>
    static readonly TimeSpan Margin = TimeSpan.FromHours(1);

    /// <summary>
    /// The times of dropped events aren't recorded. So a rule counts while it is active, and afterwards for windows
    /// that ended at most seven days before it began. Few events arrive later than that.
    /// </summary>
    const string DroppedSql = """
        SELECT EXISTS (SELECT FROM control.switches s JOIN pipeline.switched w ON w.switch_id = s.id
            WHERE s.kind IN ('drop', 'sample') AND w.events > 0 AND (s.tenant = $1::text) IS NOT FALSE
                AND (s.user_id IS NULL OR cardinality($2::text[]) = 0 OR s.user_id = ANY ($2))
                AND (s.project_id = $3::text) IS NOT FALSE
                AND (s.event_type = ANY ($6)) IS NOT FALSE
                AND least(s.ended_at, s.expires_at) >= coalesce($4::timestamptz, now())
                AND (s.made_at - interval '7 days' < $5 OR least(s.ended_at, s.expires_at) > now()))
        """;

    /// <summary>The tenants and times of lost events are unknown, so an incident counts for every scope.</summary>
    public async Task<IEnumerable<IncompleteReason>> FindIncidentsAsync(CancellationToken cancellationToken)
    {
        const string sql = """
            SELECT DISTINCT kind = 'compaction' FROM control.incidents
            WHERE is_event_topic AND acknowledged_at IS NULL ORDER BY 1
            """;
        var rows = await database.Command(sql).ToListAsync<bool>(cancellationToken);
        return rows.Select(isCompaction =>
            isCompaction ? IncompleteReason.EventsCompacted : IncompleteReason.OpenIncident
        );
    }

    /// <summary>Whether a traffic rule dropped events of the scope. Without a query, only active rules count.</summary>
    public Task<bool> HasDroppedAsync(CompletenessScope scope, CancellationToken cancellationToken) =>
        database
            .Command(
                DroppedSql,
                scope.Tenant,
                scope.Query?.UserIds ?? [],
                scope.Query?.ProjectId,
                scope.Query?.Edges[0],
                scope.Until,
                Array.ConvertAll(scope.Types, type => (short)type)
            )
            .SingleAsync<bool>(cancellationToken);

    /// <summary>The tenant's events that Ingest rejected, or that their senders gave up, during the window.</summary>
    public Task<long> CountNotAcceptedAsync(MetricsQuery query, CancellationToken cancellationToken)
    {
        var sql = new QuerySql(query);
        var text = $"""
            SELECT coalesce(sum(n), 0)::bigint FROM control.ingest_counts
            WHERE {sql.InWindow("bucket")} AND kind IN ('{IngestCount.Rejected}', '{IngestCount.ClientDropped}')
                AND reason NOT IN ('{IngestCount.InvalidLabel}', '{IngestCount.InvalidCustomEvent}',
                    '{IngestCount.DroppedCustomEvents}')
            """;
        return sql.Command(database, text).SingleAsync<long>(cancellationToken);
    }

    /// <returns>Null if no open dead letter may hold work of the scope.</returns>
    public async Task<IncompleteReason?> FindDeadLettersAsync(
        CompletenessScope scope,
        CancellationToken cancellationToken
    )
    {
        const string totalSql = """
            SELECT coalesce(sum(n), 0)::bigint FROM pipeline.outcomes
            WHERE consumer = 'events-postgres' AND outcome IN ('stored', 'dead_lettered')
                AND (tenant = $1::text) IS NOT FALSE
            """;
        // Each row has at least one event, so the limit doesn't change the result.
        const string hasEventsSql = """
            SELECT coalesce(sum(events), 0) >= $3 FROM (SELECT events FROM pipeline.quality
                WHERE (tenant = $1::text) IS NOT FALSE AND (project_id = $2::text) IS NOT FALSE
                    AND outcome = 'stored' AND events > 0 LIMIT $3) AS q
            """;
        // A record of a mapped topic can't be read without its transform, so it may hold any work of its tenant.
        const string mappedSql = $"""
            SELECT count(*) FROM control.dead_letters
            WHERE consumer = '{MappedDeadLetters.Consumer}' AND closed_at IS NULL AND (tenant = $1::text) IS NOT FALSE
                AND (failed_first >= $2::timestamptz) IS NOT FALSE
            """;
        var count =
            await CountDeadLettersAsync(scope, cancellationToken)
            + await database
                .Command(mappedSql, scope.Tenant, scope.Query?.Edges[0].AddDays(-1))
                .SingleAsync<long>(cancellationToken);
        if (count == 0)
            return null;
        var total = await database.Command(totalSql, scope.Tenant).SingleAsync<long>(cancellationToken);
        // The counts may include projects and people that the caller must not learn about.
        var caller = scope.Http.Caller();
        return IncompleteReason.OpenDeadLetters with
        {
            Count = caller.SeesAllProjects ? count : null,
            Total = caller is { SeesAllProjects: true, UserId: null } ? Math.Max(count, total) : null,
            IsMinor =
                count <= MinorDeadLettersMax
                && await database
                    .Command(hasEventsSql, scope.Tenant, scope.Query?.ProjectId, count * 99)
                    .SingleAsync<bool>(cancellationToken),
        };
    }

    /// <summary>
    /// Events can arrive months late, so an open dead letter counts unless it is older than the window or its content
    /// rules it out. Those beyond the first <see cref="InspectedMax"/> count without being read.
    /// </summary>
    async Task<long> CountDeadLettersAsync(CompletenessScope scope, CancellationToken cancellationToken)
    {
        // An event's time can be up to a day after its receipt.
        var filter = new DeadLetterFilter(
            "events-postgres",
            Tenant: scope.Tenant,
            From: scope.Query?.Edges[0].AddDays(-1)
        )
        {
            KnownTenantOnly = scope.Http.Caller().Tenant is not null,
        };
        if (scope.Query is not { } query)
            return await Select("count(*)").SingleAsync<long>(cancellationToken);
        var (inspected, count) = (0, 0L);
        var first = Select(DeadLetterRow.Columns, $" ORDER BY failed_first LIMIT {InspectedMax}");
        await foreach (var deadLetter in DeadLetterRow.StreamAsync(first, cipher, cancellationToken))
        {
            inspected++;
            if (MayBeWorkOf(query, scope.Types, deadLetter))
                count++;
        }
        return inspected < InspectedMax
            ? count
            : count + Math.Max(0, await Select("count(*)").SingleAsync<long>(cancellationToken) - inspected);

        NpgsqlCommand Select(string columns, string end = "")
        {
            var command = database.CreateCommand();
            var where = new WhereClause(command.Parameters);
            filter.AddTo(where);
            where.Compare("reason <>", new EventFault(FaultReason.InvalidLabel).Code);
            command.CommandText = $"SELECT {columns} FROM pipeline.dead_letters{where}{end}";
            return command;
        }
    }

    /// <summary>
    /// A submission never gets a verdict if a later one replaced it, or if its task was reopened or deleted. A returned
    /// task can still have other annotators' submissions to review.
    /// </summary>
    public Task<long> CountAwaitingReviewAsync(MetricsQuery query, CancellationToken cancellationToken)
    {
        var sql = new QuerySql(query);
        var text = $"""
            SELECT count(*) FROM pipeline.task_outcomes o
            WHERE {sql.InWindow("at")}{sql.AndUser()}{sql.AndUsers("user_id")}{sql.AndProject()}
                AND outcome IS NULL AND {PeopleSql.IsPerson("user_id")}
                AND EXISTS (SELECT FROM pipeline.task_states s
                    WHERE (s.tenant, s.project_id, s.task_id) = (o.tenant, o.project_id, o.task_id)
                        AND s.state IN ({(int)TaskPhase.Submitted}, {(int)TaskPhase.Returned}))
                AND NOT EXISTS (SELECT FROM pipeline.task_outcomes l
                    WHERE (l.tenant, l.project_id, l.task_id) = (o.tenant, o.project_id, o.task_id)
                        AND l.n > o.n AND l.submission_id IS NOT DISTINCT FROM o.submission_id)
            """;
        return sql.Command(database, text).SingleAsync<long>(cancellationToken);
    }

    /// <summary>A field that is missing or unreadable rules nothing out.</summary>
    static bool MayBeWorkOf(MetricsQuery query, EventType[] types, StoredDeadLetter deadLetter)
    {
        if (
            query.UserId is not null
            && DeadLetterUser.From(deadLetter).UserId is { Length: > 0 } user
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
        if (EventTypes.Peek(content) is not EventType.None and var type && !types.Contains(type))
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
