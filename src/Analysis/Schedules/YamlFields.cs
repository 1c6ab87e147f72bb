using Pipeline.Hosting.Yaml;

namespace Pipeline.Analysis.Schedules;

/// <summary>A YAML mapping that allows only known fields.</summary>
sealed class YamlFields
{
    readonly string _file;
    readonly Node _node;

    public YamlFields(string file, Node node, string[] knownFields)
    {
        (_file, _node) = (file, node);
        var valid = string.Join(", ", knownFields);
        if (node.Fields is null)
            throw new ScheduleException(file, node.Line, $"expected a mapping with the fields {valid}.");
        if (node.Fields.Keys.Except(knownFields).FirstOrDefault() is { } unknown)
            throw Error(unknown, $"{unknown} is not a known field. Valid fields: {valid}.");
    }

    Node? Find(string name) => _node.Fields!.GetValueOrDefault(name);

    public bool Has(string name) => Find(name) is not null;

    public long GetLine(string name) => (Find(name) ?? _node).Line;

    public ScheduleException Error(string name, string problem) => new(_file, GetLine(name), problem);

    public string? GetString(string name) =>
        Find(name) switch
        {
            null => null,
            { Scalar: { Length: > 0 } text } => text,
            _ => throw Error(name, $"{name} must be a non-empty string."),
        };

    public string GetRequiredString(string name) => GetString(name) ?? throw Error(name, $"{name} is required.");

    public int GetInt32(string name, int fallback, int max) =>
        GetString(name) is not { } text ? fallback
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var value)
        && value > 0
        && value <= max
            ? value
        : throw Error(name, $"{name} must be a whole number from 1 to {max}.");

    public bool GetBoolean(string name) =>
        bool.TryParse(GetString(name) ?? "false", out var value)
            ? value
            : throw Error(name, $"{name} must be true or false.");

    public IReadOnlyList<string>? GetStrings(string name) =>
        Find(name) switch
        {
            null => null,
            { Items: { } items } when items.TrueForAll(i => i.Scalar is { Length: > 0 }) => items.ConvertAll(i =>
                i.Scalar!
            ),
            _ => throw Error(name, $"{name} must be a list of names."),
        };

    public YamlFields? GetMapping(string name, string[] knownFields) =>
        Find(name) is { } node ? new YamlFields(_file, node, knownFields) : null;

    public JsonNode? GetValue(string name) => Find(name) is { } node ? ToJson(node, 1) : null;

    public JsonObject? GetObject(string name) =>
        Has(name) ? GetValue(name) as JsonObject ?? throw Error(name, $"{name} must be a mapping.") : null;

    /// <summary>Follows YAML's core schema: a quoted scalar is a string.</summary>
    JsonNode? ToJson(Node node, int level) =>
        node switch
        {
            { Scalar: null } when level >= AnalysisLimits.DepthMax => throw new ScheduleException(
                _file,
                node.Line,
                $"the value is nested deeper than {AnalysisLimits.DepthMax - 1} levels."
            ),
            { Fields: { } fields } => new JsonObject(
                fields.Select(f => KeyValuePair.Create(f.Key, ToJson(f.Value, level + 1)))
            ),
            { Items: { } items } => new JsonArray([.. items.Select(item => ToJson(item, level + 1))]),
            { IsPlain: true, Text: { } text } => ParsePlain(text),
            _ => JsonValue.Create(node.Text),
        };

    static JsonValue ParsePlain(string text)
    {
        if (bool.TryParse(text, out var flag))
            return JsonValue.Create(flag);
        if (long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var integer))
            return JsonValue.Create(integer);
        return
            double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            && double.IsFinite(number)
            ? JsonValue.Create(number)
            : JsonValue.Create(text);
    }
}
