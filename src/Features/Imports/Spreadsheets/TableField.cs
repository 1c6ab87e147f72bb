namespace Pipeline.Features.Imports.Spreadsheets;

/// <summary>
/// The fields that a column can provide, in the order in which they are detected. Detection assigns each column to at
/// most one field.
/// </summary>
enum TableField
{
    UserId,
    UserName,
    ProjectId,
    ProjectName,
    TaskId,
    Id,
    Timestamp,
    Start,
    Duration,
    TimeOfDay,
    Count,
    AnnotationType,
    Status,
    Reviewer,
    StartDate,
    Break,
    BreakStart,
    BreakEnd,
    HoursType,
    SubmissionId,
    Skipped,
}

static class TableFields
{
    public static readonly IReadOnlyList<TableField> All = Enum.GetValues<TableField>();

    static readonly string[] Parameters =
    [
        .. All.Select(f =>
            string.Concat($"{f}".Select((c, i) => char.IsUpper(c) && i > 0 ? $"_{c}" : $"{c}")).ToLowerInvariant()
        ),
    ];

    /// <summary>The name of the field's query parameter, such as <c>user_id</c>.</summary>
    public static string Parameter(this TableField field) => Parameters[(int)field];

    public static bool IsTime(this TableField field) =>
        field is TableField.Timestamp or TableField.StartDate || field.IsClock();

    /// <summary>Whether the field usually holds a time of day without a date.</summary>
    public static bool IsClock(this TableField field) =>
        field is TableField.Start or TableField.TimeOfDay or TableField.BreakStart or TableField.BreakEnd;

    public static bool IsUserOrProject(this TableField field) =>
        field is TableField.UserId or TableField.UserName or TableField.ProjectId or TableField.ProjectName;
}
