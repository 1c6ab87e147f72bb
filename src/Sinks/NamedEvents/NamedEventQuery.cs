using Pipeline.Hosting.Http;
using Pipeline.Sinks.Queries;

namespace Pipeline.Sinks.NamedEvents;

/// <summary>Selects named events. A key is <c>data.FIELD</c>, or one of the event's own attributes.</summary>
/// <param name="Scope">The tenant, user, project and bucket edges.</param>
/// <param name="Name">Null to list all names.</param>
sealed record NamedEventQuery(MetricsQuery Scope, string? Name)
{
    public const int GroupKeysMax = 3,
        FiltersMax = 10;

    /// <summary>The limit of <c>internal_event_series</c>, for messages.</summary>
    public const int GroupsMax = 100;

    public const string KeyNames = "data.FIELD, user_id, project_id, tool or event_type";

    /// <summary>The <c>data.FIELD</c> to measure, or null to count only.</summary>
    public string? Value { get; init; }

    public IReadOnlyList<string> GroupBy { get; init; } = [];

    /// <summary>The value that each key must have. Users and projects are chosen only by <see cref="Scope"/>.</summary>
    public IReadOnlyDictionary<string, string> Filters { get; init; } = new Dictionary<string, string>();

    public static bool IsField(string key) =>
        key.StartsWith("data.", StringComparison.Ordinal) && IdRules.IsValid(key["data.".Length..]);

    public static bool IsKey(string key) => IsField(key) || key is "user_id" or "project_id" or "tool" or "event_type";

    /// <returns>The invalid parameter and a message that follows its name, or null if the query is valid.</returns>
    public (string Parameter, string Message)? Validate()
    {
        if (Name is not null && !IdRules.IsValid(Name))
            return ("name", "must have 1 to 128 characters and no control characters.");
        if (Value is not null && !IsField(Value))
            return ("value", $"must be data.FIELD, such as data.points, but is {NearNames.Shown(Value)}.");
        if (GroupBy.FirstOrDefault(key => !IsKey(key)) is { } unknown)
            return ("group_by", $"contains {NearNames.Shown(unknown)}. Use {KeyNames}.");
        if (GroupBy.Count > GroupKeysMax || GroupBy.Distinct().Count() < GroupBy.Count)
            return ("group_by", $"takes up to {GroupKeysMax} different keys.");
        if (Filters.Keys.FirstOrDefault(key => !IsKey(key) || key is "user_id" or "project_id") is { } invalid)
            return (
                "filter",
                $"contains {NearNames.Shown(invalid)}. Use data.FIELD, tool or event_type. user_id and project_id are separate parameters."
            );
        if (Filters.GetValueOrDefault("event_type") is not (null or "custom" or "user_interaction"))
            return ("filter", "takes the event_type custom or user_interaction.");
        if (Filters.Count > FiltersMax || Filters.Values.Any(value => value.Contains('\0')))
            return ("filter", $"takes up to {FiltersMax} values, without NUL characters.");
        return null;
    }

    /// <summary>The argument <c>p_filters</c> of the SQL functions.</summary>
    public string SerializeFilters()
    {
        var allowed = Filters.ToDictionary(filter => filter.Key, filter => new[] { NamedEvent.Shorten(filter.Value) });
        if ((Scope.UserId is null ? Scope.IdsOfUsers : Scope.UserIds) is { } users)
            allowed["user_id"] = users;
        if (Scope.ProjectId is { } project)
            allowed["project_id"] = [project];
        return JsonSerializer.Serialize(allowed);
    }
}
