using System.Text.RegularExpressions;
using Pipeline.Features.Statistics.Windows;
using Pipeline.Sinks.NamedEvents;

namespace Pipeline.Features.Statistics.CustomEvents;

/// <summary>A window, and whose events to include.</summary>
class EventListQuery : WindowQuery
{
    [FromQuery(Name = "user_id"), Description("Only events of this person.")]
    public string? UserId { get; init; }

    [FromQuery(Name = "project_id"), Description("Only events in this project.")]
    public string? ProjectId { get; init; }

    [FromQuery(Name = "tool"), MaxLength(EventLimits.KeyCharactersMax), Description("Only events of this tool.")]
    public string? Tool { get; init; }

    /// <returns>Null if the parameters are valid.</returns>
    internal virtual Problem? Read(out NamedEventQuery query)
    {
        var problem = Read(UserId, ProjectId, out var scope);
        query = new(scope, Name: null)
        {
            Filters = Tool is null ? [] : new Dictionary<string, string> { ["tool"] = Tool },
        };
        return problem;
    }
}

/// <summary>Also an event's name, and what to compute. In a key, a backslash escapes <c>,</c>, <c>=</c> and itself.</summary>
sealed partial class EventSeriesQuery : EventListQuery
{
    [
        FromQuery(Name = "name"),
        Description("Required. The name of a custom event, or the action of a user_interaction.")
    ]
    public string? Name { get; init; }

    [FromQuery(Name = "value"), Description("The field to measure, such as data.points. Default: only count.")]
    public string? Value { get; init; }

    [FromQuery(Name = "group_by"), Description($"Up to three of {NamedEventQuery.KeyNames}, separated by commas.")]
    public string? GroupBy { get; init; }

    [FromQuery(Name = "filter"), Description("KEY=VALUE, such as data.sensor=front. Repeat it for up to ten keys.")]
    public string[]? Filters { get; init; }

    [FromQuery(Name = "bucket"), AllowedValues("hour", "day", "week", "month")]
    [Description("hour, day, week (from Monday) or month. Requires from, days or period. Default: the whole window.")]
    public string? Bucket { get; init; }

    internal override Problem? Read(out NamedEventQuery query)
    {
        if (base.Read(out query) is { } invalidWindow)
            return invalidWindow;
        if (Name is null)
            return Problem.InvalidParameter("name", "is required. GET stats/events lists the names.");
        var (scope, filters) = (query.Scope, query.Filters.ToDictionary());
        if (SplitIntoBuckets(Bucket, ref scope) is { } invalidBuckets)
            return invalidBuckets;
        foreach (var filter in Filters ?? [])
            if (
                FilterKey().Match(filter ?? "") is not { Success: true } key
                || !filters.TryAdd(Unescape(key.Value[..^1]), filter![key.Length..])
            )
                return Problem.InvalidParameter(
                    "filter",
                    "must be KEY=VALUE, such as data.sensor=front, and use each key once."
                );
        query = new(scope, Name)
        {
            Value = Value,
            GroupBy = [.. GroupKey().Matches(GroupBy ?? "").Select(key => Unescape(key.Value.TrimStart()))],
            Filters = filters,
        };
        return query.Validate() is var (parameter, message) ? Problem.InvalidParameter(parameter, message) : null;
    }

    static string Unescape(string key) => Escape().Replace(key, "$1");

    [GeneratedRegex(@"(?>\\.|[^,])+")]
    private static partial Regex GroupKey();

    [GeneratedRegex(@"^(?>\\.|[^=])+=")]
    private static partial Regex FilterKey();

    [GeneratedRegex(@"\\([\\,=])")]
    private static partial Regex Escape();
}
