using System.Text.Json.Nodes;

namespace Pipeline.Deploy.Tests;

/// <summary>Compares a host's responses with those that were recorded for the previous release's database.</summary>
static class RecordedResponses
{
    /// <param name="request">Returns the response for a path.</param>
    /// <param name="changing">The prefixes of the responses, or of their fields, that the test itself changes.</param>
    public static async Task AssertAsync(Func<string, Task<JsonNode>> request, params string[] changing)
    {
        var file = Repository.Fixture($"{Builds.PreviousFormat}/answers.json");
        foreach (var (path, response) in JsonNode.Parse(await File.ReadAllTextAsync(file))!["answers"]!.AsObject())
            if (IsStable(path))
                AssertIncludes(path, response, await FinalAsync(path), IsStable);

        bool IsStable(string path) => !changing.Any(prefix => path.StartsWith(prefix, StringComparison.Ordinal));

        // After a restore, the task follower and label quality have to catch up, and after an upgrade, the blocks.
        Task<JsonNode> FinalAsync(string path) =>
            Until.DoneAsync(
                path,
                () => request(path),
                r =>
                    r is not JsonObject
                    || (
                        r["tasks_complete_to"] is null
                        && (bool?)r["is_current"] != false
                        && !$"{r["incomplete_reasons"]}".Contains("events_unbuilt")
                    )
            );
    }

    /// <summary>A later release may add fields, and may round differently.</summary>
    static void AssertIncludes(string path, JsonNode? recorded, JsonNode? actual, Func<string, bool> isStable)
    {
        // The statement of an open month reports the latest restore, and these tests restore the database.
        if (recorded is JsonObject fields && actual is JsonObject)
            foreach (var (name, value) in fields.Where(f => f.Key != "restore" && isStable($"{path}/{f.Key}")))
                AssertIncludes($"{path}/{name}", value, actual[name], isStable);
        else if (recorded is JsonArray items && actual is JsonArray now && items.Count == now.Count)
            foreach (var (index, item) in items.Index())
                AssertIncludes($"{path}/{index}", item, now[index], isStable);
        else
            Assert.True(
                JsonNode.DeepEquals(recorded, actual)
                    || (
                        recorded is JsonValue value
                        && value.TryGetValue(out double number)
                        && Math.Abs(number - (double)actual!) <= 1e-12 * Math.Abs(number)
                    ),
                $"{path} was {recorded} and is {actual}"
            );
    }
}
