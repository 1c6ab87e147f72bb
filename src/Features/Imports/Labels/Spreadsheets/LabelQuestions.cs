using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Suggestions;
using Pipeline.Features.Imports.Suggestions.Labels;
using Pipeline.Features.Imports.Suggestions.Profiles;
using Pipeline.Features.Imports.Suggestions.Work;
using static Pipeline.Features.Imports.Labels.Spreadsheets.LabelColumns;

namespace Pipeline.Features.Imports.Labels.Spreadsheets;

/// <summary>Finds what the sender must settle, so that no answer is left out or replaced by mistake.</summary>
/// <param name="draft">Null if the table is empty, or too wide to be profiled.</param>
sealed class LabelQuestions(LabelTable labels, MappingDraft? draft, ImportSession session)
{
    const string SkipAnswers = "skip_answers";
    const int ColumnChoicesMax = 5;

    readonly LabelColumns _columns = labels.Columns;
    readonly IReadOnlyDictionary<string, string> _given = labels.Mapping.Given;

    public static async Task<LabelQuestions> CreateAsync(
        LabelTable labels,
        ImportSession session,
        CancellationToken cancellationToken
    )
    {
        var mapping = labels.Rows.Header is { } row ? labels.Mapping.With(("header_row", $"{row}")) : labels.Mapping;
        var table = await TableProfile.ReadAsync(labels.File, mapping, null, cancellationToken);
        var today = DateOnly.FromDateTime(session.ReceivedAt.UtcDateTime);
        return new(labels, table is { RowCount: > 0 } ? new(table, mapping, null, today) : null, session);
    }

    /// <summary>For a table of work in which no column was recognized as the label.</summary>
    public ImportQuestion? AboutUnrecognized()
    {
        if (AnswerFields.Any(_given.ContainsKey) || Guess() is not { } guess)
            return null;
        // Beside hours or counts, a column whose name says nothing about answers may describe the work.
        var areAnswers = guess.IsNamed || (guess.HasRecurringTasks && !new WorkGuess(draft!).HasAmounts);
        return areAnswers && guess.Answers.FindAll(IsUnused) is [_, ..] answers
            ? AboutUnread(Label, $"These columns seem to hold answers: {ColumnProfile.List(answers)}.", Suggested())
            : null;
    }

    /// <summary>For a table of work whose labels can't be read.</summary>
    public ImportQuestion AboutUnreadable(Problem problem)
    {
        // The parameter task_id would change the keys of the work.
        var (parameter, detail) =
            problem.Parameter == LabelColumns.Task
                ? (
                    TaskColumns,
                    "The task of the labels is unclear. Add the parameter task_columns=COLUMN to choose it."
                )
                : (problem.Parameter ?? Label, problem.Detail);
        ImportChoice[] choices = parameter is Gold or IsGold or Question
            ? [TableProblems.Choice($"Import the labels without {parameter}", (parameter, ""))]
            : [.. Suggested().Where(choice => choice.Parameters.ContainsKey(parameter))];
        return AboutUnread(parameter, detail, choices);
    }

    public ImportQuestion? AboutColumns()
    {
        if (draft is null)
            return null;
        var doubts = new LabelDoubts(draft.Table, _columns);
        var isChosen = _given.ContainsKey(_columns.Answer) || !_columns.Has(_columns.Answer);
        var others = isChosen ? null : Guess()?.OtherAnswers;
        if (doubts.UnusedAnswers.Union(others ?? []).Where(IsUnused).ToList() is [_, ..] unused)
        {
            var detail = $"These columns could hold answers too, but aren't used: {ColumnProfile.List(unused)}.";
            if (!isChosen)
                return AboutAnswers(detail, [draft.Table.Columns[_columns.Answers[0].Index], .. unused]);
            session.Warn("unused_answers", detail);
        }
        if (_given.ContainsKey(TaskColumns) || doubts.FindTaskPart() is not { } part)
            return null;
        var parts = new[] { draft.Table.At(_columns.IndexOf(LabelColumns.Task)), part }.OfType<ColumnProfile>();
        return TableProblems.Question(
            TaskColumns,
            $"Each task has answers for several values in the column {part.Shown}, and they agree more within a value. "
                + "If that column is part of the task, choose it and the task's column with task_columns. Otherwise "
                + "add task_columns= (with no value).",
            TableProblems.Choice($"{part.Shown} is part of the task", (TaskColumns, List(parts))),
            TableProblems.Choice($"{part.Shown} isn't part of the task", (TaskColumns, ""))
        );
    }

