using Pipeline.Hosting.Http.Queries;
using Pipeline.Sinks.EventQueries;
using Pipeline.Sinks.Queries;
using static Pipeline.Analysis.StoredInputs;

namespace Pipeline.Analysis.EventInputs;

/// <summary>Converts an <c>input.events</c> with a name or type to a query, and back to JSON.</summary>
static class EventQueryRequest
{
    /// <summary>The metric that has one value per event, and no buckets.</summary>
    public const string Values = "values";

    /// <summary>Returns the query for all time.</summary>
    /// <exception cref="AnalysisException">The input is invalid.</exception>
    public static EventQuery CreateQuery(string tenant, EventsInput input)
    {
        CheckMetric(input);
        var query = new EventQuery(MetricsQuery.For(tenant, input.UserId, input.ProjectId), input.Name)
        {
            Types = EventQuery.ParseTypes(input.Type),
            Values = input.Fields,
            GroupBy = input.GroupBy ?? [],
            Filters = ReadFilters(input),
            Distinct = input.Distinct,
            Share = KeyFilter.ParseAll(input.Share),
        };
        return query.Validate() is var (field, message) ? throw Invalid(field, $"{field} {message}") : query;
    }

    static void CheckMetric(EventsInput input)
    {
        var metric = input.Metric;
        if (metric != Values && !EventGroup.Statistics.ContainsKey(metric))
            throw Invalid(
                "metric",
                $"With name or type, metric must be one of {string.Join(", ", EventGroup.Statistics.Keys)} or {Values}, but is {NearNames.Shown(metric)}."
            );
        if ((metric == "share") != input.Share is not null)
            throw Invalid(
                "share",
                "The metric share requires share, such as data.failed=true. No other metric accepts it."
            );
        if ((metric == "distinct_count") != input.Distinct is not null)
            throw Invalid(
                "distinct",
                "The metric distinct_count requires distinct, such as user_id. No other metric accepts it."
            );
        if (EventQuery.NeedsValue(metric) && input.Fields is [])
            throw Invalid("value", $"The metric {metric} requires value, such as data.points.");
        if (!EventQuery.NeedsValue(metric) && input.Fields is not [])
            throw Invalid(
                "value",
                metric == "count"
                    ? "The metric is count, which ignores value. To measure the field, set metric to mean, p95, max or another statistic, or to values. To count events, remove value."
                    : $"The metric is {metric}, which ignores value. Remove value."
            );
        if (input is { Values: not null, GroupBy: not null })
            throw Invalid(
                "group_by",
                "A list in value gives one column per field, so it can't be combined with group_by."
            );
        if (metric == Values && input.Bucket is not null)
            throw Invalid("bucket", "The metric values has one value per event and takes no bucket.");
    }

    /// <summary>
    /// Whether no value of the key is personal data. The erasure of <c>control.tasks</c> lists these keys too.
    /// </summary>
    public static bool IsImpersonal(string key) => key is "event_type" or "tool" or "project_id";

    /// <summary>Whether a result can hold the value of a field, which can be anyone's personal data.</summary>
    public static bool HasFieldValues(EventsInput input) =>
        input.Metric == Values
        || !ReadConditions(input).Select(c => c.Key).Concat(input.GroupBy ?? []).All(IsImpersonal);

    /// <summary>Returns the filters and the conditions of the share. One that can't be parsed has no key.</summary>
    public static IEnumerable<KeyFilter> ReadConditions(EventsInput input) =>
        [.. ReadFilters(input), .. KeyFilter.ParseAll(input.Share)];

    /// <summary>A schedule adds its job's group to <see cref="EventsInput.Filter"/>, so that value wins.</summary>
    static List<KeyFilter> ReadFilters(EventsInput input)
    {
        var filters = KeyFilter.ParseAll(input.Conditions);
        filters.RemoveAll(filter => filter.Operator == "=" && input.Filter?.ContainsKey(filter.Key) == true);
        return [.. filters, .. input.Filter?.Select(pair => KeyFilter.Exact(pair.Key, pair.Value)) ?? []];
    }

    /// <summary>Writes the fields that select the events and the statistic, as a request has them.</summary>
    public static void WriteFields(Utf8JsonWriter json, EventsInput input)
    {
        Write("name", input.Name);
        Write("type", input.Type);
        json.WriteString("metric", input.Metric);
        Write<object?>("value", input.Values ?? (object?)input.Value);
        if (input.Conditions is null)
            Write("filter", input.Filter);
        else
            Write("filter", ReadFilters(input).Select(filter => filter.ToString()));
        Write("group_by", input.GroupBy);
        Write("distinct", input.Distinct);
        Write("share", input.Share);

        void Write<T>(string name, T value)
        {
            if (value is null)
                return;
            json.WritePropertyName(name);
            JsonSerializer.Serialize(json, value);
        }
    }
}
