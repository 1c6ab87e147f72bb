using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Labels.Spreadsheets;
using Pipeline.Features.Imports.Recognition;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Questions;
using Pipeline.Features.Imports.Suggestions.Labels;
using Pipeline.Features.Imports.Suggestions.Profiles;
using Pipeline.Features.Imports.Suggestions.Work;

namespace Pipeline.Features.Imports.Suggestions;

/// <summary>
/// Compares how a request would read a table with what its columns hold. If the table can't be read, or would be
/// misread, it suggests one complete set of parameters.
/// </summary>
sealed class MappingSuggester(ImportFile file, MappingDraft draft, ImportSession session)
{
    const string Template = "/console/template.xlsx",
        Layouts =
            "A table of work needs one row per entry, with a date and with hours, a start and an end, or a count. It "
            + "can also have one row per person and one column per day. A table of labels needs one row per answer, or "
            + "one column per person. You can download a template from the console.";

    /// <summary>Why the table's layout can't be read, if that is known.</summary>
    string? _layout;
    bool _isPlausible;

    /// <summary>A question about a parameter of the suggestion.</summary>
    ImportQuestion? _open;
    LabelGuess? _labels;

    /// <summary>Why the table must not be imported with the request's parameters, or null.</summary>
    public Problem? Objection => draft.Objection is { } objection ? objection with { Extensions = Describe() } : null;

    /// <summary>Set if the table has working time, but no hours would count.</summary>
    public ImportQuestion? Question { get; private set; }

    /// <param name="plan">Null if the request can't read the table as work.</param>
    /// <returns>
    /// Null if there is nothing to check, or if the file is the export of a tool with its own importer.
    /// </returns>
    public static async Task<MappingSuggester?> CreateAsync(
        ImportFile file,
        TableMapping mapping,
        TablePlan? plan,
        ImportSession session,
        CancellationToken cancellationToken
    )
    {
        if (plan?.Days is not null || await RecognizedFile.FindAsync(file, cancellationToken) is not null)
            return null;
        if (
            await TableProfile.ReadAsync(file, mapping, plan?.Rows.Header, cancellationToken)
            is not { RowCount: > 0 } table
        )
            return null;
        var suggester = new MappingSuggester(
            file,
            new(table, mapping, session.FileName, DateOnly.FromDateTime(session.ReceivedAt.UtcDateTime)),
            session
        );
        suggester.GuessHeader();
        if (plan is null || table.Rows.Header == 0)
            suggester.Guess();
        else
            suggester.Review(plan.Fields);
        return suggester;
    }

    /// <summary>Adds the suggestion to the error, or to the report of a table that may be misread.</summary>
    /// <param name="problem">The result of the import.</param>
    public async Task<Problem?> CompleteAsync(Problem? problem, CancellationToken cancellationToken)
    {
        if (problem is null)
        {
            if (
                _labels is not null
                && session.Labels is { InFile: null }
                && session.Question is null
                && !LabelColumns.AnswerFields.Any(draft.IsGiven)
            )
                draft.Warnings.Add(
                    new("labels_not_read", "The table seems to have labels, but no column was recognized as them.")
                );
            foreach (var (reason, detail) in draft.Warnings)
                session.Warn(reason, detail);
            if (Question is not null || (draft.Warnings.Count > 0 && draft.ChangesReading))
                session.Suggestion = await TryAsync(cancellationToken) is { } better && _open is null ? better : null;
            return null;
        }
        if (problem.Code is not ("missing_column" or "ambiguous_table" or "unreadable_column"))
            return problem;
        // A question has its own choices.
        if (problem.Extensions.Any(e => e.Name == "choices"))
            return problem;
        var suggestion = await TryAsync(cancellationToken);
        // If the table has only labels, replace the error about missing work columns with one about labels.
        if (suggestion is not null && draft.HasOnlyLabels && draft.Objection is null && _labels!.Missing is { } missing)
            problem = TableProblems.MissingColumn(
                missing,
                $"The table seems to have labels, but no column was recognized as {missing}."
            ) with
            {
                Extensions = Describe(),
            };
        if (suggestion is not null && _open is not null)
        {
            if (suggestion.Totals.Rows <= ChoiceTrial.RowsMax)
                _open = await new ChoiceTrial(file, draft.Mapping, session).CompleteAsync(_open, cancellationToken);
            var asked = _open.ToProblem(400);
            return asked with { Extensions = [.. asked.Extensions, .. Describe(), ("doubts", draft.Doubts)] };
        }
        if (suggestion is not null && Question?.Choices is [var use, var none])
        {
            ImportChoice[] choices =
            [
                new(use.Label, suggestion.Parameters, suggestion.Totals.Hours),
                none with
                {
                    Hours = 0,
                },
            ];
            problem = problem with { Extensions = [.. Describe(), ("choices", choices)] };
        }
        if (suggestion is not null)
            return problem with
            {
                Detail = $"{problem.Detail} Check suggested_mapping, which has {suggestion.Summary}.",
                // Detection by content may have chosen a different header row than detection by name. In that case,
                // describe the suggested one.
                Extensions =
                [
                    .. draft.Mapping.HeaderRow is null || Question is not null ? problem.Extensions : Describe(),
                    .. suggestion.Extensions,
                ],
            };
        return problem with
        {
            Detail = $"{_layout ?? problem.Detail} {Layouts}",
            Extensions = [.. problem.Extensions, ("template", Template)],
        };
    }

