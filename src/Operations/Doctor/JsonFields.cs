namespace Pipeline.Operations.Doctor;

/// <summary>Reads JSON from hosts of any version, in which any field may be missing.</summary>
static class JsonFields
{
    /// <param name="field">A name, or a path with dots.</param>
    /// <returns>The value as text for people, or an empty string if it is missing.</returns>
    public static string Text(JsonNode? node, string field)
    {
        foreach (var name in field.Split('.'))
            node = (node as JsonObject)?[name];
        return node switch
        {
            null => "",
            JsonValue value when value.TryGetValue<string>(out var text) => ShortenTime(text),
            _ => node.ToJsonString(),
        };
    }

    public static double? Number(JsonNode? node, string field) =>
        double.TryParse(Text(node, field), CultureInfo.InvariantCulture, out var number) ? number : null;

    static string ShortenTime(string text) =>
        text.Length > 19
        && text[10] == 'T'
        && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture)
            : text;
}
