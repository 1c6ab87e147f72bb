using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.TrafficRules;

namespace Pipeline.Operations.TrafficRules;

/// <summary>The query parameters that describe a new traffic rule.</summary>
sealed class TrafficRuleQuery
{
    const int TextMax = 512;

    static readonly string[] Consumers =
    [
        "events-postgres",
        "events-influx",
        "analysis",
        "results-postgres",
        "mapping",
    ];

    [FromQuery(Name = "kind"), Description("pause, drop, sample or redirect.")]
    public string? Kind { get; init; }

    [FromQuery(Name = "consumer")]
    [Description("The consumer to pause: events-postgres, events-influx, analysis, results-postgres or mapping.")]
    public string? Consumer { get; init; }

    [FromQuery(Name = "topic"), Description("Pause only this topic.")]
    public string? Topic { get; init; }

    [FromQuery(Name = "partition"), Description("Pause only this partition of the topic.")]
    public int? Partition { get; init; }

    [FromQuery(Name = "tenant")]
    [Description(
        "Match only events of this tenant. Default: the X-Tenant header. Without either, the rule matches all tenants, "
            + "or the tenant default if user_id is set."
    )]
    public string? Tenant { get; init; }

    [FromQuery(Name = "user_id"), Description("Match only events of this user.")]
    public string? UserId { get; init; }

    [FromQuery(Name = "project_id"), Description("Match only events of this project.")]
    public string? ProjectId { get; init; }

    [FromQuery(Name = "type"), Description("Match only events of this type, such as performance.")]
    public string? Type { get; init; }

    [FromQuery(Name = "tool"), Description("Match only events of this tool.")]
    public string? Tool { get; init; }

    [FromQuery(Name = "keep"), Range(0, 1.0), Description("For sample: the fraction of events to store, such as 0.1.")]
    public double? Keep { get; init; }

    [FromQuery(Name = "minutes"), Range(1, 30 * 24 * 60)]
    [Description("The number of minutes until the rule expires, 1 to 43200. Default 1440 (one day).")]
    public int? Minutes { get; init; }

    [FromQuery(Name = "reason"), Description("A note for other operators.")]
    public string? Reason { get; init; }

    bool HasFilter => (Tenant ?? UserId ?? ProjectId ?? Type ?? Tool) is not null;

    TrafficRuleKind? ParsedKind =>
        Enum.GetNames<TrafficRuleKind>().Contains(Kind, StringComparer.OrdinalIgnoreCase)
            ? Enum.Parse<TrafficRuleKind>(Kind!, ignoreCase: true)
            : null;

    EventType? ParsedType => Type is null ? null : EventTypes.Parse(Encoding.UTF8.GetBytes(Type));

    public Problem? Validate()
    {
        (string, string?)[] texts =
        [
            ("topic", Topic),
            ("tenant", Tenant),
            ("user_id", UserId),
            ("project_id", ProjectId),
            ("tool", Tool),
            ("reason", Reason),
        ];
        foreach (var (name, text) in texts)
            if (text is not null && (text.Trim().Length is 0 or > TextMax || text.Any(char.IsControl)))
                return Problem.InvalidParameter(
                    name,
                    $"must have 1 to {TextMax} characters and no control characters."
                );
        return ParsedKind switch
        {
            null => Problem.InvalidParameter("kind", "must be pause, drop, sample or redirect."),
            TrafficRuleKind.Pause => ValidatePause(),
            _ => ValidateEventRule(),
        };
    }

    /// <summary>The query must be valid.</summary>
    public NewTrafficRule ToRule(Caller caller, string madeBy, Pseudonyms pseudonyms)
    {
        var rule = new NewTrafficRule(ParsedKind!.Value, madeBy, TimeSpan.FromMinutes(Minutes ?? 24 * 60))
        {
            Consumer = Consumer,
            Topic = Topic,
            Partition = Partition,
            Keep = Keep,
            Reason = Reason,
        };
        if (rule.Kind == TrafficRuleKind.Pause)
            return rule;
        // A user id identifies a person only within a tenant.
        var tenant = Tenant ?? (UserId is null ? caller.Shows : caller.ActsFor);
        // The rule must match the id that new events carry, which may be a pseudonym.
        var user = UserId is null ? null : pseudonyms.ForLookup(tenant!, IdText.Normal(UserId));
        var project = ProjectId is null ? null : IdText.Normal(ProjectId);
        return rule with { Filter = new EventFilter(tenant, user, project, ParsedType, Tool) };
    }

    Problem? ValidatePause()
    {
        if (!Consumers.Contains(Consumer))
            return Problem.InvalidParameter("consumer", $"must be one of {string.Join(", ", Consumers)}.");
        if (HasFilter || Keep is not null)
            return Problem.InvalidParameter(
                "kind",
                "pause applies to all records, so it cannot be combined with "
                    + "tenant, user_id, project_id, type, tool or keep."
            );
        return Partition is not null && Topic is null ? Problem.InvalidParameter("partition", "requires topic.") : null;
    }

    Problem? ValidateEventRule()
    {
        if ((Consumer ?? Topic) is not null || Partition is not null)
            return Problem.InvalidParameter("kind", "must be pause when consumer, topic or partition is set.");
        // To hold back all events, operators pause the consumer, which loses none.
        if (!HasFilter)
            return Problem.InvalidParameter(
                "tenant",
                "or user_id, project_id, type or tool is required to select events."
            );
        if (ParsedType == EventType.None)
        {
            var types = Enum.GetValues<EventType>().Where(t => t != EventType.None).Select(t => t.Name());
            return Problem.InvalidParameter("type", $"must be one of {string.Join(", ", types)}.");
        }
        if (ParsedKind != TrafficRuleKind.Sample)
            return Keep is null ? null : Problem.InvalidParameter("keep", "must be omitted unless kind is sample.");
        return Keep is > 0 and < 1
            ? null
            : Problem.InvalidParameter("keep", "must be greater than 0 and less than 1, such as 0.1.");
    }
}
