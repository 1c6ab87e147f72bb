using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using Pipeline.Sinks.NamedEvents;
using Pipeline.Sinks.Queries;
using static Pipeline.Analysis.StoredInputs;

namespace Pipeline.Analysis.NamedEvents;

/// <summary>Converts the result of a query of named events to an algorithm's input.</summary>
static class NamedEventSeries
{
    static readonly Dictionary<string, Func<NamedEventGroup?, double?>> Statistics = new()
    {
        ["count"] = row => row?.Count ?? 0,
        ["sum"] = row => row?.Sum ?? 0,
        ["min"] = row => row?.Min,
        ["max"] = row => row?.Max,
        ["mean"] = row => row?.Mean,
        ["p50"] = row => row?.P50,
        ["p95"] = row => row?.P95,
        ["p99"] = row => row?.P99,
        ["share"] = row => row?.Share,
        ["distinct_count"] = row => row?.DistinctCount ?? 0,
    };

    public static IEnumerable<string> Metrics => Statistics.Keys;

    /// <summary>Returns the value of a bucket without events.</summary>
    public static double? GetEmptyValue(string metric) => Statistics[metric](null);

    /// <summary>Creates one value per bucket of the window, in one column per group.</summary>
    public static StoredInput CreateInput(
        EventsInput input,
        StoredWindow window,
        MetricsQuery scope,
        List<NamedEventGroup> rows,
        NamedEventGaps gaps
    )
    {
        if (rows.Exists(row => row.IsOther))
            throw TooManyGroups(input);
        var cells = rows.ToDictionary(row => (Group: FormatGroup(row.Keys!), row.Bucket));
        List<string> groups = input.GroupBy is null
            ? [""]
            : [.. cells.Keys.Select(key => key.Group).Distinct().Order(StringComparer.Ordinal)];
        if (groups.Count == 0)
            throw NoGroups();
        var all = Enumerable.Range(0, scope.Edges.Count - 1).Where(b => scope.Edges[b] >= window.From).ToList();
        var buckets = all.FindAll(b => !input.SkipEmpty || groups.TrueForAll(group => GetValue(group, b) is not null));
        var columns = groups.ConvertAll(group => buckets.Select(b => GetValue(group, b) ?? double.NaN).ToArray());
        var starts = buckets.ConvertAll(bucket => scope.Edges[bucket]);
        return new StoredInput(
            input.GroupBy is null ? new ValuesInput(columns[0]) : new ColumnsInput(groups, [.. columns]),
            new AnalysedEvents(starts.ConvertAll(FormatTime), null, scope.UserId)
            {
                Window = window,
                Event = input,
                Groups = input.GroupBy is null ? null : groups,
                Dates = window.GetLocalDates(starts),
                Values = columns is [var only] ? only : null,
                HasSkippedBuckets = buckets.Count < all.Count,
            }
        );

        // A bucket that may lack events has no value, so that it can't raise a false alert.
        double? GetValue(string group, int bucket) =>
            scope.Edges[bucket] < gaps.ExpiredBefore || scope.Edges[bucket] < gaps.ReplayNeededBefore
                ? null
                : Statistics[input.Metric](cells.GetValueOrDefault((group, bucket)));
    }

    /// <summary>Keeps each group's keys only once, and stops when there are too many groups.</summary>
    public static async Task<Dictionary<string, List<(DateTime Time, double Value)>>> GroupAsync(
        IAsyncEnumerable<NamedEventValue> values
    )
    {
        Dictionary<string, List<(DateTime, double)>> groups = [];
        await foreach (var (time, keys, value) in values)
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(groups, FormatGroup(keys), out _) ??= []).Add((time, value));
            if (groups.Count > NamedEventQuery.GroupsMax)
                break;
        }
        return groups;
    }

    /// <summary>Creates one value per event, in one column per group. The columns can differ in length.</summary>
    public static StoredInput CreateValues(
        EventsInput input,
        MetricsQuery scope,
        Dictionary<string, List<(DateTime Time, double Value)>> groups
    )
    {
        if (groups.Values.Sum(group => group.Count) > EventValuesMax)
            throw TooMany(
                $"There are more than {EventValuesMax} values. Choose a shorter time range, or add a filter."
            );
        var events = new AnalysedEvents(null, null, scope.UserId) { Event = input };
        if (input.GroupBy is null)
        {
            var all = groups.Values.SingleOrDefault([]);
            return new(
                new ValuesInput(all.Select(item => item.Value).ToArray()),
                events with
                {
                    EventTimes = [.. all.Select(item => item.Time)],
                }
            );
        }
        if (groups.Count is 0 or > NamedEventQuery.GroupsMax)
            throw groups.Count == 0 ? NoGroups() : TooManyGroups(input);
        List<string> names = [.. groups.Keys.Order(StringComparer.Ordinal)];
        return new(
            new ColumnsInput(names, [.. names.Select(name => groups[name].Select(item => item.Value).ToArray())]),
            events with
            {
                Groups = names,
            }
        );
    }

    static AnalysisException TooManyGroups(EventsInput input) =>
        TooMany(
            $"The window has more than {NamedEventQuery.GroupsMax} groups of {string.Join(", ", input.GroupBy!)}. Select fewer with filter or project_id."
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
