namespace Pipeline.Analysis.Native;

enum ParameterType
{
    Integer,
    Number,
    Boolean,
    Text,
    Numbers,
    Matrix,
}

/// <summary>A parameter of a native algorithm. It defines both the published JSON Schema and the validation.</summary>
/// <param name="Default">The value to use if the parameter is omitted, or null if there is no default.</param>
sealed record Parameter(string Name, ParameterType Type, string Summary, object? Default = null)
{
    public bool IsRequired { get; init; }
    public double? Minimum { get; init; }
    public double? Maximum { get; init; }
    public double? ExclusiveMinimum { get; init; }
    public double? ExclusiveMaximum { get; init; }
    public string[]? Choices { get; init; }

    public JsonObject BuildSchema()
    {
        var schema = new JsonObject
        {
            ["type"] = Type switch
            {
                ParameterType.Integer => "integer",
                ParameterType.Number => "number",
                ParameterType.Boolean => "boolean",
                ParameterType.Text => "string",
                _ => "array",
            },
        };
        if (Type == ParameterType.Numbers)
            schema["items"] = new JsonObject { ["type"] = "number" };
        if (Type == ParameterType.Matrix)
            schema["items"] = new JsonObject
            {
                ["type"] = "array",
                ["items"] = new JsonObject { ["type"] = "number" },
            };
        schema["description"] = Summary;
        if (Choices is not null)
            schema["enum"] = new JsonArray([.. Choices.Select(c => JsonValue.Create(c))]);
        // For an array, the limits apply to its items.
        var numberSchema = Type == ParameterType.Numbers ? schema["items"]!.AsObject() : schema;
        foreach (
            var (keyword, limit) in ((string, double?)[])
                [
                    ("minimum", Minimum),
                    ("maximum", Maximum),
                    ("exclusiveMinimum", ExclusiveMinimum),
                    ("exclusiveMaximum", ExclusiveMaximum),
                ]
        )
            if (limit is { } value)
                numberSchema[keyword] = value;
        if (Default is not null)
            schema["default"] = Default is double[] numbers
                ? new JsonArray([.. numbers.Select(n => JsonValue.Create(n))])
                : JsonValue.Create(Default);
        return schema;
    }

    public object Read(JsonElement element) =>
        Type switch
        {
            ParameterType.Integer => (object)ReadInteger(element),
            ParameterType.Number => ReadNumber(element, ""),
            ParameterType.Boolean => element.ValueKind is JsonValueKind.True or JsonValueKind.False
                ? element.GetBoolean()
                : throw InvalidValue("true or false"),
            ParameterType.Text => ReadText(element),
            ParameterType.Numbers => ReadNumbers(element),
            _ => ReadMatrix(element),
        };

    AnalysisException InvalidValue(string expected, string pathSuffix = "") =>
        new(
            new AnalysisFault(
                AnalysisFaultCode.InvalidParameters,
                $"{Name} must be {expected}.",
                $"/parameters/{Name}{pathSuffix}"
            )
        );

    int ReadInteger(JsonElement element)
    {
        // JSON Schema counts 2.0 as an integer.
        var number = ReadNumber(element, "");
        return number == Math.Truncate(number) && Math.Abs(number) <= int.MaxValue
            ? (int)number
            : throw InvalidValue("a whole number");
    }

    double ReadNumber(JsonElement element, string pathSuffix)
    {
        if (
            element.ValueKind != JsonValueKind.Number
            || !element.TryGetDouble(out var number)
            || !double.IsFinite(number)
        )
            throw InvalidValue("a number", pathSuffix);
        if (number < Minimum || number > Maximum || number <= ExclusiveMinimum || number >= ExclusiveMaximum)
            throw InvalidValue(DescribeLimits(), pathSuffix);
        return number;
    }

    string DescribeLimits() =>
        (Minimum, ExclusiveMinimum, Maximum) switch
        {
            ({ } low, _, { } high) => FormattableString.Invariant($"from {low} to {high}"),
            (_, { } above, { } high) => FormattableString.Invariant($"above {above} and at most {high}"),
            (_, { } above, _) when ExclusiveMaximum is { } below => FormattableString.Invariant(
                $"above {above} and below {below}"
            ),
            ({ } low, _, _) => FormattableString.Invariant($"at least {low}"),
            (_, { } above, _) => FormattableString.Invariant($"above {above}"),
            _ => FormattableString.Invariant($"at most {Maximum}"),
        };

    string ReadText(JsonElement element)
    {
        var text = element.ValueKind == JsonValueKind.String ? element.GetString()! : throw InvalidValue("a string");
        return Choices is null || Choices.Contains(text)
            ? text
            : throw InvalidValue($"one of {string.Join(", ", Choices)}");
    }

