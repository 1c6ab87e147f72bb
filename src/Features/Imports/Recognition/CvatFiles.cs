using Pipeline.Features.Imports.Files;

namespace Pipeline.Features.Imports.Recognition;

/// <summary>Recognizes CVAT's analytics events. A table can also have the columns scope and timestamp.</summary>
static class CvatFiles
{
    public static string? Recognize(FileHead head) =>
        head.HasColumns("scope", "timestamp", "obj_name") || head.HasColumns("scope", "timestamp", "job_id")
            ? $"CVAT events ({head.TextFormat})"
        : head.HasFields("timestamp") && IsScope(head.Field("scope").Text)
            ? $"CVAT events ({(head.IsArray ? "JSON" : "NDJSON")})"
        : null;

    /// <summary>A scope has the form VERB:NOUN, such as <c>draw:object</c>.</summary>
    static bool IsScope(string? text) =>
        text?.Split(':') is [{ Length: > 0 }, { Length: > 0 }]
        && text.All(c => char.IsAsciiLetterLower(c) || c is ':' or '_');
}
