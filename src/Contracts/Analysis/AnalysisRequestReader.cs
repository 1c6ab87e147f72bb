using System.Text.Unicode;

namespace Pipeline.Contracts.Analysis;

/// <summary>
/// Parses and validates an analysis request. Ingest, the engine and the processors share this code, so an accepted
/// request is never rejected as malformed later. Only the engine checks the algorithm's name, parameters and minimum
/// input size.
/// </summary>
static class AnalysisRequestReader
{
    static readonly JsonReaderOptions ReaderOptions = new() { MaxDepth = AnalysisLimits.DepthMax };

    /// <summary>Parses an HTTP body or a Kafka record value as one request. Invalid input doesn't throw.</summary>
    /// <returns>Null on success, or the first error.</returns>
    public static AnalysisFault? Read(ReadOnlySpan<byte> json, out AnalysisRequest? request) =>
        Read(json, ReadRequest, out request);

    /// <summary>Parses JSON that contains only the value of <c>input.labels</c>.</summary>
    public static AnalysisFault? ReadLabels(ReadOnlySpan<byte> json, out AnalysisInput? input) =>
        Read(json, LabelsInputReader.Read, out input);

    delegate T ValueReader<out T>(ref Utf8JsonReader reader, ReadOnlySpan<byte> json);

    static AnalysisFault? Read<T>(ReadOnlySpan<byte> json, ValueReader<T> read, out T? value)
        where T : class
    {
        value = null;
        if (!Utf8.IsValid(json))
            return new AnalysisFault(AnalysisFaultCode.MalformedRequest, "The request is not valid UTF-8.");
        if (!JsonStrings.HasOnlyScalarEscapes(json))
            return new AnalysisFault(
                AnalysisFaultCode.MalformedRequest,
                "A string contains \\u0000 or an unpaired surrogate."
            );
        try
        {
            var reader = new Utf8JsonReader(json, ReaderOptions);
            reader.Read();
            var result = read(ref reader, json);
            if (reader.Read())
                return new AnalysisFault(
                    AnalysisFaultCode.MalformedRequest,
                    "There is extra content after the request's JSON object."
                );
            value = result;
            return null;
        }
        catch (JsonException e)
        {
            return new AnalysisFault(
                AnalysisFaultCode.MalformedRequest,
                $"The request is not valid JSON (line {e.LineNumber + 1}, byte {e.BytePositionInLine + 1}), or is nested deeper than {AnalysisLimits.DepthMax} levels."
            );
        }
        catch (AnalysisException e)
        {
            return e.Fault;
        }
    }

    static AnalysisRequest ReadRequest(ref Utf8JsonReader reader, ReadOnlySpan<byte> json)
    {
        var fields = new JsonFields("");
        string? requestId = null,
            algorithm = null;
        JsonElement? parameters = null;
        AnalysisInput? input = null;
        var (priority, options, timeoutOverrideMs) = (AnalysisPriority.Normal, (AnalysisOptions?)null, (int?)null);
        fields.ExpectObject(ref reader);
        while (fields.MoveNext(ref reader, out var name))
        {
            switch (name)
            {
                case "request_id":
                    requestId = fields.ReadString(ref reader, AnalysisLimits.RequestIdCharactersMax);
                    break;
                case "algorithm":
                    algorithm = fields.ReadString(ref reader, AnalysisLimits.AlgorithmCharactersMax);
                    break;
                case "parameters":
                    parameters = fields.ReadObject(ref reader);
                    break;
                case "priority":
                    priority = ReadPriority(ref reader, fields);
                    break;
                case "input":
                    input = AnalysisInputReader.Read(ref reader, json, fields.GetPath(name));
                    break;
                case "options":
                    options = ReadOptions(ref reader, fields.GetPath(name));
                    break;
                case "timeout_seconds":
                    timeoutOverrideMs = ReadTimeoutMs(ref reader, fields, 1000);
                    break;
                default:
                    throw fields.UnknownField(
                        "request_id, algorithm, parameters, priority, input, options, timeout_seconds"
                    );
            }
        }
        if (algorithm is null)
            throw JsonFields.Invalid("/algorithm", "algorithm is required.");
        options ??= AnalysisOptions.Default;
        return new AnalysisRequest(
            requestId,
            algorithm,
            parameters,
            priority,
            input,
            timeoutOverrideMs is { } ms ? options with { TimeoutMs = ms } : options
        );
    }

    static AnalysisPriority ReadPriority(ref Utf8JsonReader reader, JsonFields fields) =>
        fields.ReadString(ref reader, 16) is not { } name ? AnalysisPriority.Normal
        : AnalysisPriorities.TryParse(name, out var priority) ? priority
        : throw fields.InvalidValue("high, normal or low");

    static AnalysisOptions ReadOptions(ref Utf8JsonReader reader, string path)
    {
        var fields = new JsonFields(path);
        var options = AnalysisOptions.Default;
        if (!fields.ExpectObjectOrNull(ref reader))
            return options;
        while (fields.MoveNext(ref reader, out var name))
        {
            options = name switch
            {
                "prefer_native" => options with { PreferNative = fields.ReadBoolean(ref reader) },
                "allow_python" => options with { AllowPython = fields.ReadBoolean(ref reader) },
                "include_metadata" => options with { IncludeMetadata = fields.ReadBoolean(ref reader) },
                "timeout_ms" => options with { TimeoutMs = ReadTimeoutMs(ref reader, fields, 1) },
                _ => throw fields.UnknownField("prefer_native, allow_python, timeout_ms, include_metadata"),
            };
        }
        return options;
    }

    static int ReadTimeoutMs(ref Utf8JsonReader reader, JsonFields fields, int unitMs)
    {
        var ms = fields.ReadDouble(ref reader) * unitMs;
        return ms is >= 1 and <= AnalysisLimits.TimeoutMsMax
            ? (int)ms
            : throw fields.InvalidValue($"between 1 ms and {AnalysisLimits.TimeoutMsMax / 3_600_000} h");
    }
}
