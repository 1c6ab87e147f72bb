using Pipeline.Sinks.Offsets;

namespace Pipeline.Sinks.TrafficRules;

/// <param name="Remaining">Measured by PostgreSQL's clock, so the hosts' clocks don't have to agree.</param>
readonly record struct ActiveRule<T>(T Rule, TimeSpan Remaining);

/// <summary>Reads the active traffic rules for consumers, and the previously applied rules for replays.</summary>
sealed class TrafficRuleReader(NpgsqlDataSource database)
{
    public const string AnyActive =
        "EXISTS (SELECT FROM control.switches WHERE ended_at IS NULL AND expires_at > now())";

    const string Columns = "s.id, s.kind, s.tenant, s.user_id, s.project_id, s.event_type, s.tool, s.keep";

    const string SelectActive = $"""
        SELECT {Columns}, s.consumer, s.topic, s.partition, s.expires_at - clock_timestamp() AS remaining
        FROM control.switches s WHERE s.ended_at IS NULL AND s.expires_at > clock_timestamp() ORDER BY s.id
        """;

    const string SelectRanges = $"""
        SELECT {Columns}, w.from_offset, w.to_offset
        FROM pipeline.switched w JOIN pipeline.offsets o USING (log_id) JOIN control.switches s ON s.id = w.switch_id
        WHERE o.consumer = 'events-postgres' AND o.topic_id = $1 AND o.partition = $2
            AND w.from_offset < $4 AND w.to_offset > $3
        ORDER BY s.id, w.from_offset
        """;

    public async Task<(
        IReadOnlyList<ActiveRule<EventRule>> Events,
        IReadOnlyList<ActiveRule<PauseRule>> Pauses
    )> ReadAsync(CancellationToken cancellationToken)
    {
        var (events, pauses) = (new List<ActiveRule<EventRule>>(), new List<ActiveRule<PauseRule>>());
        foreach (var row in await database.Command(SelectActive).ToListAsync<Row>(cancellationToken))
            if (row.Consumer is null)
                events.Add(new(row.ToEventRule(), row.Remaining));
            else
                pauses.Add(new(new PauseRule(row.Id, row.Consumer, row.Topic, row.Partition), row.Remaining));
        return (events, pauses);
    }

    /// <summary>Reads which rules the live revision applied between two offsets.</summary>
    public async Task<IReadOnlyList<TrafficRuleRange>> ReadRangesAsync(
        ConsumerPartition source,
        long from,
        long to,
        CancellationToken cancellationToken
    )
    {
        var rows = await database
            .Command(SelectRanges, source.TopicId, source.Partition, from, to)
            .ToListAsync<Row>(cancellationToken);
        return rows.ConvertAll(r =>
            new TrafficRuleRange(r.ToEventRule(), r.FromOffset, r.ToOffset).Intersect(from, to)
        );
    }

    sealed record Row(
        int Id,
        TrafficRuleKind Kind,
        string? Tenant,
        string? UserId,
        string? ProjectId,
        EventType? EventType,
        string? Tool,
        double? Keep
    )
    {
        public string? Consumer { get; init; }
        public string? Topic { get; init; }
        public int? Partition { get; init; }
        public TimeSpan Remaining { get; init; }
        public long FromOffset { get; init; }
        public long ToOffset { get; init; }

        public EventRule ToEventRule() => new(Id, Kind, new(Tenant, UserId, ProjectId, EventType, Tool), Keep ?? 0);
    }
}
