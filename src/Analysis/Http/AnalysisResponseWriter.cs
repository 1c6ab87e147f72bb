using Pipeline.Analysis.EventInputs;

namespace Pipeline.Analysis.Http;

/// <summary>
/// Writes an outcome as <c>{request_id, status, result | error, metadata}</c>. A failed request outside a batch gets
/// problem details (RFC 9457) instead.
/// </summary>
static class AnalysisResponseWriter
{
    /// <param name="output">The algorithm's output. Pass it only for a response that isn't stored.</param>
    public static void Write(
        Utf8JsonWriter json,
        string? requestId,
        AnalysisOutcome outcome,
        bool withMetadata,
        string? output = null
    )
    {
        json.WriteStartObject();
        if (requestId is not null)
            json.WriteString("request_id", requestId);
        json.WriteString(
            "status",
            (
                outcome.Fault is null ? TaskState.Completed
                : outcome.Fault.Reason == AnalysisFaultCode.Cancelled ? TaskState.Cancelled
                : TaskState.Abandoned
            ).Name()
        );
        if (outcome.Fault is { } fault)
        {
            Write(json, fault);
        }
        else
        {
            json.WritePropertyName("result");
            json.WriteRawValue(outcome.Result.Span, skipInputValidation: true);
        }
        // A result for stored events always includes the metadata, which identifies its users and time buckets.
        if ((withMetadata || outcome.Metadata?.Events is not null) && outcome.Metadata is { } metadata)
            Write(json, metadata);
        if (output is not null)
            json.WriteString("output", output);
        json.WriteEndObject();
    }

    /// <summary>Writes problem details in Ingest's format, plus the <c>error</c> object that batches use.</summary>
    public static void WriteProblem(
        Utf8JsonWriter json,
        int status,
        string? requestId,
        AnalysisFault fault,
        string? output
    )
    {
        json.WriteStartObject();
        json.WriteString("type", $"urn:pipeline:problem:{fault.Code}");
        json.WriteString("title", Microsoft.AspNetCore.WebUtilities.ReasonPhrases.GetReasonPhrase(status));
        json.WriteNumber("status", status);
        json.WriteString("detail", fault.Message);
        json.WriteString("code", fault.Code);
        if (fault.Path.Length > 0)
            json.WriteString("parameter", fault.Path);
        if (requestId is not null)
            json.WriteString("request_id", requestId);
        Write(json, fault);
        if (output is not null)
            json.WriteString("output", output);
        json.WriteEndObject();
    }

    static void Write(Utf8JsonWriter json, AnalysisFault fault)
    {
        json.WriteStartObject("error");
        json.WriteString("code", fault.Code);
        json.WriteString("message", fault.Message);
        json.WriteString("path", fault.Path);
        json.WriteEndObject();
    }

    static void Write(Utf8JsonWriter json, AnalysisMetadata metadata)
    {
        json.WriteStartObject("metadata");
        json.WriteString("engine", metadata.Engine);
        json.WriteString("algorithm_version", metadata.AlgorithmVersion);
        json.WriteNumber("duration_ms", Math.Round(metadata.Duration.TotalMilliseconds, 3));
        json.WriteNumber("n", metadata.N);
        if (metadata.Worker is { } worker)
            json.WriteNumber("worker", worker);
        json.WriteBoolean("cached", metadata.IsCached);
        if (metadata.Attempts is { } attempts)
            json.WriteNumber("attempts", attempts);
        if (metadata.Events?.Window is { } window)
        {
            json.WriteStartObject("window");
            json.WriteString("from", window.From);
            json.WriteString("to", window.To);
            json.WriteEndObject();
        }
        if (metadata.Events?.Event is { } named)
        {
            json.WriteStartObject("event");
            EventQueryRequest.WriteFields(json, named);
            json.WriteEndObject();
        }
        Write(json, metadata.Events?.Warnings ?? []);
        Write(json, "groups", metadata.Events?.Groups);
        Write(json, "rows", metadata.Events?.Rows);
        Write(json, "dates", metadata.Events?.Dates);
        Write(json, "values", metadata.Events?.Values);
        Write(json, "index_rows", metadata.Events?.IndexRows);
        Write(json, "index_dates", metadata.Events?.IndexDates);
        Write(json, "forecast_rows", metadata.Events?.ForecastRows);
        Write(json, "forecast_dates", metadata.Events?.ForecastDates);
        Write(json, "users", metadata.Events?.Users);
        if (metadata.Events?.UserId is { } user)
            json.WriteString("user_id", user);
        json.WriteEndObject();
    }

    static void Write(Utf8JsonWriter json, IReadOnlyList<AnalysisWarning> warnings)
    {
        if (warnings.Count == 0)
            return;
        json.WriteStartArray("warnings");
        foreach (var (code, message) in warnings)
        {
            json.WriteStartObject();
            json.WriteString("code", code);
            json.WriteString("message", message);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    static void Write(Utf8JsonWriter json, string name, IReadOnlyList<double>? values)
    {
        if (values is null)
            return;
        json.WriteStartArray(name);
        foreach (var value in values)
            if (double.IsFinite(value))
                json.WriteNumberValue(value);
            else
                json.WriteNullValue();
        json.WriteEndArray();
    }

    static void Write(Utf8JsonWriter json, string name, IReadOnlyList<string>? texts)
    {
        if (texts is null)
            return;
        json.WriteStartArray(name);
        foreach (var text in texts)
            json.WriteStringValue(text);
        json.WriteEndArray();
    }

    /// <summary>Returns 429, 503 or 504 for a transient fault, and 4xx for any other. Never returns 500.</summary>
    public static int GetStatusCode(AnalysisFault? fault) =>
        fault?.Reason switch
        {
            null => 200,
            AnalysisFaultCode.MalformedRequest or AnalysisFaultCode.InvalidRequest => 400,
            AnalysisFaultCode.UnknownAlgorithm => 404,
            AnalysisFaultCode.Cancelled => 409,
            AnalysisFaultCode.TooLarge => 413,
            AnalysisFaultCode.InvalidParameters
            or AnalysisFaultCode.InvalidInput
            or AnalysisFaultCode.TooFewValues
            or AnalysisFaultCode.NotAllowed
            or AnalysisFaultCode.AlgorithmFailed
            or AnalysisFaultCode.MemoryLimit => 422,
            AnalysisFaultCode.Overloaded => 429,
            AnalysisFaultCode.Timeout => 504,
            _ => 503,
        };
}
