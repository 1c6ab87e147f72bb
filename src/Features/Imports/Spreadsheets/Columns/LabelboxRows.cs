namespace Pipeline.Features.Imports.Spreadsheets.Columns;

/// <summary>
/// Labelbox's current export nests the labels of a data row in arrays, by project. This turns each label into a row of
/// its older, flat export, so that both are read alike and the same label counts once.
/// </summary>
static class LabelboxRows
{
    /// <returns>
    /// Null if the item isn't a data row of Labelbox. A data row without labels becomes an empty row.
    /// </returns>
    public static List<(string Column, string Text)[]>? Of(JsonElement item)
    {
        if (
            At(item, "data_row", "id") is null
            || At(item, "projects") is not { ValueKind: JsonValueKind.Object } projects
        )
            return null;
        List<(string, string)[]> rows = [];
        foreach (var project in projects.EnumerateObject())
            if (At(project.Value, "labels") is { ValueKind: JsonValueKind.Array } labels)
                foreach (var label in labels.EnumerateArray())
                    rows.Add([
                        ("ID", Text(label, "id")),
                        ("DataRow ID", Text(item, "data_row", "id")),
                        ("Project Name", Text(project.Value, "name") is { Length: > 0 } name ? name : project.Name),
                        ("Created By", Text(label, "label_details", "created_by")),
                        ("Created At", Text(label, "label_details", "created_at")),
                        ("Seconds to Label", Text(label, "performance_details", "seconds_to_create")),
                        ("Seconds to Review", Text(label, "performance_details", "seconds_to_review")),
                        ("Skipped", Text(label, "performance_details", "skipped")),
                    ]);
        return rows.Count > 0
            ? rows
            :
            [
                [],
            ];
    }

    static string Text(JsonElement item, params ReadOnlySpan<string> path) => At(item, path)?.ToString() ?? "";

    static JsonElement? At(JsonElement item, params ReadOnlySpan<string> path)
    {
        foreach (var name in path)
            if (item.ValueKind != JsonValueKind.Object || !item.TryGetProperty(name, out item))
                return null;
        return item;
    }
}
