namespace Pipeline.Features.Imports.Spreadsheets.Columns;

/// <summary>The export of a known tool, and the parameters with which it is read.</summary>
/// <param name="Header">The columns that identify the export. A bar separates alternatives.</param>
/// <param name="Columns">The column of each field, with alternatives. Empty means that the export has none.</param>
/// <param name="Defaults">The values for rows that have none.</param>
sealed record TablePreset(
    string Format,
    string[] Header,
    Dictionary<TableField, string> Columns,
    Dictionary<TableField, string> Defaults
)
{
    static readonly TablePreset[] All =
    [
        new(
            "MTurk batch results",
            ["HITId", "AssignmentId", "WorkerId", "SubmitTime"],
            new()
            {
                [TableField.UserId] = "WorkerId",
                [TableField.ProjectId] = "Title|HITTypeId",
                [TableField.TaskId] = "HITId",
                [TableField.Id] = "AssignmentId",
                [TableField.SubmissionId] = "AssignmentId",
                [TableField.Start] = "AcceptTime",
                [TableField.Timestamp] = "SubmitTime",
                [TableField.Duration] = "WorkTimeInSeconds",
                [TableField.Status] = "AssignmentStatus",
            },
            new()
            {
                [TableField.ProjectId] = "mturk",
                [TableField.Count] = "1",
                [TableField.Status] = "submit",
            }
        ),
        new(
            "Labelbox export",
            ["ID", "DataRow ID|External ID", "Created By", "Created At", "Seconds to Label"],
            new()
            {
                [TableField.UserId] = "Created By",
                [TableField.TaskId] = "DataRow ID|External ID",
                [TableField.Id] = "ID",
                [TableField.SubmissionId] = "ID",
                [TableField.Timestamp] = "Created At",
                [TableField.Duration] = "Seconds to Label",
                // Older exports write Skip in place of the label.
                [TableField.Skipped] = "Skipped|Label",
                [TableField.AnnotationType] = "",
            },
            new()
            {
                [TableField.ProjectId] = "labelbox",
                [TableField.Count] = "1",
                [TableField.Status] = "submit",
            }
        ),
        new(
            "Pipeline timesheet",
            ["date", "user_id", "active_hours", "annotations_completed", "review_hours"],
            new() { [TableField.Duration] = "active_hours", [TableField.Count] = "annotations_completed" },
            []
        )
        {
            Unit = "h",
        },
        new(
            "Clockify detailed report",
            ["Start Date", "Start Time", "Duration (h)|Duration (decimal)", "Email", "Description|Billable|Client"],
            new() { [TableField.Duration] = "Duration (h)|Duration (decimal)", [TableField.HoursType] = "Type" },
            new() { [TableField.ProjectId] = "No project", [TableField.Count] = "0" }
        )
        {
            Unit = "h",
        },
        new(
            "Toggl Track detailed report",
            ["Start date", "Start time", "End time|Stop time", "Duration", "Description", "Tags|Billable"],
            [],
            new() { [TableField.ProjectId] = "No project", [TableField.Count] = "0" }
        )
        {
            Unit = "h",
        },
    ];

    /// <summary>The unit of durations that don't have their own.</summary>
    string? Unit { get; init; }

    /// <returns>Null if the header isn't that of a known export.</returns>
    public static TablePreset? Find(IReadOnlyList<string> header) =>
        All.FirstOrDefault(preset => preset.Header.All(names => FindColumn(names, header) is not null));

    /// <summary>Adds the preset's parameters, except for fields that the request already configures.</summary>
    public TableMapping Apply(TableMapping mapping, IReadOnlyList<string> header)
    {
        bool IsOpen(TableField field) =>
            mapping.ColumnOf(field) is null
            && mapping.DefaultOf(field) is null
            && !(field == TableField.Status && mapping.ColumnOf(TableField.TaskId) == "");
        List<(string, string)> parameters =
        [
            .. Defaults.Where(d => IsOpen(d.Key)).Select(d => ($"default_{d.Key.Parameter()}", d.Value)),
        ];
        foreach (var (field, names) in Columns.Where(c => IsOpen(c.Key)))
            if ((names == "" ? "" : FindColumn(names, header)) is { } column)
                parameters.Add((field.Parameter(), column));
        if (Unit is not null && mapping.Unit is null && IsOpen(TableField.Duration))
            parameters.Add(("duration_unit", Unit));
        return mapping.With(parameters);
    }

    static string? FindColumn(string names, IReadOnlyList<string> header) =>
        names
            .Split('|')
            .Select(name => header.FirstOrDefault(c => Letters(c) == Letters(name)))
            .FirstOrDefault(c => c is not null);

    static string Letters(string name) => ColumnNames.Normalize(name).Replace(" ", "");
}
