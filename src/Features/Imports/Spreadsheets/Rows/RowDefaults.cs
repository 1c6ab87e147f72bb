namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>The values that apply to rows without a count or a status.</summary>
/// <param name="Objects">The number of objects created.</param>
/// <param name="Status">The task's status, or null for none.</param>
sealed record RowDefaults(int Objects, string? Status)
{
    /// <summary>
    /// Whether a row with a duration counts as an object only if it has a time of day. Otherwise it only records time,
    /// as it would in a table without any times of day. That way, a new row doesn't change the meaning of older rows.
    /// </summary>
    public bool NeedsTime { get; init; }

    /// <param name="hasTime">Whether the row has a time of day.</param>
    public int ObjectsOf(bool hasTime) => NeedsTime && !hasTime ? 0 : Objects;

    /// <summary>
    /// Infers the defaults from the columns. Most tables list one of four things: daily counts, single objects, tasks
    /// or hours. A list of objects differs from a list of hours only by having times of day. A row with a task and
    /// hours doesn't submit the task, because hours are often logged on unfinished tasks.
    /// </summary>
    public static RowDefaults Infer(TableColumns columns, TableMapping mapping, TableFormats formats)
    {
        bool Has(TableField field) => columns.Has(field) || mapping.DefaultOf(field) is not null;
        var hasHours = columns.Has(TableField.Duration) || formats.FieldsWithTimeOfDay.Contains(TableField.Start);
        var hasTimes =
            formats.FieldsWithTimeOfDay.Contains(TableField.Timestamp)
            || (formats.FieldsWithTimeOfDay.Contains(TableField.TimeOfDay) && !columns.Has(TableField.Start));
        var isObject =
            !columns.Has(TableField.Count)
            && !Has(TableField.Status)
            && (Has(TableField.AnnotationType) || (!Has(TableField.TaskId) && (hasTimes || !hasHours)));
        var isTask = Has(TableField.TaskId) && !isObject && !hasHours && !Has(TableField.Count);
        return new RowDefaults(
            mapping.DefaultOf(TableField.Count) is { } count ? int.Parse(count, CultureInfo.InvariantCulture)
                : isObject ? 1
                : 0,
            mapping.DefaultOf(TableField.Status) ?? (isTask && !columns.Has(TableField.Status) ? "submit" : null)
        )
        {
            NeedsTime =
                isObject && hasHours && !Has(TableField.AnnotationType) && mapping.DefaultOf(TableField.Count) is null,
        };
    }
}
