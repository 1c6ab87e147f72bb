using System.Text.Json.Serialization;
using Pipeline.Sinks.TrafficRules;

namespace Pipeline.Operations.TrafficRules;

/// <summary>A traffic rule as the API returns it.</summary>
sealed record StoredTrafficRule
{
    public required int Id { get; init; }

    /// <summary>pause, drop, sample or redirect.</summary>
    public required string Kind { get; init; }
    public required bool InForce { get; init; }
    public required string? Consumer { get; init; }
    public required string? Topic { get; init; }
    public required int? Partition { get; init; }
    public required string? Tenant { get; init; }
    public required string? UserId { get; init; }
    public required string? ProjectId { get; init; }
    public string? Type => EventType?.Name();
    public required string? Tool { get; init; }
    public required double? Keep { get; init; }

    /// <summary>The number of events that the rule dropped or redirected. Null for a pause.</summary>
    public required long? Events { get; init; }
    public required string? Reason { get; init; }
    public required string MadeBy { get; init; }
    public required DateTime MadeAt { get; init; }
    public required DateTime ExpiresAt { get; init; }
    public required DateTime? EndedAt { get; init; }
    public required string? EndedBy { get; init; }

    [JsonIgnore]
    public EventType? EventType { get; init; }
}

sealed record NewTrafficRule(TrafficRuleKind Kind, string MadeBy, TimeSpan Duration)
{
    public string? Consumer { get; init; }
    public string? Topic { get; init; }
    public int? Partition { get; init; }
    public EventFilter Filter { get; init; } = new(null, null, null, null, null);
    public double? Keep { get; init; }
    public string? Reason { get; init; }
}

/// <summary>Reads and writes <c>control.switches</c> for operators.</summary>
sealed class TrafficRuleStore(NpgsqlDataSource database)
{
    /// <summary>Every event is compared with every active rule.</summary>
    public const int ActiveMax = 100;

    const string IsActive = "ended_at IS NULL AND expires_at > clock_timestamp()";

    const string Columns = $"""
        id, kind, consumer, topic, partition, tenant, user_id, project_id, event_type, tool, keep, reason,
            made_by, made_at,
        expires_at, ended_at, ended_by, {IsActive} AS in_force,
        CASE WHEN kind <> 'pause'
            THEN (SELECT coalesce(sum(events), 0)::bigint FROM pipeline.switched w WHERE w.switch_id = s.id)
                END AS events
        """;

    /// <summary>Lists the newest 500 rules, newest first.</summary>
    /// <param name="all">Whether to include rules that have ended or expired.</param>
    public Task<List<StoredTrafficRule>> ListAsync(bool all, CancellationToken cancellationToken) =>
        database
            .Command($"SELECT {Columns} FROM control.switches s WHERE $1 OR {IsActive} ORDER BY id DESC LIMIT 500", all)
            .ToListAsync<StoredTrafficRule>(cancellationToken);

    /// <returns>Null if <see cref="ActiveMax"/> rules are already active.</returns>
    public Task<StoredTrafficRule?> AddAsync(NewTrafficRule rule, CancellationToken cancellationToken) =>
        database
            .NamedCommand(
                $"""
                INSERT INTO control.switches AS s (kind, consumer, topic, partition, tenant, user_id, project_id,
                    event_type, tool, keep, reason, made_by, expires_at)
                SELECT @kind, @consumer, @topic, @partition, @tenant, @userId, @projectId, @eventType, @tool, @keep,
                    @reason, @madeBy, clock_timestamp() + @duration
                WHERE (SELECT count(*) FROM control.switches WHERE {IsActive}) < {ActiveMax}
                RETURNING {Columns}
                """,
                new
                {
                    kind = rule.Kind.ToString().ToLowerInvariant(),
                    rule.Consumer,
                    rule.Topic,
                    rule.Partition,
                    rule.Filter.Tenant,
                    rule.Filter.UserId,
                    rule.Filter.ProjectId,
                    eventType = (short?)rule.Filter.Type,
                    rule.Filter.Tool,
                    rule.Keep,
                    rule.Reason,
                    rule.MadeBy,
                    rule.Duration,
                }
            )
            .FirstOrDefaultAsync<StoredTrafficRule>(cancellationToken);

    /// <summary>Ends an active rule. A rule that has already ended or expired is returned unchanged.</summary>
    /// <returns>Null if no rule has this id.</returns>
    public async Task<StoredTrafficRule?> EndAsync(int id, string endedBy, CancellationToken cancellationToken)
    {
        const string end =
            $"UPDATE control.switches SET ended_at = clock_timestamp(), ended_by = $2 WHERE id = $1 AND {IsActive}";
        await database.Command(end, id, endedBy).RunAsync(cancellationToken);
        return await database
            .Command($"SELECT {Columns} FROM control.switches s WHERE id = $1", id)
            .FirstOrDefaultAsync<StoredTrafficRule>(cancellationToken);
    }
}