    double[] ReadNumbers(JsonElement element)
    {
        if (element.ValueKind != JsonValueKind.Array || element.GetArrayLength() == 0)
            throw InvalidValue("an array of numbers");
        var index = 0;
        return [.. element.EnumerateArray().Select(n => ReadNumber(n, $"/{index++}"))];
    }

    /// <summary>Reads rows of equal length. A JSON null becomes NaN.</summary>
    NumberMatrix ReadMatrix(JsonElement element)
    {
        if (
            element.ValueKind != JsonValueKind.Array
            || element.GetArrayLength() == 0
            || element[0].ValueKind != JsonValueKind.Array
        )
            throw InvalidValue("an array of rows, each an array of numbers");
        var (rows, columns) = (element.GetArrayLength(), element[0].GetArrayLength());
        if ((long)rows * columns > AnalysisLimits.ValuesMax)
            throw new AnalysisException(
                new AnalysisFault(
                    AnalysisFaultCode.TooLarge,
                    $"{Name} has more than {AnalysisLimits.ValuesMax} numbers.",
                    $"/parameters/{Name}"
                )
            );
        var values = new double[rows * columns];
        var (row, index) = (0, 0);
        foreach (var rowElement in element.EnumerateArray())
        {
            if (rowElement.ValueKind != JsonValueKind.Array || rowElement.GetArrayLength() != columns)
                throw InvalidValue($"an array of rows of equal length; the first row has {columns} numbers", $"/{row}");
            var column = 0;
            foreach (var number in rowElement.EnumerateArray())
                values[index++] =
                    number.ValueKind == JsonValueKind.Null ? double.NaN : ReadNumber(number, $"/{row}/{column++}");
            row++;
        }
        return new NumberMatrix(rows, columns, values);
    }
}

/// <summary>A matrix in row-major order.</summary>
sealed record NumberMatrix(int Rows, int Columns, double[] Values);

/// <summary>The parameters of an algorithm. Validates a request's <c>parameters</c> object against them.</summary>
sealed class ParameterSet(params Parameter[] parameters)
{
    public JsonElement Schema { get; } =
        JsonSerializer.SerializeToElement(
            new JsonObject
            {
                ["type"] = "object",
                ["properties"] = new JsonObject(
                    parameters.Select(p => KeyValuePair.Create(p.Name, (JsonNode?)p.BuildSchema()))
                ),
                ["required"] = new JsonArray([
                    .. parameters.Where(p => p.IsRequired).Select(p => JsonValue.Create(p.Name)),
                ]),
                ["additionalProperties"] = false,
            }
        );

    /// <exception cref="AnalysisException">A parameter is invalid. The fault contains its path.</exception>
    public Arguments Read(JsonElement? element)
    {
        var values = new Dictionary<string, object>(StringComparer.Ordinal);
        if (element is { } json)
            foreach (var property in json.EnumerateObject())
            {
                var parameter = Array.Find(parameters, p => p.Name == property.Name)
                    ?? throw Fault(
                        $"There is no parameter {NearNames.Shown(property.Name)}. Valid parameters: {string.Join(", ", parameters.Select(p => p.Name).DefaultIfEmpty("none"))}.",
                        property.Name
                    );
                if (
                    property.Value.ValueKind != JsonValueKind.Null
                    && !values.TryAdd(property.Name, parameter.Read(property.Value))
                )
                    throw Fault($"{property.Name} is given twice.", property.Name);
            }
        foreach (var parameter in parameters)
            if (!values.ContainsKey(parameter.Name))
            {
                if (parameter.IsRequired)
                    throw Fault($"{parameter.Name} is required: {parameter.Summary}", parameter.Name);
                if (parameter.Default is { } value)
                    values[parameter.Name] = value;
            }
        return new Arguments(values);
    }

    static AnalysisException Fault(string message, string name) =>
        new(new AnalysisFault(AnalysisFaultCode.InvalidParameters, message, $"/parameters/{NearNames.Shown(name)}"));
}

/// <summary>The validated parameter values of one call, with defaults applied.</summary>
sealed class Arguments(IReadOnlyDictionary<string, object> values)
{
    public int GetInteger(string name) => (int)values[name];

    public double GetNumber(string name) =>
        Convert.ToDouble(values[name], System.Globalization.CultureInfo.InvariantCulture);

    public double? GetNumberOrNull(string name) =>
        values.TryGetValue(name, out var value)
            ? Convert.ToDouble(value, System.Globalization.CultureInfo.InvariantCulture)
            : null;

    public bool GetBoolean(string name) => (bool)values[name];

    public string GetText(string name) => (string)values[name];

    public string? GetTextOrNull(string name) => (string?)values.GetValueOrDefault(name);

    public double[] GetNumbers(string name) => (double[])values[name];

    public double[]? GetNumbersOrNull(string name) => (double[]?)values.GetValueOrDefault(name);

    public NumberMatrix GetMatrix(string name) => (NumberMatrix)values[name];
}
