using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Spreadsheets;

/// <summary>
/// Some tables have two possible interpretations, and a new row can change which one applies. This computes a row's key
/// under the other interpretation, so that a row that was imported that way isn't counted again.
/// </summary>
sealed class AlternateKeys(TablePlan plan, ImportFile file)
{
    /// <param name="key">The row's key under the current interpretation.</param>
    /// <returns>Null if both interpretations are the same.</returns>
    public string? KeyOf(WorkEntry work, string key)
    {
        string? Text(string? text) =>
            text is null || file.ReinterpretAsUtf8 is not { } reinterpret ? text : reinterpret(text);
        var other = work with
        {
            UserId = Text(work.UserId)!,
            ProjectId = Text(work.ProjectId)!,
            Id = Text(work.Id),
            TaskId = Text(work.TaskId),
            AnnotationType = Text(work.AnnotationType),
            ObjectsInKey = plan.Defaults.NeedsTime ? plan.Defaults.Objects : work.ObjectsInKey,
        };
        return other == work ? null : RowKeys.Alternate(key, other);
    }
}
