using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.LabelStudio;

namespace Pipeline.Features.Imports.Recognition;

/// <summary>
/// Recognizes Label Studio's files. A table can also have a column named <c>action</c>, <c>data</c> or
/// <c>annotations</c>, so the values must fit too.
/// </summary>
static class LabelStudioFiles
{
    public const string Webhook = "Label Studio webhook";

    static readonly string[] WebhookSubjects = ["ANNOTATION", "TASK", "PROJECT", "REVIEW", "LABEL_LINK"];

    public static string? Recognize(FileHead head) =>
        IsWebhook(head) ? Webhook
        : (head.HasFields("data") || head.HasFields("is_labeled"))
        && (IsArray(head, "annotations") || IsArray(head, "completions"))
            ? "Label Studio JSON export"
        : IsArray(head, "result") && head.HasFields("task", "completed_by") ? "Label Studio annotation"
        : head.HasFields(LabelStudioFlatExport.RequiredColumns) ? "Label Studio JSON-MIN export"
        : head.HasColumns(LabelStudioFlatExport.RequiredColumns) ? $"Label Studio {head.TextFormat} export"
        : null;

    static bool IsArray(FileHead head, string field) => head.Field(field).Type == JsonTokenType.StartArray;

    static bool IsWebhook(FileHead head) =>
        head.Field("action").Text is { } action
        && WebhookSubjects.Any(subject => action.StartsWith(subject, StringComparison.Ordinal))
        && action.Split('_')[^1] is "CREATED" or "UPDATED" or "DELETED"
        && head.Field("project").Type is JsonTokenType.StartObject or JsonTokenType.None;
}
