using System.Text.Json.Serialization;

namespace Pipeline.Analysis;

/// <summary>An algorithm's entry in the response to <c>GET algorithms</c>.</summary>
/// <param name="Parameters">The JSON Schema of its parameters.</param>
/// <param name="Reads">The accepted input kinds: values, columns, texts or labels. Empty if it takes no input.</param>
/// <param name="Summary">A one-sentence description.</param>
/// <param name="Source">The publication that defines the algorithm. Optional for Python algorithms.</param>
/// <param name="Complexity">The implementation's time complexity for n values, rows or texts.</param>
sealed record AlgorithmDescription(
    string Name,
    string Version,
    JsonElement Parameters,
    AlgorithmCost Cost,
    string[] Reads,
    string Summary,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Source = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Complexity = null
);

/// <summary>The estimated running time for n values: <c>fixed_ms + per_value_us × n / 1000</c> ms.</summary>
sealed record AlgorithmCost(double FixedMs, double PerValueUs)
{
    public TimeSpan Estimate(long valueCount) =>
        TimeSpan.FromMilliseconds(Math.Clamp(FixedMs + (PerValueUs * valueCount / 1000), 0, MaxEstimateMs));

    /// <summary>Estimates are capped at one year.</summary>
    const double MaxEstimateMs = 365 * 86_400e3;
}
