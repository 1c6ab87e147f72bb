using System.Text.RegularExpressions;
using Pipeline.Features.Statistics.Windows;
using Pipeline.Sinks.EventQueries;

namespace Pipeline.Features.Statistics.Events;

/// <summary>A window, and whose events to include.</summary>
class EventListQuery : WindowQuery
{
    [FromQuery(Name = "from")]
    [Description(
        "The start of the window: an RFC 3339 time that is a whole minute, or a date, which starts at midnight in tz. "
            + "Default: no start."
    )]
    public override string? From { get; init; }

    [FromQuery(Name = "user_id"), Description("Only events of this person.")]
    public string? UserId { get; init; }

    [FromQuery(Name = "project_id"), Description("Only events in this project.")]
    public string? ProjectId { get; init; }

    [FromQuery(Name = "tool"), MaxLength(EventLimits.KeyCharactersMax), Description("Only events of this tool.")]
    public string? Tool { get; init; }

    [FromQuery(Name = "type"), Description($"Only events of this type: {EventQuery.TypeNames}.")]
    public string? Type { get; init; }

    internal override TimeSpan Step => TimeSpan.FromMinutes(1);

    /// <returns>Null if the parameters are valid.</returns>
    internal virtual Problem? Read(out EventQuery query)
    {
        var problem = Read(UserId, ProjectId, out var scope);
        query = new(scope with { Tool = Tool }, Name: null) { Types = EventQuery.ParseTypes(Type) };
        return problem ?? Validate(query);
    }

    private protected static Problem? Validate(EventQuery query) =>
        query.Validate(showsValues: true) is var (parameter, message)
            ? Problem.InvalidParameter(parameter, message)
            : null;
}

/// <summary>Also an event's name and filters.</summary>
class FilteredEventQuery : EventListQuery
{
    [
        FromQuery(Name = "name"),
        Description("The name of a custom event, or the action of a user_interaction. Required without type.")
    ]
    public string? Name { get; init; }

    [FromQuery(Name = "filter")]
    [Description(
        "A key, one of = != > >= < <=, and a value, such as data.sensor=front or data.ms>=1000. The key is "
            + $"{EventQuery.FilterKeyNames}. The value null means that the key has none, and a leading backslash "
            + "makes the rest of a value plain text. Repeat it for up to ten filters. All must match, but several with = for one key mean one of."
    )]
    public string[]? Filters { get; init; }

    internal override Problem? Read(out EventQuery query)
    {
        if (base.Read(out query) is { } invalidWindow)
            return invalidWindow;
        if (Name is null && Type is null)
            return Problem.InvalidParameter("name", "or type is required. GET stats/events lists the names and types.");
        query = query with { Name = Name, Filters = KeyFilter.ParseAll(Filters) };
        return Validate(query);
    }
}

/// <summary>Also what to compute.</summary>
sealed partial class EventSeriesQuery : FilteredEventQuery
{
    const int RowsMax = 200_000;

    [FromQuery(Name = "value"), Description("The field to measure, such as data.points. Default: only count.")]
    public string? Value { get; init; }

    [FromQuery(Name = "group_by"), Description($"Up to three of {EventQuery.KeyNames}, separated by commas.")]
    public string? GroupBy { get; init; }

    [FromQuery(Name = "groups"), Range(1, EventQuery.GroupsMax)]
    [Description("How many groups get rows of their own. Default 100. A series can have up to 200,000 rows.")]
    public int? Groups { get; init; }

    [FromQuery(Name = "top_by")]
    [AllowedValues("count", "sum", "min", "max", "mean", "p50", "p95", "p99", "share", "distinct_count")]
    [Description("The statistic whose highest values over the whole window choose those groups. Default count.")]
    public string? TopBy { get; init; }

    [FromQuery(Name = "distinct")]
    [Description("A key as in group_by. Each row gets distinct_count, the number of its different values.")]
    public string? Distinct { get; init; }

    [FromQuery(Name = "share")]
    [Description(
        "A filter, such as data.failed=true, or several. Each row gets share, the part of its events that match."
    )]
    public string[]? Share { get; init; }

    [FromQuery(Name = "bucket"), AllowedValues("minute", "hour", "day", "week", "month")]
    [Description(
        "minute (for up to a day), hour, day, week (from Monday) or month. Requires from, days or period. Default: the whole window."
    )]
    public string? Bucket { get; init; }

    internal override Problem? Read(out EventQuery query)
    {
        if (base.Read(out query) is { } problem)
            return problem;
        var scope = query.Scope;
        if (SplitIntoBuckets(Bucket, ref scope) is { } invalidBuckets)
            return invalidBuckets;
        query = query with
        {
            Scope = scope,
            Value = Value,
            GroupBy =
            [
                .. GroupKey().Matches(GroupBy ?? "").Select(key => KeyFilter.UnescapeKey(key.Value.TrimStart())),
            ],
            Groups = Groups ?? EventQuery.GroupsDefault,
            TopBy = TopBy ?? "count",
            RowsMax = RowsMax,
            Distinct = Distinct,
            Share = KeyFilter.ParseAll(Share),
        };
        return Validate(query);
    }

    [GeneratedRegex(@"(?>\\.|[^,])+")]
    private static partial Regex GroupKey();
}
