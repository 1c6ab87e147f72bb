using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Pipeline.Analysis.Schedules;

/// <summary>A YAML mapping that allows only known fields.</summary>
sealed class YamlFields
{
    readonly string _file;
    readonly YamlMappingNode _node;

    public YamlFields(string file, YamlNode node, string[] knownFields)
    {
        _file = file;
        _node =
            node as YamlMappingNode
            ?? throw new ScheduleException(
                file,
                node.Start.Line,
                $"expected a mapping with the fields {string.Join(", ", knownFields)}."
            );
        foreach (var key in _node.Children.Keys)
            if (!knownFields.Contains(key.ToString()))
                throw new ScheduleException(
                    file,
                    key.Start.Line,
                    $"{key} is not a known field. Valid fields: {string.Join(", ", knownFields)}."
                );
    }

    YamlNode? Find(string name) => _node.Children.FirstOrDefault(c => c.Key.ToString() == name).Value;

    public bool Has(string name) => Find(name) is not null;

    public long GetLine(string name) => (Find(name) ?? _node).Start.Line;

    public ScheduleException Error(string name, string problem) => new(_file, GetLine(name), problem);

    public string? GetString(string name) =>
        Find(name) switch
        {
            null => null,
            YamlScalarNode { Value: { Length: > 0 } text } => text,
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
            YamlSequenceNode list =>
            [
                .. list.Children.Select(c =>
                    c is YamlScalarNode { Value: { Length: > 0 } text }
                        ? text
                        : throw Error(name, $"{name} must be a list of names.")
                ),
            ],
            _ => throw Error(name, $"{name} must be a list of names."),
        };

    public YamlFields? GetMapping(string name, string[] knownFields) =>
        Find(name) is { } node ? new YamlFields(_file, node, knownFields) : null;

    public JsonNode? GetValue(string name) => Find(name) is { } node ? ToJson(node, 1) : null;

    public JsonNode? GetJson(string name) =>
        Find(name) is not { } node ? null
        : node is YamlMappingNode ? ToJson(node, 1)
        : throw Error(name, $"{name} must be a mapping.");

    /// <summary>Also reads True and TRUE as booleans. In parameters, they stay texts for compatibility.</summary>
    public JsonNode? GetFilter(string name)
    {
        var filter = GetValue(name);
        if (filter is not JsonObject)
            return filter;
        foreach (var (key, value) in (YamlMappingNode)Find(name)!)
            if (value is YamlScalarNode { Style: ScalarStyle.Plain } plain && bool.TryParse(plain.Value, out var flag))
                filter[key.ToString()] = flag;
        return filter;
    }

    /// <summary>Follows YAML's core schema: a quoted scalar is a string.</summary>
    /// <param name="level">Limits the depth, because an alias can refer to the node that contains it.</param>
    JsonNode? ToJson(YamlNode node, int level) =>
        node switch
        {
            YamlMappingNode or YamlSequenceNode when level >= AnalysisLimits.DepthMax => throw new ScheduleException(
                _file,
                node.Start.Line,
                $"the value is nested deeper than {AnalysisLimits.DepthMax - 1} levels, or contains itself."
            ),
            YamlMappingNode map => ToJson(map, level),
            YamlSequenceNode list => new JsonArray([.. list.Children.Select(c => ToJson(c, level + 1))]),
            YamlScalarNode { Style: ScalarStyle.Plain, Value: var text } => text switch
            {
                null or "" or "null" or "~" => null,
                "true" => JsonValue.Create(true),
                "false" => JsonValue.Create(false),
                _ when long.TryParse(
                        text,
                        NumberStyles.AllowLeadingSign,
                        CultureInfo.InvariantCulture,
                        out var integer
                    ) => JsonValue.Create(integer),
                _ when double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
                        && double.IsFinite(number) => JsonValue.Create(number),
                _ => JsonValue.Create(text),
            },
            YamlScalarNode scalar => JsonValue.Create(scalar.Value),
            _ => throw new ScheduleException(_file, node.Start.Line, "this kind of YAML node is not supported."),
        };

    JsonObject ToJson(YamlMappingNode map, int level)
    {
        var json = new JsonObject();
        foreach (var (name, value) in map.Children)
            if (!json.TryAdd(name.ToString(), ToJson(value, level + 1)))
                throw new ScheduleException(_file, name.Start.Line, $"{name} is given twice.");
        return json;
    }
}
