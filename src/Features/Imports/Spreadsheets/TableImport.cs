using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Labels.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Questions;
using Pipeline.Features.Imports.Suggestions;
using Pipeline.Features.Imports.Workbooks;

namespace Pipeline.Features.Imports.Spreadsheets;

/// <summary>One import of a table. It plans and checks all sheets before it stores anything.</summary>
/// <param name="isTrial">Whether only the result is needed, without suggestions and the hours of choices.</param>
sealed class TableImport(ImportFile file, TableMapping mapping, ImportSession session, bool isTrial)
{
    readonly ChoiceTrial _trial = new(file, mapping, session);

    public Task<Problem?> RunAsync(CancellationToken cancellationToken) =>
        file.Workbook is { } workbook
            ? new SheetImport(workbook, mapping, session, this).ReadAsync(cancellationToken)
            : ImportAsync([(file, mapping)], null, cancellationToken);

    /// <param name="open">A question about the workbook, or null.</param>
    public async Task<Problem?> ImportAsync(
        IReadOnlyList<(ImportFile File, TableMapping Mapping)> sheets,
        ImportQuestion? open,
        CancellationToken cancellationToken
    )
    {
        List<(ImportFile File, TablePlan Plan)> plans = [];
        List<MappingSuggester> suggesters = [];
        foreach (var (csv, requested) in sheets)
        {
            var (plan, problem) = requested.IsLabelsOnly
                ? default
                : await TablePlanner.PlanAsync(csv, requested, cancellationToken);
            // Check that the content of the columns fits the fields that their names suggest.
            var suggester = isTrial
                ? null
                : await MappingSuggester.CreateAsync(csv, requested, plan, session, cancellationToken);
            if (plan is null || suggester?.Objection is not null)
            {
                problem = suggester?.Objection
                    ?? (
                        sheets.Count > 1
                            ? problem ?? Problem.InvalidParameter("sheet", "must name one sheet if it has only labels.")
                            : await ImportLabelsAsync(csv, requested, problem, open, cancellationToken)
                    );
                problem = suggester is null ? problem : await suggester.CompleteAsync(problem, cancellationToken);
                return problem is null ? null : problem with { Detail = Prefix(requested) + problem.Detail };
            }
            plans.Add((csv, plan));
            if (suggester is not null)
                suggesters.Add(suggester);
        }
        var (first, firstPlan) = plans[0];
        session.Columns = firstPlan.Columns;
        session.Header = PlanText.Header(firstPlan.Rows);
        session.Sample = await PlanText.SampleAsync(first, firstPlan.Rows, cancellationToken);
        session.Format = firstPlan.Preset?.Format ?? session.Format;

        var (work, ids, rows) = (new WorkImport(new(plans), session), new IdColumnCheck(), 0);
        var checks = plans.ToDictionary(
            object (s) => s.Plan,
            s => new SheetCheck(s.Plan),
            ReferenceEqualityComparer.Instance
        );
        await foreach (var row in work.ScanAsync(cancellationToken))
        {
            rows++;
            if (row is not { Work: not null, Plan: { } plan })
                continue;
            checks[plan].Add(row);
            if (plans.Count > 1)
                ids.Add(row.Source, plan.Fields);
        }
        foreach (var (_, plan) in plans)
        {
            foreach (var (reason, detail) in checks[plan].Warnings)
                session.Warn(reason, Prefix(plan.Mapping) + detail);
            // Without default zones, the file is known to be in UTC.
            var hasZone = session.DefaultZones is null || plan.Mapping.ZoneSource != ZoneSource.None;
            if (checks[plan].FindQuestion(hasZone) is { } question)
                open ??= question with
                {
                    Detail =
                        plans.Count == 1
                            ? question.Detail
                            : $"{Prefix(plan.Mapping)}{question.Detail} Import sheets with different columns separately.",
                };
        }
        open ??= suggesters.Select(suggester => suggester.Question).FirstOrDefault(question => question is not null);
        if (ids.Duplicate is { } reused)
            open ??= TableProblems.Question("id", reused.Detail, TableProblems.Choice("Don't use row ids", ("id", "")));
        if (open is not null && !isTrial && (file.Workbook?.Sheets.Sum(s => s.Rows) ?? rows) <= ChoiceTrial.RowsMax)
            open = await _trial.CompleteAsync(open, cancellationToken);

        if (
            ((open is null ? null : session.Ask(open)) ?? await StoreAsync(work, plans, cancellationToken)) is
            { } refusal
        )
            return refusal.WithTable(session.Header, session.Sample, session.Columns);
        foreach (var suggester in suggesters)
            await suggester.CompleteAsync(null, cancellationToken);
        return null;

        string Prefix(TableMapping of) => sheets.Count > 1 ? $"Sheet {NearNames.Shown(of.Sheet!.Name)}: " : "";
    }

    async Task<Problem?> StoreAsync(
        WorkImport work,
        List<(ImportFile File, TablePlan Plan)> plans,
        CancellationToken cancellationToken
    )
    {
        var labels = plans.ConvertAll(sheet => new LabelTableImport(sheet.File, sheet.Plan.Mapping, session));
        foreach (var (sheet, (_, plan)) in labels.Zip(plans))
            if (await sheet.CheckAsync(plan, cancellationToken) is { } unclear)
                return unclear;
        // Invalid rows are rejected individually. The plan has already found any problem with the table as a whole.
        if (await work.RunAsync(cancellationToken) is { } problem)
            return problem;
        foreach (var sheet in labels)
            await sheet.AddToWorkAsync();
        return null;
    }

    /// <param name="notWork">Why the sheet can't be read as work.</param>
    async Task<Problem?> ImportLabelsAsync(
        ImportFile csv,
        TableMapping requested,
        Problem? notWork,
        ImportQuestion? open,
        CancellationToken cancellationToken
    )
    {
        // Ask about the workbook only if this sheet can be imported.
        if (open is not null && session.Labels is not null && !isTrial)
        {
            var alone = TableProblems.Choice("", ("sheet", requested.Sheet!.Name));
            if ((await _trial.TryAsync(alone, cancellationToken)).Problem is null && session.Ask(open) is { } refusal)
                return refusal;
        }
        return await new LabelTableImport(csv, requested, session).ReadAsync(notWork, cancellationToken);
    }
}
