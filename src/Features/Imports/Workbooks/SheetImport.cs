using Pipeline.Features.Imports.Labels.Spreadsheets;
using Pipeline.Features.Imports.Recognition;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Suggestions;

namespace Pipeline.Features.Imports.Workbooks;

/// <summary>Imports one sheet of a workbook as a table, and reports what a user may not see in the result.</summary>
sealed class SheetImport(Workbook workbook, TableMapping mapping, ImportSession session)
{
    const int NamesShownMax = 30;

    /// <param name="name">
    /// A sheet's name or number. The default is the first visible sheet that has the required columns.
    /// </param>
    public async Task<Problem?> ReadAsync(string? name, CancellationToken cancellationToken)
    {
        if (workbook.Sheets.Count == 0)
            return new Problem(400, "invalid_table", "The workbook is empty. Send a workbook that has a table.");
        Problem? first = null;
        foreach (var sheet in name is null ? await CandidatesAsync(cancellationToken) : Find(name))
        {
            var (csv, problem) = await workbook.ReadAsync(sheet, cancellationToken);
            if (csv is null)
                return problem;
            await using var _ = csv;
            var export = await RecognizedFile.FindAsync(csv, cancellationToken);
            var zoned = export is null ? mapping : mapping.InUtc();
            problem = await new TableImporter(zoned.With(("sheet", sheet.Name))).ReadAsync(
                csv,
                session,
                cancellationToken
            );
            if (problem is null)
            {
                if (export is not null)
                    session.Warn("read_as_table", export.WorkbookWarning);
                Report(sheet, isChosen: name is not null);
                return null;
            }
            var explained = problem with { Detail = $"{Explain(sheet, problem)} {export?.WorkbookWarning}".TrimEnd() };
            // Any other problem means that this is the right sheet, and that the user has to fix it.
            if (!IsNoTable(problem) && problem.Code != LabelTableImport.LabelsOff)
                return explained;
            if (
                first is null
                || (HasSuggestion(explained) && !HasSuggestion(first) && first.Code != LabelTableImport.LabelsOff)
            )
                first = explained;
        }
        return first
            ?? Problem.InvalidParameter("sheet", $"must name a sheet that isn't empty: {List(workbook.Sheets)}.");
    }

    /// <summary>
    /// Returns the visible sheets, starting with the one that release 0.2.0 would have chosen. The current rules can
    /// also read a summary sheet with one column per day that comes before it, but importing that would count the same
    /// work again. Any sheet with work comes before one that has only labels.
    /// </summary>
    async Task<IEnumerable<SheetSurvey>> CandidatesAsync(CancellationToken cancellationToken)
    {
        var visible = workbook.Sheets.Where(s => !s.IsHidden).ToList();
        var earlier = mapping.For(TableReading.Second);
        TableMapping[] readings = session.Labels is null ? [earlier] : [earlier, mapping];
        foreach (var reading in readings)
        foreach (var sheet in visible.Count > 1 && !mapping.IsLabelsOnly ? visible : [])
        {
            await using var csv = (await workbook.ReadAsync(sheet, cancellationToken)).File;
            if (csv is null)
                break;
            var (_, problem) = await TablePlanner.PlanAsync(csv, reading, cancellationToken);
            if (problem is null || !IsNoTable(problem))
                return visible.OrderBy(s => s != sheet);
        }
        return visible;
    }

    static bool HasSuggestion(Problem problem) => problem.Extensions.Any(e => e.Name == MappingSuggestion.Field);

    static bool IsNoTable(Problem problem) => problem.Code is "missing_column" or "unknown_column" or "invalid_table";

    IEnumerable<SheetSurvey> Find(string name) =>
        workbook
            .Sheets.Where(s => s.Name.Trim().Equals(name, StringComparison.OrdinalIgnoreCase))
            .Concat(workbook.Sheets.Where(s => s.Number.ToString(CultureInfo.InvariantCulture) == name))
            .Take(1);

    string Explain(SheetSurvey sheet, Problem problem) =>
        $"Sheet {NearNames.Shown(sheet.Name)}: {problem.Detail}"
        + (sheet.Errors.ContainsValue(SheetSurvey.NotCalculated) ? $" {DescribeErrors(sheet)}" : "")
        + (workbook.Sheets.Count > 1 ? $" To read another sheet, add sheet=NAME: {List(Others(sheet))}." : "");

    void Report(SheetSurvey sheet, bool isChosen)
    {
        var name = NearNames.Shown(sheet.Name);
        session.Format = $"{session.Format ?? "Table"} (XLSX, sheet {name})";
        if (workbook.Sheets.Count > 1)
            session.Warn(
                "other_sheets",
                $"Only the sheet {name} was read. The workbook also has: {List(Others(sheet))}."
                    + (isChosen ? "" : " To import one of them, send the file again with sheet=NAME.")
            );
        if (sheet.HiddenRows > 0)
            session.Warn(
                "hidden_rows",
                $"Hidden and filtered rows are imported too, and the sheet has {sheet.HiddenRows}. Delete the rows "
                    + "that shouldn't count."
            );
        if (sheet.Errors.Count > 0)
            session.Warn("error_cells", DescribeErrors(sheet));
    }

    static string DescribeErrors(SheetSurvey sheet)
    {
        var ((row, column), text) = sheet.Errors.MinBy(e => e.Key);
        return $"Some cells ({sheet.Errors.Count}) have an error instead of a value, such as {text} in row {row}, "
            + $"column {column}. "
            + (
                sheet.Errors.ContainsValue(SheetSurvey.NotCalculated)
                    ? "To calculate the formulas, open the file in a spreadsheet program and save it again."
                    : "Fix the formulas if their columns are used."
            );
    }

    IEnumerable<SheetSurvey> Others(SheetSurvey sheet) => workbook.Sheets.Where(s => s != sheet);

    static string List(IEnumerable<SheetSurvey> sheets)
    {
        var names = sheets.Select(s => NearNames.Shown(s.Name) + (s.IsHidden ? " (hidden)" : "")).ToList();
        return string.Join(", ", names.Take(NamesShownMax))
            + (names.Count > NamesShownMax ? $" and {names.Count - NamesShownMax} more" : "");
    }
}