    async Task<MappingSuggestion?> TryAsync(CancellationToken cancellationToken)
    {
        if (!_isPlausible)
            return null;
        if (draft.HasOnlyLabels && session.Labels is null)
            draft.Doubts.Add(new(LabelTableImport.LabelsOff, LabelTableImport.DescribeLabelsOff(session)));
        var trial = new MappingTrial(file, draft, session);
        var suggestion = await trial.RunAsync(session.Labels is not null || draft.HasOnlyLabels, cancellationToken);
        (_layout, _open) = (trial.Failure, trial.Question);
        return suggestion;
    }

    (string, object)[] Describe() =>
        [
            ("header", PlanText.Header(draft.Table.Rows)),
            (
                "sample",
                Enumerable
                    .Range(0, Math.Min(PlanText.SampleRows, draft.Table.RowCount))
                    .Select(row => draft.Table.Columns.Select(c => NearNames.Shown(c.Cells[row])).ToArray())
                    .ToArray()
            ),
            ("columns", Array.Empty<ColumnReport>()),
        ];

    void GuessHeader()
    {
        var rows = draft.Table.Rows;
        if (rows.Header == 0 && draft.Requested.HeaderRow is null)
        {
            const string Detail = "The first row holds values, and no column names.";
            draft.Set("header_row", "0", $"{Detail} Set header_row to change this.");
            // The parameters name columns by number, so the first row would be taken as the header and its data lost.
            if (draft.Requested.ChosenColumns.Intersect(rows.Columns).Any())
                draft.Objection = TableProblems.Ambiguous("header_row", $"{Detail} Add the parameter header_row=0.");
        }
        else if (rows.Header > rows.Head.FirstOrDefault().Number)
            draft.Set("header_row", $"{rows.Header}");
    }

    /// <summary>Decides whether a table that the request can't read as work has work, labels or both.</summary>
    void Guess()
    {
        var (work, labels) = (new WorkGuess(draft), new LabelGuess(draft));
        // Check for labels first, because ratings can look like hours, and the time of a label like the time of an
        // annotation.
        var areLabelsClear = labels.IsNamed
            ? labels.HasOverlap || (session.Labels is not null && !work.HasAmounts)
            : labels.HasRecurringTasks && work.Count is null && work.Times.Clocks.Count > 0;
        var mayBeWork = work.HasDate
            ? work.HasClearHours || !areLabelsClear
            : work.IsTimesheet
                && work.Hours is { IsClear: true } hours
                && (hours.Column == work.Named(TableField.Duration) || !labels.HasOverlap);
        if (labels.IsPlausible && (draft.HasOnlyLabels || !mayBeWork))
        {
            (_labels, _isPlausible) = (labels, true);
            labels.Apply();
            return;
        }
        _layout = draft.HasOnlyLabels ? null : work.DescribeLayout();
        if (!work.HasDate)
            _layout ??= labels.Lack;
        _isPlausible =
            !draft.HasOnlyLabels && _layout is null && work.HasDate && (work.HasAmounts || work.MayListAnnotations);
        if (!_isPlausible)
            return;
        new WorkParameters(draft, work).Add();
        AddLabels(work);
    }

    /// <summary>
    /// Checks a table that the request can read as work. Its columns change only if they are clearly wrong.
    /// </summary>
    void Review(TableColumns fields)
    {
        var work = new WorkGuess(draft);
        var hasEnd = fields.Has(TableField.TimeOfDay) || fields.DateIsEndDate;
        var hasHours = fields.Has(TableField.Duration) || (fields.Has(TableField.Start) && hasEnd);
        // A table with counts, annotation types or statuses is valid without its hours, so a dry run can read it.
        var hasOtherWork =
            fields.Has(TableField.Count)
            || fields.Has(TableField.Status)
            || draft.IsGiven("default_count")
            || fields.NormalizedName(TableField.AnnotationType) is not ("" or "type" or "category");
        if (!hasHours && !draft.IsGiven("duration") && !draft.IsGiven("start") && work.ProofOfHours is { } column)
        {
            new WorkParameters(draft, work).Add();
            Question = TableProblems.Question(
                "duration",
                $"The column {column.Shown} seems to hold working time, but it isn't used. To import the rows "
                    + "without hours, add the parameter duration= (with no value).",
                new ImportChoice("Count these hours", draft.Mapping.Given),
                TableProblems.Choice("Count no hours", ("duration", ""))
            );
            if (!hasOtherWork)
                draft.Objection = TableProblems.Ambiguous("duration", Question.Detail);
        }
        else if (work.MistakesPerson)
            draft.Warnings.Add(
                new(
                    "unclear_person",
                    $"The column {fields.NameOf(TableField.UserId)} is used as the person, but it seems to hold descriptions."
                )
            );
        if (draft.Warnings.Count > 0)
            new WorkParameters(draft, work).Add();
        _isPlausible = true;
        AddLabels(work);
    }

    /// <summary>
    /// Adds the parameters for labels in a table of work, unless its rows are too long to be single annotations.
    /// </summary>
    void AddLabels(WorkGuess work)
    {
        if (
            session.Labels is null
            || work.IsTimesheet
            || new LabelGuess(draft) is not { IsPlausible: true } labels
            || !(labels.IsNamed || labels.HasRecurringTasks)
        )
            return;
        _labels = labels;
        labels.ApplyBesideWork();
    }
}
