using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Labels.Spreadsheets;
using Pipeline.Features.Imports.Recognition;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Suggestions;

namespace Pipeline.Features.Imports.Workbooks;

/// <summary>Chooses the sheets of a workbook to import, and reports what a user may not see in the result.</summary>
sealed class SheetImport(Workbook workbook, TableMapping mapping, ImportSession session, TableImport import)
{
    const int NamesShownMax = 30,
        ChoicesMax = 6;

    public async Task<Problem?> ReadAsync(CancellationToken cancellationToken)
    {
        if (workbook.Sheets.Count == 0)
            return new Problem(400, "invalid_table", "The workbook is empty. Send a workbook that has a table.");
        var unknown = Problem.InvalidParameter(
            "sheet",
            $"must name sheets that aren't empty: {List(workbook.Sheets)}."
        );
        if (mapping.Given.GetValueOrDefault("sheet") is { } names)
        {
            SheetSurvey?[] chosen = Find(names) is { } one
                ? [one]
                : [.. names.Split(',', StringSplitOptions.TrimEntries).Select(Find)];
            return chosen.Contains(null)
                ? unknown
                : await ImportAsync(
                    [.. workbook.Sheets.Intersect(chosen).Select(sheet => mapping.With(sheet!))],
                    null,
                    cancellationToken
                );
        }
        var contents = await SurveyAsync(workbook, mapping, cancellationToken);
        Problem? first = null;
        // A sheet with a date column and English names comes first, so that an overview doesn't take the place of its
        // rows. Row keys depend on this order. Any sheet with work comes before one that has only labels.
        foreach (
            var content in contents
                .Where(c => !c.Sheet.IsHidden)
                .OrderBy(c => mapping.IsLabelsOnly ? default : (!c.IsPlain, !c.IsTable))
        )
        {
            var question = AskAboutOthers(content, contents);
            // A suggestion names its sheet, unless that would settle the question.
            var named = question is null ? mapping.With(("sheet", content.Sheet.Name)) : mapping;
            var problem = await ImportAsync([named.With(content.Sheet)], question, cancellationToken);
            // Any other problem means that this is the right sheet, and that the user has to fix it.
            if (problem is null || (!SheetContent.IsNoTable(problem) && problem.Code != LabelTableImport.LabelsOff))
                return problem;
            if (
                first is null
                || (HasSuggestion(problem) && !HasSuggestion(first) && first.Code != LabelTableImport.LabelsOff)
            )
                first = problem;
        }
        return first ?? unknown;
    }

    /// <summary>What each sheet holds. The only sheet of a workbook isn't read.</summary>
    public static async Task<List<SheetContent>> SurveyAsync(
        Workbook workbook,
        TableMapping mapping,
        CancellationToken cancellationToken
    )
    {
        List<SheetContent> contents = [];
        foreach (var sheet in workbook.Sheets)
        {
            await using var csv =
                workbook.Sheets.Count > 1 ? (await workbook.ReadAsync(sheet, cancellationToken)).File : null;
            contents.Add(
                csv is null ? new(sheet) : await SheetContent.ReadAsync(csv, mapping.With(sheet), cancellationToken)
            );
        }
        return contents;
    }

    /// <returns>Null unless another sheet has work or labels that would be left out.</returns>
    static ImportQuestion? AskAboutOthers(SheetContent own, List<SheetContent> contents)
    {
        // A sheet without work is compared by its header alone, because it may have labels.
        List<SheetContent> used =
        [
            own,
            .. contents.Where(c => c != own && c.Header == own.Header && (own.HasWork ? c.HasWork : c.Header != "")),
        ];
        foreach (
            var other in contents
                .Except(used)
                .Where(c => c.HasWork && !c.IsSummaryOf(used))
                .OrderBy(c => !c.IsPlain)
                .ToList()
        )
            if (!other.Repeats(used))
                used.Add(other);
        if (used.Count == 1)
            return null;
        var sheets = used.ConvertAll(c => c.Sheet);
        var visible = used.Where(c => c.HasWork && !c.IsSummaryOf(used) && !c.Sheet.IsHidden)
            .Select(c => c.Sheet)
            .OrderBy(s => s.Number)
            .ToList();
        ImportChoice Choice(string label, List<SheetSurvey> chosen) =>
            TableProblems.Choice(
                label,
                ("sheet", string.Join(',', chosen.Select(s => s.Name.Contains(',') ? $"{s.Number}" : s.Name.Trim())))
            );
        return TableProblems.Question(
            "sheet",
            $"Several sheets seem to have work or labels: {List(sheets)}. Name those that count in the parameter sheet, "
                + "with commas between them.",
            [
                .. visible.Count > 1 ? [Choice($"Add up {List(visible)}", visible)] : Array.Empty<ImportChoice>(),
                .. sheets.Take(ChoicesMax).Select(sheet => Choice($"Count only {List([sheet])}", [sheet])),
            ]
        );
    }

