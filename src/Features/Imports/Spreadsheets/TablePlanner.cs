using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Columns;
using Pipeline.Features.Imports.Spreadsheets.Layout;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Spreadsheets;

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

    /// <summary>What is unclear about its totals, or null.</summary>
    public ImportQuestion? Question { get; init; }

    /// <inheritdoc cref="RowLayout.Parts"/>
    public Dictionary<int, string> Parts { get; init; } = [];

    /// <summary>
    /// The names of the cells that <see cref="ReadAsync"/> returns. Columns beyond the header have an empty one.
    /// </summary>
    public IReadOnlyList<string> Names { get; init; } = [];

    /// <summary>Null unless the table has one column per day.</summary>
    public DayColumns? Days { get; init; }

    /// <summary>An error that rejects every row, or null.</summary>
    public RowError? RowError { get; init; }

    public IAsyncEnumerable<TableRow> ReadAsync(ImportFile file, CancellationToken cancellationToken) =>
        Days?.ExpandAsync(Rows.ReadAsync(file, cancellationToken)) ?? Rows.ReadAsync(file, cancellationToken);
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
                mapping.HeaderRow,
                names => new TableColumns(names, mapping).Count,
                keepsLists: false,
                cancellationToken
            );
            var preset = TablePreset.Find(rows.Columns);
            mapping = (preset?.Apply(mapping, rows.Columns) ?? mapping).WithZoneOf(rows.Columns);
            // Known exports and JSON are written by programs, which write every value. So an empty cell doesn't repeat
            // the one above.
            if (mapping.FillDown is null && (preset is not null || rows.Header is null))
                mapping = mapping.With(("fill_down", ""));
            var days = DayColumns.Find(rows, mapping);
            var (plan, problem) = days?.Resolve(out mapping) is { } unclear
                ? (null, unclear)
                : await ScanAsync(file, rows, days, mapping, preset, cancellationToken);
            if (problem is null)
                return (plan, null);
            var recognized = PlanText.Recognized(rows, new TableColumns(days?.Names ?? rows.Columns, mapping));
            var sample = await PlanText.SampleAsync(file, rows, cancellationToken);
            return (null, problem.WithTable(PlanText.Header(rows), sample, recognized));
        }
        catch (InvalidDataException e)
        {
            return (null, TableProblems.Invalid(e.Message));
        }
    }

    static async Task<(TablePlan? Plan, Problem? Problem)> ScanAsync(
        ImportFile file,
        TableRows rows,
        DayColumns? days,
        TableMapping mapping,
        TablePreset? preset,
        CancellationToken cancellationToken
    )
    {
        if (mapping.DayCells is not null && days is null)
            return (
                null,
                TableProblems.MissingColumn(
                    "day_cells",
                    "The table has a date column, or no columns that are named after days. Remove the parameter day_cells."
                )
            );
        var names = days?.Names ?? rows.Columns;
        var columns = new TableColumns(names, mapping);
        if (columns.Problem is { } invalid)
            return (
                null,
                rows.ArrayField is { } arrayField ? WrappedArray(arrayField)
                : rows.Head.Count == 1 ? invalid with { Detail = $"The table has no rows to import. {invalid.Detail}" }
                : invalid
            );
        if (
            mapping.Month is null
            && rows
                .Head.Where(r => r.Number > rows.Header)
                .Select(r => columns.Cell(columns.DateField, r.Cells))
                .FirstOrDefault(date => date.Any(char.IsDigit))
                is { } first
            && Shorthand.WithoutYear(first) is not null
        )
        {
            if (DayHeader.MonthOf(DayColumns.TitlesOf(rows, mapping)) is not { } month)
                return (
                    null,
                    TableProblems.Ambiguous(
                        "month",
                        $"The date {first} has no year. Add a parameter such as month=2026-11 with its year and month."
                    )
                );
            mapping = mapping.With(("month", $"{month.Year}-{month.Month:00}"));
        }
        // JSON numbers always use a decimal point, and so do the known tools.
        var sign = rows.Header is null || preset is not null ? DecimalSign.Point : DecimalSign.Unknown;
        var scan = new TableScan(columns, mapping, sign);
        var layout = new RowLayout(names, columns, mapping);
        List<TableRow> head = [];
        var written = rows.ReadAsync(file, cancellationToken);
        await foreach (var source in days?.ExpandAsync(written) ?? written)
            if (layout.Read(source) is ({ Error: null } row, null or IgnoredRows.TimeOff or IgnoredRows.Unfinished))
            {
                scan.Add(row);
                if (head.Count < ColumnProfile.ParsedMax)
                    head.Add(row);
            }
        var problem = scan.Resolve(out var formats);
        var revised =
            mapping.FillDown is null && layout.FillDown.Detect() is { Count: > 0 } fields
                ? mapping.With(("fill_down", string.Join(',', fields.Select(f => f.Parameter()))))
                : Revise(mapping, columns, scan, formats, problem);
        if (revised is not null)
            return await ScanAsync(file, rows, days, revised, preset, cancellationToken);
        problem ??= scan.HasDates
            ? null
            : TableProblems.MissingColumn(
                "timestamp",
                "No column was recognized as the date of the work. Add the parameter timestamp=COLUMN to choose one."
            );
        if (problem is not null)
            return (null, problem);
        var defaults = RowDefaults.Infer(columns, mapping, formats);
        var width = Math.Min(scan.Examples.Keys.DefaultIfEmpty().Max() + 1, TableRows.ColumnsMax);
        names = [.. names, .. Enumerable.Repeat("", Math.Max(0, width - names.Count))];
        var described = PlanText.DescribeColumns(names, columns, scan, formats);
        IReadOnlyList<ColumnReport> report =
        [
            .. days?.Describe(described, mapping) ?? described,
            .. PlanText.DescribeDefaults(columns, mapping, formats, defaults),
        ];
        var plan = new TablePlan(report, rows, columns, mapping, formats, defaults)
        {
            Preset = preset,
            Names = names,
            Days = days,
            Question =
                days?.WrongTotal is { } wrong && mapping.DayCells != "count"
                    ? TotalRows.AskAboutSum(wrong)
                    : layout.Notes.Question,
            Parts = layout.Parts,
            RowError = ClockPunches.Check(new(rows, names, head), columns, mapping),
        };
        return (plan with { Warnings = [.. Warnings(plan, scan), .. layout.Notes.Warnings] }, null);
    }

    /// <summary>
    /// Corrects the choice of a column whose values don't fit its name. Each call corrects one field.
    /// </summary>
    /// <returns>Null if nothing needs to be corrected.</returns>
    static TableMapping? Revise(
        TableMapping mapping,
        TableColumns columns,
        TableScan scan,
        TableFormats formats,
        Problem? problem
    )
    {
        var parameter = problem?.Parameter == "duration_unit" ? TableField.Duration.Parameter() : problem?.Parameter;
        // Don't drop the table's only date column, or the table would be rejected with a less helpful error.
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
        mapping.ColumnOf(TableField.AnnotationType) is null
        && columns.NormalizedName(TableField.AnnotationType) is "type" or "category" or "class";

    static IEnumerable<ImportWarning> Warnings(TablePlan plan, TableScan scan)
    {
        if (plan.Days is { } days)
            yield return days.Warning(plan.Mapping);
        if (plan.RowError is { } error)
            yield return new(error.Reason, error.Detail);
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
