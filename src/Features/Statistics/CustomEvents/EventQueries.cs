using System.Text.RegularExpressions;
using Pipeline.Features.Statistics.Windows;
using Pipeline.Sinks.NamedEvents;

namespace Pipeline.Features.Statistics.CustomEvents;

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

    internal override TimeSpan Step => TimeSpan.FromMinutes(1);

    /// <returns>Null if the parameters are valid.</returns>
    internal virtual Problem? Read(out NamedEventQuery query)
    {
        var problem = Read(UserId, ProjectId, out var scope);
        query = new(scope, Name: null) { Filters = Tool is null ? [] : [KeyFilter.Exact("tool", Tool)] };
        return problem;
    }
}

/// <summary>Also an event's name and filters.</summary>
class FilteredEventQuery : EventListQuery
{
    [
        FromQuery(Name = "name"),
        Description("Required. The name of a custom event, or the action of a user_interaction.")
    ]
    public string? Name { get; init; }

    [FromQuery(Name = "filter")]
    [Description(
        "A key, one of = != > >= < <=, and a value, such as data.sensor=front or data.ms>=1000. The key is "
            + $"{NamedEventQuery.FilterKeyNames}. The value null means that the key has none, and a leading backslash "
            + "makes the rest of a value plain text. Repeat it for up to ten filters, which must all match."
    )]
    public string[]? Filters { get; init; }

    internal override Problem? Read(out NamedEventQuery query)
    {
        if (base.Read(out query) is { } invalidWindow)
            return invalidWindow;
        if (Name is null)
            return Problem.InvalidParameter("name", "is required. GET stats/events lists the names.");
        query = query with { Name = Name, Filters = [.. query.Filters, .. KeyFilter.ParseAll(Filters)] };
        return Validate(query);
    }

    private protected static Problem? Validate(NamedEventQuery query) =>
        query.Validate(showsValues: true) is var (parameter, message)
            ? Problem.InvalidParameter(parameter, message)
            : null;
}

/// <summary>Also what to compute.</summary>
sealed partial class EventSeriesQuery : FilteredEventQuery
{
    [FromQuery(Name = "value"), Description("The field to measure, such as data.points. Default: only count.")]
    public string? Value { get; init; }

    [FromQuery(Name = "group_by"), Description($"Up to three of {NamedEventQuery.KeyNames}, separated by commas.")]
    public string? GroupBy { get; init; }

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

    internal override Problem? Read(out NamedEventQuery query)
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
            Distinct = Distinct,
            Share = KeyFilter.ParseAll(Share),
        };
        return Validate(query);
    }

    [GeneratedRegex(@"(?>\\.|[^,])+")]
    private static partial Regex GroupKey();
}