    /// <param name="contradictions">The rows whose answers differ from those of an earlier row.</param>
    /// <param name="withoutWork">The rows that have answers, but are ignored as work.</param>
    public ImportQuestion? AboutRows(RowRanges? contradictions, RowRanges? withoutWork)
    {
        if (_given.GetValueOrDefault(SkipAnswers) == "true" || (contradictions ?? withoutWork) is null)
            return null;
        var (causes, choices) = (new List<string>(), new List<ImportChoice>());
        if (contradictions is not null)
        {
            causes.Add(
                $"A person's answer or the gold differs between rows of one task and question ({contradictions}), so "
                    + "only the latest would count. If another column tells these rows apart, choose it with question "
                    + "or task_columns."
            );
            choices.AddRange(
                Suggested()
                    .SelectMany(choice => choice.Parameters)
                    .Where(p => p is { Key: Question or TaskColumns, Value: not "" })
                    .Select(p =>
                        TableProblems.Choice(
                            p.Key == Question ? $"{p.Value} is the question" : $"The task is {p.Value}",
                            (p.Key, p.Value)
                        )
                    )
            );
        }
        if (withoutWork is not null)
        {
            causes.Add(
                $"Some answers are in rows that don't count as work ({withoutWork}), so they would be left out."
            );
            choices.Add(TableProblems.Choice("Import all labels, and no work", ("labels_only", "true")));
        }
        return TableProblems.Question(
            SkipAnswers,
            $"{string.Join(' ', causes)} To leave out the answers that don't count, add skip_answers=true.",
            [.. choices, TableProblems.Choice("Leave out the answers that don't count", (SkipAnswers, "true"))]
        );
    }

    ImportQuestion AboutAnswers(string cause, List<ColumnProfile> all)
    {
        var choices = all.Take(ColumnChoicesMax)
            .Select(column =>
                TableProblems.Choice($"Use only {column.Shown}", (_columns.Answer, draft!.Table.IdOf(column)))
            )
            .ToList();
        // A table with one column per question has neither gold nor a column of questions.
        if (_columns.Answer == Label && !_columns.Has(Gold) && !_columns.Has(Question))
            choices.Insert(0, TableProblems.Choice("Each column is a question", (QuestionColumns, List(all))));
        return TableProblems.Question(
            _columns.Answer,
            $"{cause} Choose the answers with {_columns.Answer}=COLUMN, question_columns or user_columns.",
            [.. choices]
        );
    }

    ImportQuestion AboutUnread(string parameter, string cause, ImportChoice[] choices)
    {
        var cleared = labels.Mapping.LabelColumns.Keys.Append(_columns.Answer).Distinct().ToList();
        return TableProblems.Question(
            parameter,
            $"The table's labels would be left out. {cause} To import only the work, add "
                + $"{string.Join(" and ", cleared.Select(name => $"{name}="))} (with no value).",
            [.. choices, TableProblems.Choice("Import only the work", [.. cleared.Select(name => (name, ""))])]
        );
    }

    /// <returns>Null if the table doesn't seem to have labels. A timesheet's rows aren't single annotations.</returns>
    LabelGuess? Guess() =>
        draft is not null
        && (labels.Work is null || !new WorkGuess(draft).IsTimesheet)
        && new LabelGuess(draft) is { IsPlausible: true } guess
            ? guess
            : null;

    /// <summary>The choice of the suggested parameters for labels, if there are any.</summary>
    ImportChoice[] Suggested()
    {
        Guess()?.ApplyBesideWork();
        var added = draft?.Mapping.Given.Where(p => !draft.IsGiven(p.Key)).ToDictionary() ?? [];
        var summary = string.Join(", ", added.Select(p => $"{p.Key}={NearNames.Shown(p.Value)}"));
        return added.Count == 0 ? [] : [new($"Import the labels with {summary}", added)];
    }

    bool IsUnused(ColumnProfile column) =>
        _columns.FieldAt(column.Index) is null
        && labels.Work?.Names.Where((_, i) => labels.Work.Fields.FieldsAt(i).Any()).Contains(column.Name) != true;

    string List(IEnumerable<ColumnProfile> columns) =>
        string.Join(',', columns.Select(column => draft!.Table.IdOf(column, isInList: true)));
}
