using Pipeline.Sinks.Influx;

namespace Pipeline.Features.Statistics.Performance;

/// <summary>
/// The performance query for InfluxDB 3. Its <c>/query</c> endpoint takes no parameters, so this uses the v3 API.
/// </summary>
static class Influx3Performance
{
    /// <summary>
    /// The path and query string for a GET request. The times are numbers that we compute. They are part of the
    /// statement, where they limit how much data InfluxDB reads.
    /// </summary>
    public static string Path(PerformanceQuery query, InfluxOptions options) =>
        $"api/v3/query_influxql?db={Uri.EscapeDataString(options.GetBucket(query.Tenant))}&format=json"
        + $"&q={Uri.EscapeDataString(Statement(query))}"
        + $"&params={Uri.EscapeDataString(JsonSerializer.Serialize(InfluxQlPerformance.Parameters(query)))}";

    static string Statement(PerformanceQuery query) =>
        InfluxQlPerformance.Statement(query, $"{query.FromNanoseconds}", $"{query.ToNanoseconds}");

    /// <summary>Each row is an object without its null fields. Its <c>time</c> is the step's start in UTC.</summary>
    /// <exception cref="InfluxUnavailableException">The response is malformed.</exception>
    public static PerformanceSeries Read(ReadOnlyMemory<byte> response, TimeSpan step) =>
        InfluxResponse.Read(response, rows =>
        {
            var points = new PerformanceSeriesBuilder(step);
            foreach (var row in rows.EnumerateArray())
            {
                var time = DateTime.Parse(
                    row.GetProperty("time").GetString()!,
                    CultureInfo.InvariantCulture,
                    DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal
                );
                foreach (var field in PerformanceSeriesBuilder.Fields)
                    if (row.TryGetProperty(field.Name(), out var value) && value.ValueKind == JsonValueKind.Number)
                        points.Add(field, time, value.GetDouble());
            }
            return points.ToSeries();
        });
}