    async Task<Problem?> ImportAsync(
        List<TableMapping> chosen,
        ImportQuestion? question,
        CancellationToken cancellationToken
    )
    {
        List<(ImportFile File, TableMapping Mapping)> sheets = [];
        try
        {
            foreach (var requested in chosen)
            {
                var (csv, unreadable) = await workbook.ReadAsync(requested.Sheet!, cancellationToken);
                if (csv is null)
                    return unreadable;
                sheets.Add((csv, requested));
                if (await RecognizedFile.FindAsync(csv, cancellationToken) is not { } export)
                    continue;
                sheets[^1] = (csv, requested.InUtc());
                if (!mapping.Settles("as_table"))
                    question ??= TableProblems.Question(
                        "as_table",
                        export.WorkbookWarning,
                        TableProblems.Choice("Read it as a table", ("as_table", "true"))
                    );
            }
            if (await import.ImportAsync(sheets, question, cancellationToken) is { } problem)
                return chosen is [{ Sheet: { } only }] && problem.Status == 400 && problem.Parameter != "sheet"
                    ? problem with
                    {
                        Detail = Explain(only, problem, question),
                    }
                    : problem;
            Report(chosen.ConvertAll(requested => requested.Sheet!));
            return null;
        }
        finally
        {
            foreach (var (csv, _) in sheets)
                await csv.DisposeAsync();
        }
    }

    static bool HasSuggestion(Problem problem) => problem.Extensions.Any(e => e.Name == MappingSuggestion.Field);

    SheetSurvey? Find(string name) =>
        workbook.Sheets.FirstOrDefault(s => s.Name.Trim().Equals(name, StringComparison.OrdinalIgnoreCase))
        ?? workbook.Sheets.FirstOrDefault(s => s.Number.ToString(CultureInfo.InvariantCulture) == name);

    string Explain(SheetSurvey sheet, Problem problem, ImportQuestion? question) =>
        $"Sheet {NearNames.Shown(sheet.Name)}: {problem.Detail}"
        + (sheet.Errors.ContainsValue(SheetSurvey.NotCalculated) ? $" {DescribeErrors(sheet)}" : "")
        + (
            workbook.Sheets.Count > 1
                ? $" To read another sheet, add sheet=NAME: {List(workbook.Sheets.Except([sheet]))}."
                : ""
        )
        + (question is { Parameter: "as_table" } && problem.Parameter != "as_table" ? $" {question.Detail}" : "");

    void Report(List<SheetSurvey> sheets)
    {
        session.Format =
            $"{session.Format ?? "Table"} (XLSX, sheet {string.Join(", ", sheets.Take(NamesShownMax).Select(s => NearNames.Shown(s.Name)))})";
        if (sheets.Sum(sheet => sheet.HiddenRows) is > 0 and var hidden)
            session.Warn(
                "hidden_rows",
                $"Hidden and filtered rows are imported too, and the sheet has {hidden}. Delete the rows "
                    + "that shouldn't count."
            );
        if (sheets.Find(sheet => sheet.Errors.Count > 0) is { } faulty)
            session.Warn("error_cells", DescribeErrors(faulty));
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

    static string List(IEnumerable<SheetSurvey> sheets)
    {
        var names = sheets.Select(s => NearNames.Shown(s.Name) + (s.IsHidden ? " (hidden)" : "")).ToList();
        return string.Join(", ", names.Take(NamesShownMax))
            + (names.Count > NamesShownMax ? $" and {names.Count - NamesShownMax} more" : "");
    }
}
