using Pipeline.Features.Common.Downloads;
using Pipeline.Features.People.Names;
using Pipeline.Features.Statistics.Completeness;
using Pipeline.Features.Statistics.Windows;
using Pipeline.Sinks.EventQueries;

namespace Pipeline.Features.Statistics.Events;

/// <summary>The events of one bucket and group. The statistics are null unless an event has a number.</summary>
/// <param name="Start">Null if the window has no start.</param>
/// <param name="Group">The value of each key of group_by, as text. Null if it is missing, and if is_other is true.</param>
/// <param name="IsOther">Whether the row combines all groups beyond the limit of the parameter groups.</param>
/// <param name="Count">All events, including those whose value is missing or not a number.</param>
/// <param name="DistinctCount">The number of different values of the key in distinct. Null without it.</param>
/// <param name="Share">The part of the events that match the filters in share, from 0 to 1. Null without them.</param>
sealed record EventSeriesRow(
    DateTime? Start,
    DateTime? End,
    IReadOnlyDictionary<string, string?> Group,
    bool IsOther,
    long Count,
    long? Missing,
    long? NonNumeric,
    double? Sum,
    double? Min,
    double? Max,
    double? Mean,
    double? P50,
    double? P95,
    double? P99,
    long? DistinctCount,
    double? Share
);

/// <param name="Buckets">The start of every bucket, including empty ones. Empty without the parameter bucket.</param>
/// <param name="Rows">One for each bucket and group that has events.</param>
/// <param name="UserNames">The display names of the groups' user ids.</param>
/// <param name="ProjectNames">The display names of the groups' project ids.</param>
/// <param name="MissingFields">
/// The requested keys that no event with this name or type has in the window. A comparison needs a number.
/// </param>
/// <param name="HiddenFields">The requested keys whose texts are hidden. Their events are in the group null.</param>
sealed record EventSeries(
    string? Name,
    string? Type,
    ReportWindow Window,
    IReadOnlyList<DateTime> Buckets,
    IReadOnlyList<EventSeriesRow> Rows,
    IReadOnlyDictionary<string, string> UserNames,
    IReadOnlyDictionary<string, string> ProjectNames,
    IReadOnlyList<string> MissingFields,
    IReadOnlyList<string> HiddenFields,
    bool IsComplete,
    IReadOnlyList<IncompleteReason> IncompleteReasons
);

static class EventSeriesEndpoint
{
    /// <summary>A field's scale is unknown, so its values are never rounded.</summary>
    static readonly (TableColumn Column, Func<EventSeriesRow, object?> Read)[] ValueColumns =
    [
        (new("missing"), row => row.Missing),
        (new("non_numeric"), row => row.NonNumeric),
        (new("sum", Decimals: null), row => row.Sum),
        (new("min", Decimals: null), row => row.Min),
        (new("max", Decimals: null), row => row.Max),
        (new("mean", Decimals: null), row => row.Mean),
        (new("p50", Decimals: null), row => row.P50),
        (new("p95", Decimals: null), row => row.P95),
        (new("p99", Decimals: null), row => row.P99),
    ];

    public static void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("stats/events/series", GetAsync)
            .WithName("GetEventSeries")
            .ConfinedBy("user_id", "project_id")
            .WithSummary("Count the events of a name or type, and measure one of their fields, by time and group")
            .WithMetadata(new RepeatableParameters("filter", "share"))
            .AsReport<EventSeries>("text/csv");

    static async Task<Results<JsonHttpResult<EventSeries>, TableStream, Problem>> GetAsync(
        [AsParameters] EventSeriesQuery parameters,
        [AsParameters] TableFormat format,
        EventQueryReader reader,
        EventCompletenessCheck completeness,
        NameStore names,
        CancellationToken cancellationToken
    )
    {
        if (parameters.Read(out var query) is { } problem)
            return problem;
        var (reasons, gaps) = await completeness.RunAsync(parameters.Http, query);
        var groups = await reader.ReadSeriesAsync(query, cancellationToken);
        if (groups.Count > query.RowsMax)
            return Problem.InvalidParameter(
                "groups",
                $"gives more than {query.RowsMax} rows. Use fewer groups, larger buckets or a shorter window."
            );
        var rows = groups.ConvertAll(group => ToRow(query, group));
        CompletenessHeaders.Add(parameters.Http.Response, reasons, gaps);
        if (!format.IsJson)
            return await ToFileAsync(format, parameters, query, rows);
        var series = new EventSeries(
            query.Name,
            parameters.Type,
            ReportWindow.Of(query.Scope),
            parameters.Bucket is null ? [] : [.. query.Scope.Edges.SkipLast(1)],
            rows,
            await ReadNamesAsync(NamedKind.User, "user_id"),
            await ReadNamesAsync(NamedKind.Project, "project_id"),
            gaps.MissingKeys,
            gaps.HiddenKeys,
            IsComplete: reasons.Count == 0,
            reasons
        );
        return TypedResults.Json(series, ApiJson.Options);

        Task<IReadOnlyDictionary<string, string>> ReadNamesAsync(NamedKind kind, string key) =>
            names.ReadAsync(
                query.Scope.Tenant,
                kind,
                rows.Select(row => row.Group.GetValueOrDefault(key)),
                cancellationToken
            );
    }

    static EventSeriesRow ToRow(EventQuery query, EventGroup group) =>
        new(
            ReportWindow.NullIfOpen(query.Scope.Edges[group.Bucket]),
            ReportWindow.NullIfOpen(query.Scope.Edges[group.Bucket + 1]),
            query.GroupBy.Index().ToDictionary(key => key.Item, key => group.Keys?[key.Index]),
            group.IsOther,
            group.Count,
            group.Missing,
            group.NonNumeric,
            group.Sum,
            group.Min,
            group.Max,
            group.Mean,
            group.P50,
            group.P95,
            group.P99,
            group.DistinctCount,
            group.Share
        );

    static Task<TableStream> ToFileAsync(
        TableFormat format,
        WindowQuery window,
        EventQuery query,
        List<EventSeriesRow> rows
    )
    {
        List<(TableColumn Column, Func<EventSeriesRow, object?> Read)> columns =
        [
            (new("start"), row => row.Start),
            (new("end"), row => row.End),
        ];
        foreach (var key in query.GroupBy)
            columns.Add((new(key), row => row.Group[key]));
        columns.Add((new("is_other"), row => row.IsOther ? "true" : "false"));
        columns.Add((new("count"), row => row.Count));
        if (query.Value is not null)
            columns.AddRange(ValueColumns);
        if (query.Distinct is not null)
            columns.Add((new("distinct_count"), row => row.DistinctCount));
        if (query.Share.Count > 0)
            columns.Add((new("share", Decimals: null), row => row.Share));
        columns.Add((new("date"), row => window.LocalDate(row.Start)));
        var cells = rows.Select(IReadOnlyList<object?> (row) => columns.ConvertAll(column => column.Read(row)));
        return format.StreamAsync(
            "events",
            columns.ConvertAll(column => column.Column),
            new[] { cells }.ToAsyncEnumerable()
        );
    }
}
