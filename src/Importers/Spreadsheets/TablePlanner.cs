using Pipeline.Contracts;
using Pipeline.Hosting.Http;
using Pipeline.Importers.Files;
using Pipeline.Importers.Spreadsheets.Cells;
using Pipeline.Importers.Spreadsheets.Columns;
using Pipeline.Importers.Spreadsheets.Rows;

namespace Pipeline.Importers.Spreadsheets;

/// <summary>How a table will be read.</summary>
/// <param name="Columns">The explanation for the report.</param>
sealed record TablePlan(
    IReadOnlyList<ColumnReport> Columns,
    TableRows Rows,
    TableColumns Fields,
    TableMapping Mapping,
    TableFormats Formats,
    RowDefaults Defaults
)
{
    /// <summary>Null if the table isn't the export of a known tool.</summary>
    public TablePreset? Preset { get; init; }

    public IReadOnlyList<ImportWarning> Warnings { get; init; } = [];
}

/// <summary>
/// Scans the whole file before anything is imported, because a later row can determine how the first is read.
/// </summary>
static class TablePlanner
{
    public static async Task<(TablePlan? Plan, Problem? Problem)> PlanAsync(
        ImportFile file,
        TableMapping mapping,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var rows = await TableRows.OpenAsync(
                file,
                names => new TableColumns(names, mapping).Count,
                cancellationToken
            );
            var preset = TablePreset.Find(rows.Columns);
            var (plan, problem) = await ScanAsync(
                file,
                rows,
                preset?.Apply(mapping, rows.Columns) ?? mapping,
                preset,
                cancellationToken
            );
            return (plan, problem is null ? null : problem with { Extension = ("header", PlanText.Header(rows)) });
        }
        catch (InvalidDataException e)
        {
            return (null, TableProblems.Invalid(e.Message));
        }
    }

    /// <returns>
    /// Null if the legacy reading rejects the table, so that none of its rows can be stored that way.
    /// </returns>
    public static async Task<TablePlan?> PlanLegacyAsync(
        ImportFile file,
        TableRows rows,
        TableMapping mapping,
        CancellationToken cancellationToken
    ) => (await ScanAsync(file, rows, mapping.ToLegacy(), preset: null, cancellationToken)).Plan;

    static async Task<(TablePlan? Plan, Problem? Problem)> ScanAsync(
        ImportFile file,
        TableRows rows,
        TableMapping mapping,
        TablePreset? preset,
        CancellationToken cancellationToken
    )
    {
        var columns = new TableColumns(rows.Columns, mapping);
        if (columns.Problem is { } invalid)
            return (null, rows.ArrayField is { } arrayField ? WrappedArray(arrayField) : invalid);
        // JSON numbers always use a decimal point, and so do the known tools.
        var sign = rows.Header is null || preset is not null ? DecimalSign.Point : DecimalSign.Unknown;
        var scan = new TableScan(columns, mapping, sign);
        await foreach (var row in rows.ReadAsync(file, cancellationToken))
            scan.Add(row);
        var problem = scan.Resolve(out var formats);
        if (Revise(mapping, columns, scan, formats, problem) is { } revised)
            return await ScanAsync(file, rows, revised, preset, cancellationToken);
        if (problem is not null)
            return (null, problem);
        var defaults = RowDefaults.Infer(columns, mapping, formats);
        IReadOnlyList<ColumnReport> report =
        [
            .. PlanText.DescribeColumns(rows.Columns, columns, scan, formats),
            .. PlanText.DescribeDefaults(columns, mapping, formats, defaults),
        ];
        var plan = new TablePlan(report, rows, columns, mapping, formats, defaults) { Preset = preset };
        return (plan with { Warnings = [.. Warnings(plan, scan)] }, null);
    }

    /// <summary>Corrects the choice of a column whose values don't fit its name. Each call settles one field.</summary>
    /// <returns>Null if the choice stands.</returns>
    static TableMapping? Revise(
        TableMapping mapping,
        TableColumns columns,
        TableScan scan,
        TableFormats formats,
        Problem? problem
    )
    {
        var parameter = problem?.Parameter == "duration_unit" ? TableField.Duration.Parameter() : problem?.Parameter;
        // Without its only date, the table would be rejected with a less helpful error.
        bool IsOptional(TableField field) =>
            columns.IsGuessed(field) && (field != TableField.Timestamp || columns.Has(TableField.Start));
        if (TableFields.All.Any(f => IsOptional(f) && f.Parameter() == parameter))
            return mapping.With((parameter!, ""));
        // Work that is measured in seconds isn't from a timesheet.
        var isTimesheet = columns.Has(TableField.Duration)
            ? formats.Unit is not { Milliseconds: <= 1000 }
            : formats.FieldsWithTimeOfDay.Contains(TableField.Start);
        if (!scan.HasHoursTypes || !isTimesheet || !MayBeHoursType(mapping, columns))
            return null;
        var revised = mapping.With((TableField.AnnotationType.Parameter(), ""));
        return columns.Has(TableField.HoursType) || mapping.ColumnOf(TableField.HoursType) is not null
            ? revised
            : revised.With((TableField.HoursType.Parameter(), columns.NameOf(TableField.AnnotationType)));
    }

    public static bool MayBeHoursType(TableMapping mapping, TableColumns columns) =>
        !mapping.IsLegacy
        && mapping.ColumnOf(TableField.AnnotationType) is null
        && columns.NormalizedName(TableField.AnnotationType) is "type" or "category" or "class";

    static IEnumerable<ImportWarning> Warnings(TablePlan plan, TableScan scan)
    {
        foreach (var field in TableFields.All.Where(plan.Fields.Has))
            if (scan.SpellingWarning(field) is { } similar)
                yield return new(
                    "similar_names",
                    $"In the column {plan.Fields.NameOf(field)}, {similar}. If they are the same, spell them alike."
                );
    }

    static Problem WrappedArray(string arrayField) =>
        TableProblems.Invalid(
            $"The file is a single object whose field {NearNames.Shown(arrayField)} holds an array of rows. "
                + "Send only the array."
        );
}
