using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Pipeline.Processors.Tests.EventBlocks;

/// <summary>An event as it was sent.</summary>
sealed record ModelEvent(int Number, JsonObject Json, DateTime ReceivedAt)
{
    public static readonly DateTime Monday = new(2026, 6, 29, 0, 0, 0, DateTimeKind.Utc);

    public static readonly string[] People = [.. Enumerable.Range(0, 8).Select(i => $"u{i}")];

    public Guid Upload { get; init; }

    public string Type => $"{Json["event_type"]}";

    public DateTime At { get; } = ((DateTimeOffset)Json["timestamp"]!).UtcDateTime;

    public JsonNode? Find(string key) => key.Split('.').Aggregate((JsonNode?)Json, (node, name) => node?[name]);

    public double? GetNumber(string key) =>
        Find(key)?.GetValueKind() == JsonValueKind.Number
            ? double.Parse($"{Find(key)}", CultureInfo.InvariantCulture)
            : null;
}

sealed record ModelFilter(string Key, string Operator, string Value)
{
    public override string ToString() => Key + Operator + Value;
}

/// <summary>What the manual says that a query returns. It shares no code with the product.</summary>
sealed class ModelRules
{
    public bool ShowsReason { get; set; }

    public bool HasTeams { get; set; }

    public string Person(string id) => HasTeams && id == "u1" ? "u0" : id;

    public string? Text(ModelEvent e, string key)
    {
        if (key is "user_id" or "team")
            return (key, Person($"{e.Json["user_id"]}"), HasTeams) switch
            {
                ("user_id", var person, _) => person,
                (_, "u0", true) => "red",
                (_, "u2", true) => "blue",
                _ => null,
            };
        var isReadable =
            !key.StartsWith("data.", StringComparison.Ordinal)
            || e.Type == "custom"
            || e.Type == "annotation" && (key == "data.label" || key == "data.reason" && ShowsReason);
        return e.Find(key) is JsonValue value && (isReadable || value.GetValueKind() != JsonValueKind.String)
            ? $"{value}"
            : null;
    }

    public bool Passes(ModelEvent e, params ModelFilter[] filters) =>
        filters
            .GroupBy(filter => (filter.Key, filter.Operator))
            .All(same => same.Key.Operator == "=" ? same.Any(f => Matches(e, f)) : same.All(f => Matches(e, f)));

    bool Matches(ModelEvent e, ModelFilter filter)
    {
        var (key, value) = (filter.Key, filter.Value);
        if (filter.Operator is "=" or "!=")
            return (filter.Operator == "=")
                == (value == "null" ? Text(e, key) is null && e.Find(key) is not JsonArray : Text(e, key) == value);
        var limit = double.Parse(value, CultureInfo.InvariantCulture);
        return filter.Operator switch
        {
            ">" => e.GetNumber(key) > limit,
            ">=" => e.GetNumber(key) >= limit,
            "<" => e.GetNumber(key) < limit,
            _ => e.GetNumber(key) <= limit,
        };
    }

    /// <summary>Sorts like the list of values in UTF-8, with null last.</summary>
    public static string Join(IEnumerable<string?> values) =>
        string.Join(' ', values.Select(text => text is null ? "_" : Convert.ToHexString(Encoding.UTF8.GetBytes(text))));

    public List<(DateTime Start, string Group, Dictionary<string, double?> Statistics)> Series(
        List<ModelEvent> events,
        TimeSpan bucket,
        string[] keys,
        string value,
        string distinct,
        ModelFilter share,
        int groups,
        string topBy
    )
    {
        var groupOf = events.ToDictionary(e => e.Number, e => Join(keys.Select(key => Text(e, key))));
        var top = events
            .GroupBy(e => groupOf[e.Number])
            .OrderByDescending(group => (Compute([.. group])[topBy], group.Count()))
            .ThenBy(group => group.Key, StringComparer.Ordinal)
            .Take(groups)
            .Select(group => group.Key)
            .ToHashSet();
        return
        [
            .. events
                .GroupBy(e =>
                    (
                        Start: e.At.AddTicks(-(e.At.Ticks % bucket.Ticks)),
                        Group: top.Contains(groupOf[e.Number]) ? groupOf[e.Number] : "other"
                    )
                )
                .OrderBy(cell => cell.Key.Start)
                .ThenBy(cell => cell.Key.Group, StringComparer.Ordinal)
                .Select(cell => (cell.Key.Start, cell.Key.Group, Compute([.. cell]))),
        ];

        Dictionary<string, double?> Compute(ModelEvent[] cell)
        {
            double[] numbers = [.. cell.Select(e => e.GetNumber(value)).OfType<double>().Order()];
            var missing = cell.Count(e => e.Find(value) is null);
            return new()
            {
                ["count"] = cell.Length,
                ["missing"] = missing,
                ["non_numeric"] = cell.Length - missing - numbers.Length,
                ["sum"] = numbers is [] ? null : numbers.Sum(),
                ["mean"] = numbers is [] ? null : numbers.Average(),
                ["min"] = Percentile(0),
                ["p50"] = Percentile(0.5),
                ["p95"] = Percentile(0.95),
                ["p99"] = Percentile(0.99),
                ["max"] = Percentile(1),
                ["distinct_count"] = cell.Select(e => Text(e, distinct)).OfType<string>().Distinct().Count(),
                ["share"] = cell.Average(e => Passes(e, share) ? 1.0 : 0),
            };

            double? Percentile(double p)
            {
                var rank = p * (numbers.Length - 1);
                return numbers is []
                    ? null
                    : numbers[(int)rank] + ((numbers[(int)Math.Ceiling(rank)] - numbers[(int)rank]) * (rank % 1));
            }
        }
    }
}
