using Pipeline.Hosting.Http;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Sinks.Queries;

namespace Pipeline.Sinks.NamedEvents;

/// <summary>Selects named events. A key is <c>data.FIELD</c>, or one of the event's own attributes.</summary>
/// <param name="Scope">The tenant, user, project and bucket edges.</param>
/// <param name="Name">Null to list all names.</param>
sealed record NamedEventQuery(MetricsQuery Scope, string? Name)
{
    public const int GroupKeysMax = 3,
        FiltersMax = 10;

    /// <summary>The limit of <c>internal_event_groups</c>, for messages.</summary>
    public const int GroupsMax = 100;

    public const string KeyNames = "data.FIELD, user_id, project_id, tool, version, task_id, session_id or event_type",
        FilterKeyNames = "data.FIELD, tool, version, task_id, session_id or event_type";

    /// <summary>The <c>data.FIELD</c> to measure, or null to count only.</summary>
    public string? Value { get; init; }

    public IReadOnlyList<string> GroupBy { get; init; } = [];

    /// <summary>All of them must match. Users and projects are chosen only by <see cref="Scope"/>.</summary>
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
            .. new[] { Value }.OfType<string>().Select(key => new KeyUse("value", key)),
            .. GroupBy.Select(key => new KeyUse("group_by", key)),
            .. Filters.Select(filter => KeyUse.Of("filter", filter)),
            .. new[] { Distinct }.OfType<string>().Select(key => new KeyUse("distinct", key)),
            .. Share.Select(filter => KeyUse.Of("share", filter)),
        ];

    /// <summary>The only event type that the filters allow, or null if they allow both.</summary>
    public string? EventType =>
        Filters.FirstOrDefault(filter => filter.Key == "event_type") is not { } type ? null
        : type.IsEquality == (type.Text == "custom") ? "custom"
        : "user_interaction";

    public static bool IsField(string key) =>
        key.StartsWith("data.", StringComparison.Ordinal) && IdRules.IsValid(key["data.".Length..]);

    public static bool IsFilterKey(string key) =>
        IsField(key) || key is "tool" or "version" or "task_id" or "session_id" or "event_type";

    static bool IsKey(string key) => IsFilterKey(key) || key is "user_id" or "project_id";

    /// <param name="showsValues">
    /// Whether a message may quote a filter's value. It can be personal data, and the errors of jobs are stored.
    /// </param>
    /// <returns>The invalid parameter and a message that follows its name, or null if the query is valid.</returns>
    public (string Parameter, string Message)? Validate(bool showsValues = false)
    {
        if (Name is not null && !IdRules.IsValid(Name))
            return ("name", "must have 1 to 128 characters and no control characters.");
        if (Value is not null && !IsField(Value))
            return ("value", $"must be data.FIELD, such as data.points, but is {NearNames.Shown(Value)}.");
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
            if (filter is { Key: "event_type", Text: not ("custom" or "user_interaction") })
                return "takes the event_type custom or user_interaction.";
            if (filter.IsEquality && filters.Count(other => other.IsEquality && other.Key == filter.Key) > 1)
                return $"uses = twice for {key}. All filters must match, so group by the key to see several values.";
        }
        return null;
    }

    /// <summary>The argument <c>p_filters</c> of the SQL functions: the user, the project and the event type.</summary>
    public string SerializeScope()
    {
        Dictionary<string, string[]> allowed = [];
        if ((Scope.UserId is null ? Scope.IdsOfUsers : Scope.UserIds) is { } users)
            allowed["user_id"] = users;
        if (Scope.ProjectId is { } project)
            allowed["project_id"] = [project];
        if (EventType is { } type)
            allowed["event_type"] = [type];
        return JsonSerializer.Serialize(allowed);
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
