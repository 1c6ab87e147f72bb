using Pipeline.Hosting.Http;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Sinks.Queries;

namespace Pipeline.Sinks.EventQueries;

/// <summary>Selects events. A key is <c>data.FIELD</c>, or one of the event's own attributes.</summary>
/// <param name="Scope">The tenant, user, project, tool and bucket edges. No filter can widen them.</param>
/// <param name="Name">A custom event's name or an interaction's action, or null for any.</param>
sealed record EventQuery(MetricsQuery Scope, string? Name)
{
    public const int GroupKeysMax = 3,
        FiltersMax = 10,
        GroupsDefault = 100,
        GroupsMax = 10_000,
        ValuesMax = 20;

    public const string KeyNames =
            "data.FIELD, user_id, team, project_id, tool, version, task_id, session_id or event_type",
        FilterKeyNames = "data.FIELD, team, tool, version, task_id, session_id or event_type",
        TypeNames =
            "annotation, task_status, tool_efficiency, user_interaction, performance, error, backend_computation or custom";

    public static readonly EventType[] NamedTypes = [EventType.UserInteraction, EventType.Custom],
        AllTypes = [.. Enum.GetValues<EventType>().Except([EventType.None, EventType.Label])];

    /// <summary>The types to select from. No filter can widen them.</summary>
    public IReadOnlyList<EventType> Types { get; init; } = NamedTypes;

    /// <summary>The <c>data.FIELD</c> to measure, or null to count only.</summary>
    public string? Value
    {
        get => Values is [var first, ..] ? first : null;
        init => Values = value is null ? [] : [value];
    }

    /// <summary>The fields that an analysis reads from the same events. A series measures only the first.</summary>
    public IReadOnlyList<string> Values { get; init; } = [];

    public IReadOnlyList<string> GroupBy { get; init; } = [];

    /// <summary>How many groups get rows of their own.</summary>
    public int Groups { get; init; } = GroupsDefault;

    /// <summary>The statistic whose highest values over the whole window choose those groups.</summary>
    public string TopBy { get; init; } = "count";

    /// <summary>A series stops when it has more rows.</summary>
    public int RowsMax { get; init; } = int.MaxValue;

    /// <summary>All of them must match, but of a key's filters with <c>=</c>, one is enough.</summary>
    public IReadOnlyList<KeyFilter> Filters { get; init; } = [];

    /// <summary>The key whose different values are counted, if any.</summary>
    public string? Distinct { get; init; }

    /// <summary>The filters that an event must match to count toward its group's share.</summary>
    public IReadOnlyList<KeyFilter> Share { get; init; } = [];

    /// <summary>Whether the query returns single events, with all of their keys.</summary>
    public bool ReadsAllKeys { get; init; }

    /// <summary>Each use of a key, with the name of its parameter.</summary>
    public IEnumerable<KeyUse> KeyUses =>
        [
            .. Values.Select(key => new KeyUse("value", key)),
            .. GroupBy.Select(key => new KeyUse("group_by", key)),
            .. Filters.Select(filter => KeyUse.Of("filter", filter)),
            .. new[] { Distinct }.OfType<string>().Select(key => new KeyUse("distinct", key)),
            .. Share.Select(filter => KeyUse.Of("share", filter)),
        ];

    /// <summary>The types that the filters allow too.</summary>
    public EventType[] FilteredTypes
    {
        get
        {
            var filters = Filters.Where(filter => filter.Key == "event_type").ToLookup(f => f.IsEquality, f => f.Text);
            return
            [
                .. Types.Where(type =>
                    (!filters.Contains(true) || filters[true].Contains(type.Name()))
                    && !filters[false].Contains(type.Name())
                ),
            ];
        }
    }

    public short[] TypeNumbers => Array.ConvertAll(FilteredTypes, type => (short)type);

    /// <summary>Only counts the events of the scope, the types and the name.</summary>
    public EventQuery WithoutKeys() => new(Scope, Name) { Types = Types };

    /// <summary>All groups of the whole window, with only what <see cref="TopBy"/> needs.</summary>
    public EventQuery ForRanking() =>
        this with
        {
            Scope = Scope with { Edges = [Scope.Edges[0], Scope.Edges[^1]] },
            Value = NeedsValue(TopBy) ? Value : null,
            Distinct = TopBy == "distinct_count" ? Distinct : null,
            Share = TopBy == "share" ? Share : [],
            Groups = int.MaxValue,
            RowsMax = int.MaxValue,
        };

    public static bool NeedsValue(string statistic) => statistic is not ("count" or "share" or "distinct_count");

    /// <returns>The types that the parameter <c>type</c> selects. Empty if it is invalid.</returns>
    public static EventType[] ParseTypes(string? type) =>
        type is null ? NamedTypes : Array.FindAll(AllTypes, known => known.Name() == type);

    public static bool IsField(string key) =>
        key.StartsWith("data.", StringComparison.Ordinal) && IdRules.IsValid(key["data.".Length..]);

