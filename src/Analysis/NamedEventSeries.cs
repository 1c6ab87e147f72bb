using System.Text.Encodings.Web;
using Pipeline.Sinks.NamedEvents;
using Pipeline.Sinks.Queries;
using static Pipeline.Analysis.StoredInputs;

namespace Pipeline.Analysis;

/// <summary>Converts an <c>input.events</c> with a name to a query, and the query's rows to an algorithm's input.</summary>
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
    };

    /// <summary>Returns the query for all time.</summary>
    /// <exception cref="AnalysisException">The input is invalid.</exception>
    public static NamedEventQuery CreateQuery(string tenant, EventsInput input)
    {
        if (!Statistics.ContainsKey(input.Metric))
            throw Invalid(
                "metric",
                $"With name, metric must be one of {string.Join(", ", Statistics.Keys)}, but is {NearNames.Shown(input.Metric)}."
            );
        if (input is { Metric: not "count", Value: null })
            throw Invalid("value", $"The metric {input.Metric} requires value, such as data.points.");
        var query = new NamedEventQuery(MetricsQuery.For(tenant, input.UserId, input.ProjectId), input.Name)
        {
            Value = input.Value,
            GroupBy = input.GroupBy ?? [],
            Filters = input.Filter ?? new Dictionary<string, string>(),
        };
        return query.Validate() is var (field, message) ? throw Invalid(field, $"{field} {message}") : query;
    }

    /// <summary>Whether the rows prove that the query's name and all of its fields exist.</summary>
    public static bool HasAllNames(NamedEventQuery query, List<NamedEventGroup> rows) =>
        rows.Exists(row =>
            (query.Value is null || row.Sum is not null) && row.Keys?.All(key => key is not null) == true
        );

    /// <summary>Rejects a misspelled name or field, which would otherwise be analyzed as an empty series.</summary>
    public static void RequireKnownNames(NamedEventQuery query, List<NamedEventField> stored)
    {
        var fields = stored.FindAll(field => field.Name == query.Name);
        Require("name", "the name", query.Name!, stored.Select(field => field.Name));
        if (query.Value is { } value)
            Require(
                "value",
                "this name and a number in",
                value,
                fields.Where(f => f.Kind == "number").Select(f => f.Field)
            );
        foreach (var key in query.GroupBy.Union(query.Filters.Keys).Where(NamedEventQuery.IsField))
            Require(
                query.GroupBy.Contains(key) ? "group_by" : "filter",
                "this name and the field",
                key,
                fields.Select(f => f.Field)
            );

        void Require(string parameter, string what, string name, IEnumerable<string?> names)
        {
            var known = names.OfType<string>().ToHashSet();
            var whose = query.Scope is { UserId: null, ProjectId: null } ? "" : " of this project_id or user_id";
            if (!known.Contains(name))
                throw Invalid(
                    parameter,
                    $"No stored event{whose} has {what} {NearNames.Shown(name)}. Similar names: {string.Join(", ", NearNames.Like(name, known).DefaultIfEmpty("none"))}. GET stats/events lists the names and fields."
                );
        }
    }

    public static StoredInput CreateInput(
        EventsInput input,
        StoredWindow window,
        MetricsQuery scope,
        List<NamedEventGroup> rows,
        NamedEventGaps gaps
    )
    {
        if (rows.Exists(row => row.IsOther))
            throw TooMany(
                $"The window has more than {NamedEventQuery.GroupsMax} groups of {string.Join(", ", input.GroupBy!)}. Select fewer with filter or project_id."
            );
        var cells = rows.ToDictionary(row => (Group: string.Join(", ", row.Keys!.Select(FormatValue)), row.Bucket));
        List<string> groups = input.GroupBy is null
            ? [""]
            : [.. cells.Keys.Select(key => key.Group).Distinct().Order(StringComparer.Ordinal)];
        if (groups.Count == 0)
            throw new AnalysisException(
                new(AnalysisFaultCode.TooFewValues, "The window has no matching events to group.", "/input/events")
            );
        var buckets = Enumerable
            .Range(0, scope.Edges.Count - 1)
            .Where(bucket => !input.SkipEmpty || groups.TrueForAll(group => GetValue(group, bucket) is not null))
            .ToList();
        var columns = groups.ConvertAll(group => buckets.Select(b => GetValue(group, b) ?? double.NaN).ToArray());
        var starts = buckets.ConvertAll(bucket => scope.Edges[bucket]);
        return new StoredInput(
            input.GroupBy is null ? new ValuesInput(columns[0]) : new ColumnsInput(groups, [.. columns]),
            new AnalysedEvents(starts.ConvertAll(FormatTime), null, scope.UserId)
            {
                Event = input,
                Groups = input.GroupBy is null ? null : groups,
                Dates = window.GetLocalDates(starts),
                Values = columns is [var only] ? only : null,
                HasSkippedBuckets = buckets.Count < scope.Edges.Count - 1,
            }
        );

        // A bucket that may lack events has no value, so that it can't raise a false alert.
        double? GetValue(string group, int bucket) =>
            scope.Edges[bucket] < gaps.ExpiredBefore || scope.Edges[bucket] < gaps.ReplayNeededBefore
                ? null
                : Statistics[input.Metric](cells.GetValueOrDefault((group, bucket)));
    }

    /// <summary>Quotes a group's value if it could be mistaken for another, in a column's name or an InfluxDB tag.</summary>
    /// <remarks>A dollar sign is escaped, because Grafana expands macros even in a variable's value.</remarks>
    public static string FormatValue(string? value) =>
        value is null ? "(none)"
        : value is "" or "(none)" || value.Any(c => c is ',' or '"' or '\\' or '$' || char.IsControl(c))
            ? $"\"{JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(value).Replace("$", @"\u0024", StringComparison.Ordinal)}\""
        : value;

    /// <summary>Writes the fields that select the events and the statistic, as a request has them.</summary>
    public static void WriteFields(Utf8JsonWriter json, EventsInput input)
    {
        json.WriteString("name", input.Name);
        json.WriteString("metric", input.Metric);
        Write("value", input.Value);
        Write("filter", input.Filter);
        Write("group_by", input.GroupBy);

        void Write<T>(string name, T value)
        {
            if (value is null)
                return;
            json.WritePropertyName(name);
            JsonSerializer.Serialize(json, value);
        }
    }
}
