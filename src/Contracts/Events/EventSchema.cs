using Pipeline.Contracts.Labels;

namespace Pipeline.Contracts.Events;

/// <summary>Generates the JSON Schema (draft 2020-12) of canonical events from the validation rules.</summary>
static class EventSchema
{
    public const string Path = "/schemas/event.json";

    /// <summary>Returns the standalone schema document that is served at <see cref="Path"/>.</summary>
    public static JsonObject Document()
    {
        var schema = new JsonObject
        {
            ["$schema"] = "https://json-schema.org/draft/2020-12/schema",
            ["$id"] = Path,
            ["title"] = "Efficiency event",
        };
        foreach (var (name, value) in Event())
            schema[name] = value?.DeepClone();
        return schema;
    }

    /// <summary>Returns the schema for embedding, without <c>$schema</c>, <c>$id</c> and <c>title</c>.</summary>
    public static JsonObject Event()
    {
        var schema = BuildObjectSchema(EventFields.Own);
        schema["description"] = "Other unambiguous notations are also accepted. The response lists them in warnings.";
        schema["oneOf"] = new JsonArray([
            .. Enum.GetValues<EventType>().Where(t => t != EventType.None).Select(BuildEventTypeSchema),
        ]);
        schema["examples"] = new JsonArray(Example(EventType.Annotation));
        return schema;
    }

    /// <summary>Returns a valid example event of the given type, with all applicable <c>data</c> fields.</summary>
    public static JsonObject Example(EventType type)
    {
        var example = new JsonObject();
        foreach (var field in EventFields.Own.Where(f => f.Required))
            example[field.Name] = JsonNode.Parse(field.Example);
        example["event_type"] = type.Name();
        foreach (
            var field in EventFields
                .Of(type)
                .Where(f => f.Name is not ("error" or "assignee" or "reset" or "unattended"))
        )
            example["data"]![field.Name] = JsonNode.Parse(field.Example);
        return example;
    }

    static JsonNode BuildEventTypeSchema(EventType type) =>
        new JsonObject
        {
            ["title"] = type.Name(),
            ["properties"] = new JsonObject
            {
                ["event_type"] = new JsonObject { ["const"] = type.Name() },
                ["data"] = BuildObjectSchema(EventFields.Of(type)),
            },
        };

    static JsonObject BuildObjectSchema(IEnumerable<EventField> fields)
    {
        var fieldList = fields.ToList();
        var schema = new JsonObject
        {
            ["type"] = "object",
            ["properties"] = new JsonObject(
                fieldList.Select(f => KeyValuePair.Create(f.Name, (JsonNode?)BuildFieldSchema(f)))
            ),
        };
        if (fieldList.Exists(f => f.Required))
            schema["required"] = new JsonArray([.. fieldList.Where(f => f.Required).Select(f => (JsonNode)f.Name)]);
        return schema;
    }

    static JsonObject BuildFieldSchema(EventField field)
    {
        var type = field.Structure
            ?? field.Kind switch
            {
                FieldKind.Number or FieldKind.Positive => "number",
                FieldKind.Boolean => "boolean",
                _ => "string",
            };
        var schema = new JsonObject
        {
            ["type"] = field.Required ? type : new JsonArray(type, "null"),
            ["description"] = field.Meaning,
        };
        if (field.Words is { } allowedValues)
            schema["enum"] = new JsonArray([
                .. allowedValues.Names.Select(w => (JsonNode?)w),
                .. field.Required ? [] : new JsonNode?[] { null },
            ]);
        else if (field.Format is not null)
            schema["format"] = field.Format;
        else if (field is { Kind: FieldKind.Key, Structure: null })
            (schema["minLength"], schema["maxLength"]) = (1, EventLimits.KeyCharactersMax);
        if (field.Kind == FieldKind.Positive)
            schema["minimum"] = 0;
        if (field == LabelSchema.Answers)
            (schema["items"], schema["maxItems"]) = (LabelSchema.BuildAnswerSchema(), LabelLimits.AnswersMax);
        if (field.Structure is null)
            schema["examples"] = new JsonArray(JsonNode.Parse(field.Example));
        return schema;
    }
}
