using System.Globalization;
using System.Text.Json;

namespace Pipeline.Oracle;

/// <summary>
/// Maps metrics to their names in docs/reference/work-metrics.md, and compares them with a response. Percentiles may
/// differ by 1%, and everything else only by floating-point rounding.
/// </summary>
static class JsonNames
{
    const double PercentileTolerance = 0.01,
        FloatTolerance = 1e-9;

    public static IReadOnlyDictionary<string, decimal?> Of(object metrics) =>
        metrics
            .GetType()
            .GetProperties()
            .ToDictionary(
                p => JsonNamingPolicy.SnakeCaseLower.ConvertName(p.Name),
                p =>
                    p.GetValue(metrics) is { } value
                        ? Convert.ToDecimal(value, CultureInfo.InvariantCulture)
                        : (decimal?)null
            );

    public static IEnumerable<string> Differences(IReadOnlyDictionary<string, decimal?> metrics, JsonElement response)
    {
        foreach (var (name, metric) in metrics)
            if (!response.TryGetProperty(name, out var value))
                yield return $"{name}: {Text(metric)} expected, not there";
            else if (!Agree(name, metric, value))
                yield return $"{name}: {Text(metric)} expected, {value.GetRawText()} given";
    }

    static bool Agree(string name, decimal? metric, JsonElement value)
    {
        if (metric is null || value.ValueKind != JsonValueKind.Number)
            return metric is null && value.ValueKind == JsonValueKind.Null;
        var (expected, actual) = ((double)metric.Value, value.GetDouble());
        return Math.Abs(actual - expected)
            <= (Math.Abs(expected) * (IsPercentile(name) ? PercentileTolerance : 0))
                + (FloatTolerance * Math.Max(1, Math.Abs(expected)));
    }

    static bool IsPercentile(string name) =>
        name.Contains("_p5", StringComparison.Ordinal) || name.Contains("_p9", StringComparison.Ordinal);

    static string Text(decimal? metric) => metric?.ToString(CultureInfo.InvariantCulture) ?? "null";
}
