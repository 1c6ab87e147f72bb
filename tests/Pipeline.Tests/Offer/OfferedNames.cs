using System.Text.Json;
using System.Text.RegularExpressions;

namespace Pipeline.Pipeline.Tests.Offer;

/// <summary>Lists the names that users' programs, dashboards and configurations depend on.</summary>
static partial class OfferedNames
{
    const int LevelsMax = 8;

    /// <summary>
    /// The routes in an OpenAPI document, with their parameters and the fields of requests and successful responses.
    /// </summary>
    public static IEnumerable<string> OfCalls(JsonElement api)
    {
        foreach (var path in api.GetProperty("paths").EnumerateObject())
        foreach (var verb in path.Value.EnumerateObject())
        {
            var call = $"{verb.Name.ToUpperInvariant()} {path.Name}";
            yield return call;
            foreach (var response in verb.Value.GetProperty("responses").EnumerateObject())
                yield return $"{call} status {response.Name}";
            foreach (var parameter in Items(verb.Value, "parameters"))
                yield return $"{call} ?{parameter.GetProperty("name").GetString()}";
            foreach (var field in Contents(verb.Value, "requestBody").SelectMany(c => Fields(c, api, "", 0)))
                yield return $"{call} takes{field}";
            foreach (
                var answer in verb.Value.GetProperty("responses").EnumerateObject().Where(r => r.Name.StartsWith('2'))
            )
            foreach (
                var field in Contents(verb.Value.GetProperty("responses"), answer.Name)
                    .SelectMany(c => Fields(c, api, "", 0))
            )
                yield return $"{call} answers{field}";
        }
    }

    /// <summary>The field names of a response.</summary>
    public static IEnumerable<string> OfResponse(JsonElement json, string path) =>
        json.ValueKind switch
        {
            JsonValueKind.Object => json.EnumerateObject()
                .SelectMany(p => OfResponse(p.Value, $"{path}.{p.Name}").Prepend($"{path}.{p.Name}")),
            JsonValueKind.Array => json.EnumerateArray().SelectMany(e => OfResponse(e, path + "[]")),
            _ => [],
        };

    /// <summary>Pipeline's metrics with their types and labels, from the response of <c>/metrics</c>.</summary>
    public static IEnumerable<string> OfMetrics(string page)
    {
        foreach (var line in page.Split('\n').Where(l => l.Contains("pipeline_", StringComparison.Ordinal)))
            if (line.StartsWith("# TYPE ", StringComparison.Ordinal))
                yield return "metric " + line["# TYPE ".Length..].Trim();
            else if (Sample().Match(line) is { Success: true } sample)
                foreach (Match label in Label().Matches(sample.Groups["labels"].Value))
                    yield return $"metric {sample.Groups["name"].Value} label {label.Groups[1].Value}";
    }

    static IEnumerable<JsonElement> Items(JsonElement json, string name) =>
        json.TryGetProperty(name, out var items) ? items.EnumerateArray() : [];

    static IEnumerable<JsonElement> Contents(JsonElement json, string name) =>
        json.TryGetProperty(name, out var body) && body.TryGetProperty("content", out var content)
            ? content
                .EnumerateObject()
                .Where(c => c.Value.TryGetProperty("schema", out _))
                .Select(c => c.Value.GetProperty("schema"))
            : [];

    static IEnumerable<string> Fields(JsonElement schema, JsonElement api, string path, int level)
    {
        while (schema.TryGetProperty("$ref", out var reference))
            schema = reference.GetString()!.Split('/').Skip(1).Aggregate(api, (at, name) => at.GetProperty(name));
        if (level > LevelsMax)
            yield break;
        foreach (var variant in Items(schema, "oneOf"))
        foreach (var field in Fields(variant, api, path, level + 1))
            yield return field;
        if (schema.TryGetProperty("items", out var items))
            foreach (var field in Fields(items, api, path + "[]", level + 1))
                yield return field;
        if (schema.TryGetProperty("additionalProperties", out var values) && values.ValueKind == JsonValueKind.Object)
            foreach (var field in Fields(values, api, path + ".*", level + 1))
                yield return field;
        if (schema.TryGetProperty("properties", out var properties))
            foreach (var property in properties.EnumerateObject())
            {
                yield return $"{path}.{property.Name}";
                foreach (var field in Fields(property.Value, api, $"{path}.{property.Name}", level + 1))
                    yield return field;
            }
    }

    [GeneratedRegex(@"^(?<name>[a-z_]+)\{(?<labels>.*)\} ")]
    private static partial Regex Sample();

    [GeneratedRegex("""(?:^|,)([a-z_]+)=""")]
    private static partial Regex Label();
}
