using System.Text.Encodings.Web;
using Pipeline.Sinks.EventQueries;
using Pipeline.Sinks.Queries;
using static Pipeline.Analysis.StoredInputs;

namespace Pipeline.Analysis.EventInputs;

/// <summary>Converts the result of a query of events to an algorithm's input.</summary>
static class EventQuerySeries
{
    /// <summary>Returns the value of a bucket without events.</summary>
    public static double? GetEmptyValue(string metric) => EventGroup.Statistics[metric](null);

    /// <summary>Creates one value per bucket of the window, in one column per group or field.</summary>
    /// <param name="rows">With several fields, each row has its field as the only key.</param>
    public static StoredInput CreateInput(
        EventsInput input,
        StoredWindow window,
        MetricsQuery scope,
        List<EventGroup> rows,
        EventGaps gaps
    )
    {
        if (rows.Exists(row => row.IsOther))
            throw TooManyGroups(input);
        var cells = rows.ToDictionary(row =>
            (Group: input.Values is null ? FormatGroup(row.Keys!) : row.Keys![0]!, row.Bucket)
        );
        List<string> groups =
            input.Values is not null ? [.. input.Values]
            : input.GroupBy is null ? [""]
            : [.. cells.Keys.Select(key => key.Group).Distinct().Order(StringComparer.Ordinal)];
        if (groups.Count == 0)
            throw NoGroups();
        var hasColumns = (input.GroupBy ?? input.Values) is not null;
        var all = Enumerable.Range(0, scope.Edges.Count - 1).Where(b => scope.Edges[b] >= window.From).ToList();
        var buckets = all.FindAll(b => !input.SkipEmpty || groups.TrueForAll(group => GetValue(group, b) is not null));
        var columns = groups.ConvertAll(group => buckets.Select(b => GetValue(group, b) ?? double.NaN).ToArray());
        var starts = buckets.ConvertAll(bucket => scope.Edges[bucket]);
        return new StoredInput(
            hasColumns ? new ColumnsInput(groups, [.. columns]) : new ValuesInput(columns[0]),
            new AnalysedEvents(starts.ConvertAll(FormatTime), null, scope.UserId)
            {
                Window = window,
                Event = input,
                Groups = hasColumns ? groups : null,
                Dates = window.GetLocalDates(starts),
                Values = columns is [var only] ? only : null,
                HasSkippedBuckets = buckets.Count < all.Count,
            }
        );

        // A bucket that may lack events has no value, so that it can't raise a false alert.
        double? GetValue(string group, int bucket) =>
            scope.Edges[bucket] < gaps.ExpiredBefore
                ? null
                : EventGroup.Statistics[input.Metric](cells.GetValueOrDefault((group, bucket)));
    }

    /// <summary>Creates one value per event, in one column per field or group. Groups can differ in length.</summary>
    public static StoredInput CreateValues(EventsInput input, MetricsQuery scope, List<EventValues> values)
    {
        if (values.Count > GetEventsMax(input))
            throw TooMany(
                $"There are more than {EventValuesMax} values. Choose a shorter time range, or add a filter."
            );
        var events = new AnalysedEvents(null, null, scope.UserId) { Event = input };
        if (input.GroupBy is null)
            return new(
                input.Values is null
                    ? new ValuesInput(GetColumn(values, 0))
                    : new ColumnsInput([.. input.Values], [.. input.Values.Select((_, i) => GetColumn(values, i))]),
                events with
                {
                    EventTimes = [.. values.Select(item => UnixTime.FromUs(item.Place.OccurredUs))],
                    Groups = input.Values?.ToList(),
                }
            );
        var groups = values.ToLookup(item => FormatGroup(item.Keys));
        if (groups.Count is 0 or > EventQuery.GroupsDefault)
            throw groups.Count == 0 ? NoGroups() : TooManyGroups(input);
        List<string> names = [.. groups.Select(group => group.Key).Order(StringComparer.Ordinal)];
        return new(
            new ColumnsInput(names, [.. names.Select(name => GetColumn(groups[name], 0))]),
            events with
            {
                Groups = names,
            }
        );

        static double[] GetColumn(IEnumerable<EventValues> values, int field) =>
            [.. values.Select(item => item.Numbers[field])];
    }

    public static int GetEventsMax(EventsInput input) => EventValuesMax / input.Fields.Count;

    static AnalysisException TooManyGroups(EventsInput input) =>
        TooMany(
            $"The window has more than {EventQuery.GroupsDefault} groups of {string.Join(", ", input.GroupBy!)}. Select fewer with filter or project_id. A schedule's each takes up to {EventQuery.GroupsMax}."
        );

    static AnalysisException NoGroups() =>
        new(new(AnalysisFaultCode.TooFewValues, "The window has no matching events to group.", "/input/events"));

    static string FormatGroup(string?[] keys) => string.Join(", ", keys.Select(FormatValue));

    /// <summary>Quotes a group's value if it could be mistaken for another, in a column's name or an InfluxDB tag.</summary>
    /// <remarks>A dollar sign is escaped, because Grafana expands macros even in a variable's value.</remarks>
    public static string FormatValue(string? value) =>
        value is null ? "(none)"
        : value is "" or "(none)" || value.Any(c => c is ',' or '"' or '\\' or '$' || char.IsControl(c))
            ? $"\"{JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(value).Replace("$", @"\u0024", StringComparison.Ordinal)}\""
        : value;
}
