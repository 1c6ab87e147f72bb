using System.ComponentModel;
using System.Reflection;

namespace Pipeline.Metrics;

/// <summary>A metric, as <c>GET /api/v1/metrics/definitions</c> describes it.</summary>
/// <param name="Name">The name in every response and export.</param>
/// <param name="Formula">Null if the text is enough.</param>
/// <param name="Unit">s, ms, 1/h, ratio (0 to 1), fps or count.</param>
/// <param name="OverNothing">The value when there is no data.</param>
/// <param name="NeedsTime">Whether the metric is unavailable by tool or annotation type.</param>
sealed record MetricDefinition(
    string Name,
    string Text,
    string? Formula,
    string Unit,
    double? OverNothing,
    bool NeedsTime = false
)
{
    internal MetricGroup Group { get; init; }

    /// <summary>Null for a value that one endpoint derives from the metrics.</summary>
    internal PropertyInfo? Property { get; init; }

    /// <returns>A long, a double, or null.</returns>
    public object? ValueOf(MetricValues values) => Property!.GetValue(values);

    public double? Of(MetricValues values) => ToNumber(ValueOf(values));

    internal static double? ToNumber(object? value) =>
        value switch
        {
            long count => count,
            IReadOnlyDictionary<string, long> countsByReason => countsByReason.Values.Sum(),
            _ => (double?)value,
        };
}

/// <summary>Lists the metrics that <see cref="MetricValues"/> declares.</summary>
static class MetricCatalog
{
    /// <summary>In the order of their declaration.</summary>
    public static IReadOnlyList<MetricDefinition> All { get; } =
        Describe(new MetricValues(new WorkSums(), default(TimeSums)));

    public static MetricDefinition? Find(string name) => All.FirstOrDefault(m => m.Name == name);

    public static IReadOnlyList<MetricDefinition> Named(params IEnumerable<string> names) =>
        [.. names.Select(name => All.Single(m => m.Name == name))];

    /// <summary>The names that a misspelled name is most likely meant to be.</summary>
    public static IEnumerable<string> Nearest(string name) => NearNames.Of(name, All.Select(m => m.Name));

    /// <summary>Describes the properties of a type that have a <see cref="MetricAttribute"/>.</summary>
    /// <param name="empty">The metrics of no events.</param>
    public static IReadOnlyList<MetricDefinition> Describe(object empty) =>
        [
            .. from property in empty.GetType().GetProperties()
            let metric = property.GetCustomAttribute<MetricAttribute>()
            where metric is not null
            orderby property.MetadataToken
            select new MetricDefinition(
                JsonNamingPolicy.SnakeCaseLower.ConvertName(property.Name),
                property.GetCustomAttribute<DescriptionAttribute>()?.Description
                    ?? throw new InvalidOperationException($"The metric {property.Name} needs a [Description]."),
                metric.Formula,
                metric.Unit,
                MetricDefinition.ToNumber(property.GetValue(empty)),
                metric.NeedsTime
            )
            {
                Group = metric.Group,
                Property = property,
            },
        ];
}
