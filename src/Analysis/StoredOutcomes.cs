using System.Text.Json;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Analysis;

/// <summary>
/// Completes the outcome of an analysis of stored events. Algorithms see only numbers, so they can neither date a
/// result nor explain a missing value.
/// </summary>
static class StoredOutcomes
{
    /// <summary>How native and Python algorithms reject a missing value.</summary>
    const string NotFinite = "is not a finite number";

    /// <summary>The parameters with which algorithms accept missing values.</summary>
    static readonly (string Name, string Value)[] Options = [("nan", "omit"), ("missing", "skip")];

    /// <summary>The fields in which algorithms return positions in their input.</summary>
    static readonly string[] IndexFields = ["indexes", "anomalies"];

    public static AnalysisOutcome Complete(AnalysisOutcome outcome, AlgorithmDescription algorithm) =>
        outcome switch
        {
            { Metadata.Events: null } or { Metadata: null } => outcome,
            { Fault: null } => outcome with
            {
                Metadata = outcome.Metadata with { Events = WithTimes(outcome.Metadata.Events, outcome.Result) },
            },
            { Fault: { Reason: AnalysisFaultCode.InvalidInput } fault }
                when fault.Message.Contains(NotFinite, StringComparison.Ordinal) => outcome with
            {
                Fault = MissingValues(outcome.Metadata.Events, algorithm),
            },
            _ => outcome,
        };

    static AnalysedEvents WithTimes(AnalysedEvents events, ReadOnlyMemory<byte> result)
    {
        if (events.Rows is null)
            return events;
        using var parsed = JsonDocument.Parse(result, new JsonDocumentOptions { MaxDepth = int.MaxValue });
        var indexes = FindIndexes(parsed.RootElement, events.Rows.Count);
        return WithForecastDates(events with { Indexes = indexes }, parsed.RootElement);
    }

    /// <summary>A custom algorithm may use the same field names for something else.</summary>
    static int[]? FindIndexes(JsonElement result, int rowCount)
    {
        foreach (var name in IndexFields)
            if (
                result.TryGetProperty(name, out var list)
                && list.ValueKind == JsonValueKind.Array
                && list.GetArrayLength() <= rowCount
                && list.EnumerateArray().All(IsIndex)
            )
                return [.. list.EnumerateArray().Select(item => item.GetInt32())];
        return null;

        bool IsIndex(JsonElement item) =>
            item.ValueKind == JsonValueKind.Number && item.TryGetInt32(out var index) && index >= 0 && index < rowCount;
    }

    static AnalysedEvents WithForecastDates(AnalysedEvents events, JsonElement result)
    {
        // After buckets were left out, a step of the forecast is no longer one bucket.
        if (events is not { Window: { } window, HasSkippedBuckets: false })
            return events;
        if (!result.TryGetProperty("forecast", out var forecast) || forecast.ValueKind != JsonValueKind.Array)
            return events;
        var starts = window.BucketsAfter().Take(Math.Min(forecast.GetArrayLength(), StoredInputs.BucketsMax)).ToList();
        return events with
        {
            ForecastRows = starts.ConvertAll(StoredInputs.Text),
            ForecastDates = window.Dates(starts),
        };
    }

    static AnalysisFault MissingValues(AnalysedEvents events, AlgorithmDescription algorithm)
    {
        var cause = events.Rows is null
            ? "Some users have no value for a feature, because they did no such work in the window."
            : "The metric has no value in buckets without work, such as weekends.";
        var own = Options
            .Where(o =>
                algorithm.Parameters.TryGetProperty("properties", out var known) && known.TryGetProperty(o.Name, out _)
            )
            .Select(o => $"parameters.{o.Name} to \"{o.Value}\", or ")
            .FirstOrDefault();
        return new AnalysisFault(
            AnalysisFaultCode.InvalidInput,
            $"{cause} To leave out these missing values, set {own}input.events.skip_empty to true.",
            "/input"
        );
    }
}
