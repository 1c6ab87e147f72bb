namespace Pipeline.Analysis;

/// <summary>
/// Adds timestamps to the result of an analysis of stored events, and explains errors about missing values. Algorithms
/// can't do either, because they see only numbers.
/// </summary>
static class StoredOutcomes
{
    /// <summary>Part of the error message for a missing value, in both native and Python algorithms.</summary>
    const string NotFiniteMessage = "is not a finite number";

    /// <summary>The parameter values that make an algorithm skip missing values.</summary>
    static readonly (string Name, string Value)[] MissingValueOptions = [("nan", "omit"), ("missing", "skip")];

    /// <summary>The result fields that hold indexes into the input, in order of precedence.</summary>
    static readonly string[] IndexFields = ["anomalies", "indexes"];

    public static AnalysisOutcome Enrich(AnalysisOutcome outcome, AlgorithmDescription algorithm)
    {
        if (outcome.Metadata?.Events is not { } events)
            return outcome;
        var fault = outcome.Fault;
        if (fault is null)
            events = WithTimes(events, outcome.Result);
        else if (
            fault.Reason == AnalysisFaultCode.InvalidInput
            && fault.Message.Contains(NotFiniteMessage, StringComparison.Ordinal)
        )
            fault = MissingValuesFault(events, algorithm);
        return new(outcome.Result, fault, outcome.Metadata with { Events = events with { EventTimes = null } });
    }

    static AnalysedEvents WithTimes(AnalysedEvents events, ReadOnlyMemory<byte> result)
    {
        if ((events.Rows?.Count ?? events.EventTimes?.Length) is not { } count)
            return events;
        using var parsed = JsonDocument.Parse(result, new JsonDocumentOptions { MaxDepth = int.MaxValue });
        if (FindIndexes(parsed.RootElement, count) is { } indexes)
            events = WithIndexTimes(events, indexes);
        return events.Rows is null ? events : WithForecastDates(events, parsed.RootElement);
    }

    static AnalysedEvents WithIndexTimes(AnalysedEvents events, int[] indexes)
    {
        return Pick(events.EventTimes) is { } times
            ? events with
            {
                IndexRows = Array.ConvertAll(times, StoredInputs.FormatTime),
                IndexDates = events.Window?.GetLocalDates(times),
            }
            : events with
            {
                IndexRows = Pick(events.Rows),
                IndexDates = Pick(events.Dates),
            };

        T[]? Pick<T>(IReadOnlyList<T>? items) =>
            items is null ? null : Array.ConvertAll(indexes, index => items[index]);
    }

    /// <summary>Finds and validates row indexes. A custom algorithm may use the same fields for other data.</summary>
    static int[]? FindIndexes(JsonElement result, int rowCount)
    {
        foreach (var name in IndexFields)
            if (
                result.TryGetProperty(name, out var list)
                && list.ValueKind == JsonValueKind.Array
                && list.GetArrayLength() <= rowCount
                && list.EnumerateArray().All(IsIndex)
            )
                return [.. list.EnumerateArray().Select(item => (int)item.GetDouble())];
        return null;

        bool IsIndex(JsonElement item) =>
            item.ValueKind == JsonValueKind.Number
            && item.TryGetDouble(out var index)
            && double.IsInteger(index)
            && index >= 0
            && index < rowCount;
    }

    static AnalysedEvents WithForecastDates(AnalysedEvents events, JsonElement result)
    {
        // If buckets were skipped, forecast steps don't correspond to buckets, so they get no dates.
        if (events is not { Window: { } window, HasSkippedBuckets: false })
            return events;
        if (!result.TryGetProperty("forecast", out var forecast) || forecast.ValueKind != JsonValueKind.Array)
            return events;
        var starts = window.BucketsAfter().Take(Math.Min(forecast.GetArrayLength(), StoredInputs.BucketsMax)).ToList();
        return events with
        {
            ForecastRows = starts.ConvertAll(StoredInputs.FormatTime),
            ForecastDates = window.GetLocalDates(starts),
        };
    }

    static AnalysisFault MissingValuesFault(AnalysedEvents events, AlgorithmDescription algorithm)
    {
        var cause = events.Rows is null
            ? "Some users have no value for a feature, because they did no such work in the window."
            : "The metric has no value in buckets without work, such as weekends.";
        cause += string.Concat(events.Warnings.Select(warning => $" {warning.Message}"));
        var setting = MissingValueOptions
            .Where(o =>
                algorithm.Parameters.TryGetProperty("properties", out var properties)
                && properties.TryGetProperty(o.Name, out var parameter)
                && parameter.ValueKind == JsonValueKind.Object
                && parameter.TryGetProperty("enum", out var choices)
                && choices.EnumerateArray().Any(choice => $"{choice}" == o.Value)
            )
            .Select(o => $"parameters.{o.Name} to \"{o.Value}\"")
            .FirstOrDefault("input.events.skip_empty to true (input.skip_empty in a schedule without points.ahead)");
        return new AnalysisFault(
            AnalysisFaultCode.InvalidInput,
            $"{cause} To leave out these missing values, set {setting}.",
            "/input"
        );
    }
}
