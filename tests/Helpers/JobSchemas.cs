using System.Text.Json;
using Json.Schema;

namespace Pipeline.Helpers;

/// <summary>Validates the records of analysis jobs against the published JSON Schemas.</summary>
public static class JobSchemas
{
    public static string Read(string name) =>
        File.ReadAllText(Path.Combine(Repository.Root, "src", "Ingest", "Docs", "Schemas", name));

    public static bool IsRequest(string json) => IsValid("analysis-request.json", json);

    public static bool IsResult(string json) => IsValid("analysis-result.json", json);

    static bool IsValid(string schema, string json) =>
        JsonSchema
            .FromText(Read(schema))
            .Evaluate(JsonElement.Parse(json), new EvaluationOptions { RequireFormatValidation = true })
            .IsValid;
}
