using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Analysis;

namespace Pipeline.Helpers.Algorithms;

static class LabelRequests
{
    public static AnalysisEngine Engine { get; } = NativeEngine.New(new AnalysisSettings { CacheBytesMax = 0 }, out _);

    /// <param name="labels">JSON with single quotes, or an object to serialize.</param>
    public static string Json(string algorithm, object labels, string parameters = "{}")
    {
        var list = (labels as string)?.Replace('\'', '"') ?? JsonSerializer.Serialize(labels);
        return $$"""{"algorithm":"{{algorithm}}","input":{"labels":{{list}} },"parameters":{{parameters}} }""";
    }

    public static async Task<JsonNode> RunAsync(string algorithm, object labels, string parameters = "{}")
    {
        var outcome = await Engine.ExecuteAsync(
            NativeEngine.Request(Json(algorithm, labels, parameters)),
            CancellationToken.None
        );
        Assert.Null(outcome.Fault);
        return JsonNode.Parse(outcome.Result.Span)!;
    }

    /// <summary>Compares the fields that <paramref name="expected"/> has, at any depth.</summary>
    public static void AssertHas(JsonNode? expected, JsonNode? actual, double tolerance = 1e-9)
    {
        if (expected is JsonObject { Count: > 0 } fields)
            foreach (var (name, value) in fields)
            {
                Assert.True(actual!.AsObject().ContainsKey(name), $"{name} is missing");
                AssertHas(value, actual[name], tolerance);
            }
        else if (expected?.GetValueKind() == JsonValueKind.Number)
            Assert.Equal((double)expected, (double)actual!, tolerance);
        else
            Assert.Equal(expected?.ToJsonString(), actual?.ToJsonString());
    }
}