    public static bool IsFilterKey(string key) =>
        IsField(key) || key is "team" or "tool" or "version" or "task_id" or "session_id" or "event_type";

    public static bool IsKey(string key) => IsFilterKey(key) || key is "user_id" or "project_id";

    /// <param name="showsValues">
    /// Whether a message may quote a filter's value. It can be personal data, and the errors of jobs are stored.
    /// </param>
    /// <returns>The invalid parameter and a message that follows its name, or null if the query is valid.</returns>
    public (string Parameter, string Message)? Validate(bool showsValues = false)
    {
        if (Name is not null && !IdRules.IsValid(Name))
            return ("name", "must have 1 to 128 characters and no control characters.");
        if (Types.Count == 0)
            return ("type", $"must be {TypeNames}.");
        if (Name is not null && !Types.All(NamedTypes.Contains))
            return ("name", "is only for custom events and interactions. Use a filter, such as data.type=create.");
        if (Values.FirstOrDefault(key => !IsField(key)) is { } notField)
            return ("value", $"must be data.FIELD, such as data.points, but is {NearNames.Shown(notField)}.");
        if (Values.Count > ValuesMax || Values.Distinct().Count() < Values.Count)
            return ("value", $"takes up to {ValuesMax} different fields.");
        if (
            NeedsValue(TopBy) ? Value is null
            : TopBy == "share" ? Share.Count == 0
            : TopBy != "count" && Distinct is null
        )
            return (
                "top_by",
                $"is {TopBy}, which needs the parameter {(NeedsValue(TopBy) ? "value" : TopBy.Split('_')[0])}."
            );
        if (GroupBy.FirstOrDefault(key => !IsKey(key)) is { } unknown)
            return ("group_by", $"contains {NearNames.Shown(unknown)}. Use {KeyNames}.");
        if (GroupBy.Count > GroupKeysMax || GroupBy.Distinct().Count() < GroupBy.Count)
            return ("group_by", $"takes up to {GroupKeysMax} different keys.");
        if (Distinct is not null && !IsKey(Distinct))
            return ("distinct", $"contains {NearNames.Shown(Distinct)}. Use {KeyNames}.");
        return Validate(Filters, showsValues) is { } invalidFilter ? ("filter", invalidFilter)
            : Validate(Share, showsValues) is { } invalidShare ? ("share", invalidShare)
            : null;
    }

    static string? Validate(IReadOnlyList<KeyFilter> filters, bool showsValues)
    {
        if (filters.Count > FiltersMax || filters.Any(filter => filter.Value.Contains('\0')))
            return $"takes up to {FiltersMax} values, without NUL characters.";
        foreach (var filter in filters)
        {
            var key = NearNames.Shown(filter.Key);
            if (filter.Operator == "")
                return "must be a key, one of = != > >= < <=, and a value, such as data.sensor=front or data.ms>=1000.";
            if (!IsFilterKey(filter.Key))
                return $"contains {key}. Use {FilterKeyNames}. user_id and project_id are separate parameters.";
            if (filter.FindMistake(showsValues) is { } mistake)
                return mistake;
            if (filter.IsComparison && !IsField(filter.Key))
                return $"compares {key}, which is a text. Use = or != for it.";
            if (filter.IsComparison && filter.Number is null)
                return $"compares {key} with something that isn't a number. Write it like data.ms>=1000.";
            if (filter.Key == "event_type" && ParseTypes(filter.Text ?? "") is [])
                return $"takes the event_type {TypeNames}.";
        }
        return null;
    }

    /// <summary>The allowed values of the scope's keys.</summary>
    public Dictionary<string, string[]> GetScope()
    {
        Dictionary<string, string[]> allowed = [];
        if ((Scope.UserId is null ? Scope.IdsOfUsers : Scope.UserIds) is { } users)
            allowed["user_id"] = users;
        if (Scope.ProjectId is { } project)
            allowed["project_id"] = [project];
        if (Scope.Tool is { } tool)
            allowed["tool"] = [tool];
        return allowed;
    }

    /// <summary>An argument <c>p_conditions</c> of the SQL functions.</summary>
    public static string[] ToConditions(IEnumerable<KeyFilter> filters) =>
        [
            .. from filter in filters
            let value = filter.IsComparison ? filter.Number!.Value.ToString(CultureInfo.InvariantCulture) : filter.Value
            select (filter with { Value = value }).ToString(),
        ];
}

/// <param name="IsCompared">Whether a filter compares the key with a number.</param>
/// <param name="IsNullTest">Whether a filter only asks if the key has a value.</param>
sealed record KeyUse(string Parameter, string Key, bool IsCompared = false, bool IsNullTest = false)
{
    public static KeyUse Of(string parameter, KeyFilter filter) =>
        new(parameter, filter.Key, filter.IsComparison, filter.Value == "null");

    /// <summary>Whether only the key's numbers matter.</summary>
    public bool NeedsNumber => IsCompared || Parameter == "value";
}
