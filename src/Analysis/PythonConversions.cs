using System.Buffers;
using Pipeline.Analysis.Python;

namespace Pipeline.Analysis;

/// <summary>Converts the results and errors of Python workers to the engine's types.</summary>
static class PythonConversions
{
    public static AnalysisFault ToFault(PythonError error) =>
        new(
            error.Code switch
            {
                PythonErrorCode.UnknownAlgorithm => AnalysisFaultCode.UnknownAlgorithm,
                PythonErrorCode.InvalidParameters => AnalysisFaultCode.InvalidParameters,
                PythonErrorCode.InvalidInput => AnalysisFaultCode.InvalidInput,
                PythonErrorCode.TooFewValues => AnalysisFaultCode.TooFewValues,
                PythonErrorCode.InputTooLarge or PythonErrorCode.ResultTooLarge => AnalysisFaultCode.TooLarge,
                PythonErrorCode.AlgorithmFailed => AnalysisFaultCode.AlgorithmFailed,
                PythonErrorCode.Timeout => AnalysisFaultCode.Timeout,
                PythonErrorCode.MemoryLimit => AnalysisFaultCode.MemoryLimit,
                PythonErrorCode.Busy => AnalysisFaultCode.Overloaded,
                PythonErrorCode.Unavailable => AnalysisFaultCode.Unavailable,
                PythonErrorCode.Cancelled => AnalysisFaultCode.Cancelled,
                // The remaining errors count as crashes, because the call may succeed in another worker.
                _ => AnalysisFaultCode.WorkerCrashed,
            },
            error.Message,
            error.Code switch
            {
                PythonErrorCode.UnknownAlgorithm => "/algorithm",
                PythonErrorCode.InvalidParameters => $"/parameters{error.Path}",
                PythonErrorCode.InvalidInput or PythonErrorCode.TooFewValues or PythonErrorCode.InputTooLarge =>
                    "/input",
                _ => "",
            }
        );

    /// <summary>Serializes the result, replacing each <c>$array</c> placeholder with its array.</summary>
    public static ReadOnlyMemory<byte> ToJson(PythonResult result)
    {
        var buffer = new ArrayBufferWriter<byte>(256);
        using var json = new Utf8JsonWriter(buffer);
        Write(json, result.Json, result.Arrays);
        json.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    static void Write(Utf8JsonWriter json, JsonElement value, IReadOnlyList<PythonArray> arrays)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object
                when value.TryGetProperty("$array", out var index) && value.GetPropertyCount() == 1:
                Write(json, arrays[index.GetInt32()]);
                break;
            case JsonValueKind.Object:
                json.WriteStartObject();
                foreach (var field in value.EnumerateObject())
                {
                    json.WritePropertyName(field.Name);
                    Write(json, field.Value, arrays);
                }
                json.WriteEndObject();
                break;
            case JsonValueKind.Array:
                json.WriteStartArray();
                foreach (var item in value.EnumerateArray())
                    Write(json, item, arrays);
                json.WriteEndArray();
                break;
            default:
                value.WriteTo(json);
                break;
        }
    }

    static void Write(Utf8JsonWriter json, PythonArray array)
    {
        var columns = array.Shape[^1];
        json.WriteStartArray();
        for (var i = 0; i < array.Values.Length; i++)
        {
            if (array.Shape.Length == 2 && i % columns == 0)
                json.WriteStartArray();
            if (double.IsFinite(array.Values[i]))
                json.WriteNumberValue(array.Values[i]);
            else
                json.WriteNullValue();
            if (array.Shape.Length == 2 && i % columns == columns - 1)
                json.WriteEndArray();
        }
        json.WriteEndArray();
    }
}
