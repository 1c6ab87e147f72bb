namespace Pipeline.Analysis.Grpc;

/// <summary>
/// Converts string parameters to the types in the algorithm's JSON Schema. For example, <c>"2"</c> becomes 2 if the
/// schema expects a number.
/// </summary>
static class AnalyticsParameters
{
    /// <summary>In a JSON request, the root object and <c>parameters</c> take two levels of the depth limit.</summary>
    static readonly JsonDocumentOptions JsonOptions = new() { MaxDepth = AnalysisLimits.DepthMax - 2 };

    /// <summary>Converts the parameters. Those without a declared type stay strings for the engine to check.</summary>
    /// <exception cref="AnalysisException">A string can't be converted to any of the allowed types.</exception>
    public static JsonElement? Read(IReadOnlyDictionary<string, string> rawParameters, JsonElement? schema)
    {
        if (rawParameters.Count == 0)
            return null;
        var parameters = new JsonObject();
        foreach (var (name, text) in rawParameters)
            parameters[name] =
                schema is { } s && FindProperty(s, name) is { } property
                    ? ConvertValue(name, text, GetAllowedTypes(property))
                    : text;
        return JsonSerializer.SerializeToElement(parameters);
    }

    static JsonElement? FindProperty(JsonElement schema, string name) =>
        schema.ValueKind == JsonValueKind.Object
        && schema.TryGetProperty("properties", out var properties)
        && properties.ValueKind == JsonValueKind.Object
        && properties.TryGetProperty(name, out var property)
        && property.ValueKind == JsonValueKind.Object
            ? property
            : null;

    static List<string> GetAllowedTypes(JsonElement schema)
    {
        if (schema.TryGetProperty("type", out var type))
            return type.ValueKind == JsonValueKind.Array
                ? [.. type.EnumerateArray().Select(t => t.ToString())]
                : [type.ToString()];
        foreach (var keyword in new[] { "anyOf", "oneOf" })
            if (schema.TryGetProperty(keyword, out var alternatives) && alternatives.ValueKind == JsonValueKind.Array)
                return
                [
                    .. alternatives
                        .EnumerateArray()
                        .Where(s => s.ValueKind == JsonValueKind.Object)
                        .SelectMany(GetAllowedTypes),
                ];
        return [];
    }

    static JsonNode? ConvertValue(string name, string text, List<string> types)
    {
        var trimmed = text.Trim();
        foreach (var type in types.Where(t => t != "string"))
            if (TryParse(trimmed, type, out var value))
                return value;
        return types.Count == 0 || types.Contains("string")
            ? JsonValue.Create(text)
            : throw new AnalysisException(
                new AnalysisFault(
                    AnalysisFaultCode.InvalidParameters,
                    $"{name} must be of type {string.Join(" or ", types)}.",
                    "/parameters/" + name
                )
            );
    }

    static bool TryParse(string text, string type, out JsonNode? value)
    {
        value = type switch
        {
            "integer"
                when long.TryParse(
                    text,
                    NumberStyles.AllowLeadingSign,
                    CultureInfo.InvariantCulture,
                    out var integer
                ) => JsonValue.Create(integer),
            // 2.0 and 1e3 are integers, too.
            "integer"
                when ParseNumber(text) is { } number && Math.Abs(number) < 1L << 53 && Math.Floor(number) == number =>
                JsonValue.Create((long)number),
            "number" when ParseNumber(text) is { } number => JsonValue.Create(number),
            // The parsing ignores case, so it accepts Python's True and False.
            "boolean" when bool.TryParse(text, out var flag) => JsonValue.Create(flag),
            "array" => ParseJson(text, JsonValueKind.Array),
            "object" => ParseJson(text, JsonValueKind.Object),
            _ => null,
        };
        return value is not null || (type == "null" && text is ("null" or "None"));
    }

    static double? ParseNumber(string text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
        && double.IsFinite(number)
            ? number
            : null;

    static JsonNode? ParseJson(string text, JsonValueKind kind)
    {
        try
        {
            return
                JsonStrings.HasOnlyScalarEscapes(Encoding.UTF8.GetBytes(text))
                && JsonNode.Parse(text, documentOptions: JsonOptions) is { } node
                && node.GetValueKind() == kind
                ? node
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
