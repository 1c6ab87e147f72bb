using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Columns;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Suggestions;

/// <summary>Collects the parameters of a suggestion. The request's own parameters are never changed.</summary>
sealed record MappingDraft(TableProfile Table, TableMapping Requested, string? FileName, DateOnly Today)
{
    public TableMapping Mapping { get; private set; } = Requested;

    public bool HasOnlyLabels => Mapping.IsLabelsOnly;

    /// <summary>Whether a parameter was added that reads other cells, or reads them differently.</summary>
    public bool ChangesReading =>
        Mapping.Given.Keys.Except(Requested.Given.Keys).Except(["labels_only", "header_row"]).Any();

    /// <summary>What was guessed, and should be checked.</summary>
    public List<MappingDoubt> Doubts { get; } = [];

    /// <summary>Why the table is probably misread with the request's parameters, even if it can be imported.</summary>
    public List<ImportWarning> Warnings { get; } = [];

    /// <summary>Why the table must not be imported with the request's parameters.</summary>
    public Problem? Objection { get; set; }

    /// <summary>The request's parameters, and those of a known tool's export.</summary>
    public TableMapping WithPreset { get; } =
        TablePreset.Find(Table.Rows.Columns)?.Apply(Requested, Table.Rows.Columns) ?? Requested;

    public bool IsGiven(string parameter) => Requested.Given.ContainsKey(parameter);

    public void Set(string parameter, string value, string? doubt = null)
    {
        if (IsGiven(parameter))
            return;
        Mapping = Mapping.With((parameter, value));
        if (doubt is not null)
            Doubts.Add(new("guessed_value", doubt, parameter));
    }

    /// <param name="column">Null if the table has no such column.</param>
    /// <param name="hints">If the column's name has none of these, a doubt is added. Null skips this check.</param>
    public void Choose(string parameter, ColumnProfile? column, NameHint? hints)
    {
        Set(parameter, column is null ? "" : Table.IdOf(column));
        if (hints is not null && column?.Has(hints.Value) == false && !IsGiven(parameter))
            Doubts.Add(
                new(
                    "guessed_column",
                    $"The column {column.Shown} was chosen as {parameter} by its values alone.",
                    parameter
                )
            );
    }

    public void Choose(string parameter, IEnumerable<ColumnProfile> columns) =>
        Set(parameter, string.Join(',', columns.Select(column => Table.IdOf(column, isInList: true))));

    /// <summary>
    /// Assigns all rows to a person named after the file, so that the sheets of different people stay separate.
    /// </summary>
    public void DefaultPerson() =>
        SetDefault(TableField.UserId, FileStem ?? "Unknown", name =>
            $"The table has no column of people, so all rows go to {name}. Set default_user_id to the right person."
        );

    /// <param name="isOwn">
    /// Whether the file gets its own project, because other files may use the same task ids.
    /// </param>
    public void DefaultProject(bool isOwn) =>
        SetDefault(TableField.ProjectId, (isOwn ? FileStem : null) ?? "No project", name =>
            $"Rows without a project go to {name}. Set default_project_id to the right project."
        );

    string? FileStem =>
        Path.GetFileNameWithoutExtension(FileName)?.Trim() is { } stem && IdRules.IsValid(stem) ? stem : null;

    void SetDefault(TableField field, string value, Func<string, string> doubt)
    {
        if (WithPreset.DefaultOf(field) is null && Mapping.DefaultOf(field) is null)
            Set($"default_{field.Parameter()}", value, doubt(value));
    }
}
