using Pipeline.Contracts.Labels;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Features.Imports.Labels.Spreadsheets;

/// <summary>
/// A column of answers. In a table with one column per person or per question, <c>Person</c> or <c>Question</c> is set
/// and overrides the row's value.
/// </summary>
sealed record AnswerColumn(int Index, bool HasRatings, string? Person = null, string? Question = null);

/// <summary>Finds the columns of a label table: first from the parameters, then by their names.</summary>
sealed class LabelColumns
{
    public const string User = "user_id",
        Task = "task_id",
        Project = "project_id",
        Time = "timestamp",
        Label = "label",
        Spans = "spans",
        Boxes = "boxes",
        Question = "question",
        Gold = "gold",
        IsGold = "is_gold",
        UserColumns = "user_columns",
        QuestionColumns = "question_columns",
        TaskColumns = "task_columns";

    /// <summary>The parameters that list several columns, with commas between them.</summary>
    static readonly string[] Lists = [UserColumns, QuestionColumns, TaskColumns];

    /// <summary>The parameters that choose columns, besides those that every table has.</summary>
    public static readonly string[] Parameters = [Label, Spans, Boxes, Question, Gold, IsGold, .. Lists];

    /// <summary>The parameters that choose the answers. A table can use only one of them.</summary>
    public static readonly string[] AnswerFields = [Label, Spans, Boxes, UserColumns, QuestionColumns];

    /// <summary>In order of priority. People and tasks also have the names in <see cref="ColumnNames"/>.</summary>
    static readonly OrderedDictionary<string, string> Synonyms = new()
    {
        [User] = "rater id, rater, coder id, coder, judge id, judge, performer, contributor id, contributor, workerid",
        [Task] =
            "item id, item, unit id, unit, example id, example, sample id, sample, instance id, instance, "
            + "text id, sentence id, doc id, hit id, hitid, taskid, question id, question, id",
        [Label] =
            "label, labels, answer, response, choice, choices, class, annotation, rating, judgment, judgement, "
            + "vote, category, 标签",
        [Spans] = "spans",
        [Boxes] = "boxes",
        [Question] = "question, question id, question name, from name, criterion",
        [Gold] =
            "gold, gold label, gold answer, golden, truth, ground truth, true label, correct label, "
            + "correct answer, gt",
        [IsGold] = "is gold, is golden, is ground truth, is truth",
    };

    readonly IReadOnlyList<string> _names;
    readonly Dictionary<string, int[]> _indexes = [];

    /// <param name="work">
    /// Set if the table also has work. Columns that the work uses, such as a count of boxes, then aren't detected as
    /// labels.
    /// </param>
    public LabelColumns(IReadOnlyList<string> names, TableMapping mapping, TablePlan? work)
    {
        (_names, Fields) = (names, new(names, mapping));
        Problem = work is null && Fields.Problem?.Code != "missing_column" ? Fields.Problem : null;
        foreach (var (field, name) in mapping.LabelColumns.Where(c => c.Value.Length > 0))
        foreach (var one in Lists.Contains(field) ? name.Split(',', StringSplitOptions.TrimEntries) : [name])
            Assign(field, Fields.IndexesOf(one), one);
        if (Has(QuestionColumns) && (Has(Gold) || Has(Question)))
            Problem ??= Problem.InvalidParameter(QuestionColumns, "can't be used together with gold or question.");
        if ((Has(UserColumns) || Has(QuestionColumns)) && AnswerFields.Count(Has) > 1)
            Problem ??= Problem.InvalidParameter(
                AnswerFields.Last(Has),
                "can't be used together with another parameter that chooses the labels."
            );
        HashSet<string> chosen = [.. mapping.LabelColumns.Keys];
        foreach (
            var field in (TableField[])
                [TableField.UserId, TableField.TaskId, TableField.ProjectId, TableField.Timestamp]
        )
            if (Fields.IndexOf(field) is { } index && !IsReplaced(field.Parameter()))
                _indexes[field.Parameter()] = [index];
            else if (mapping.ColumnOf(field) is not null)
                chosen.Add(field.Parameter());

        var taken = work
            ?.Names.Where((_, i) => work.Fields.FieldsAt(i).Any(f => f != TableField.AnnotationType))
            .ToHashSet();
        var free = Enumerable
            .Range(0, names.Count)
            .Where(i => taken?.Contains(names[i]) != true)
            .ToLookup(i => ColumnNames.Normalize(names[i]));
        foreach (var (field, synonyms) in Synonyms.Where(s => !chosen.Contains(s.Key)))
        foreach (var name in synonyms.Split(", ").Where(name => work is null || IsClearInWork(field, name)))
            if (IsOpen(field) && free[name].Except(Used).ToArray() is [_, ..] found)
                Assign(field, found, name);
        if (
            !Fields.Has(TableField.TaskId)
            && IndexOf(Task) is { } task
            && ColumnNames.Normalize(names[task]) is "question" or "question id"
            && free["id"].Except(Used).Any()
        )
            Problem ??= TableProblems.Ambiguous(
                Task,
                $"The task could be the column id or {NearNames.Shown(names[task])}. Add the parameter "
                    + "task_id=COLUMN to choose one."
            );

        Answer = AnswerFields.FirstOrDefault(Has, Label);
        Kind =
            Answer == Spans ? AnswerKind.Spans
            : Answer == Boxes ? AnswerKind.Boxes
            : AnswerKind.Choices;
        // A specific column name such as "topic" or "mood" becomes the question. Generic names such as "label" and
        // "answer" all map to the same question.
        var own = IndexOf(Answer) is { } column ? ColumnNames.Normalize(names[column]) : "";
        DefaultQuestion = mapping.DefaultQuestion
            ?? (
                Lists.Contains(Answer) ? Label
                : own.Length == 0 || Synonyms[Answer].Split(", ").Contains(own) ? Answer
                : own
            );
        Answers =
        [
            .. IndexesOf(Answer)
                .Select(index => ToAnswerColumn(index, mapping.Given.GetValueOrDefault(PersonAndQuestion.Parameter))),
        ];
        Missing =
            !Has(Task) && !Has(TaskColumns) && !(Has(UserColumns) && mapping.ColumnOf(TableField.TaskId) == "") ? Task
            : Has(User) || Has(UserColumns) || mapping.DefaultOf(TableField.UserId) is not null
                ? (Has(Answer) ? null : Label)
            : Has(Gold) && !Has(Answer) ? null
            : User;
    }

    public TableColumns Fields { get; }

    /// <summary>The first unknown or ambiguous column.</summary>
    public Problem? Problem { get; private set; }

    /// <summary>The required field that is missing for a table of labels or of gold, or null.</summary>
    public string? Missing { get; }

    /// <summary>The field that holds the person's answer.</summary>
    public string Answer { get; }

    public AnswerColumn[] Answers { get; }

    public AnswerKind Kind { get; }

    public string DefaultQuestion { get; }

    public int Count => _indexes.Count;

    public bool Has(string field) => _indexes.ContainsKey(field);

    IEnumerable<int> Used => _indexes.Values.SelectMany(indexes => indexes);

    public int? IndexOf(string field) => _indexes.TryGetValue(field, out var indexes) ? indexes[0] : null;

    public int[] IndexesOf(string field) => _indexes.GetValueOrDefault(field, []);

    public string? FieldAt(int index) => _indexes.FirstOrDefault(p => p.Value.Contains(index)).Key;

    public void ReadGoldAsFlag()
    {
        if (_indexes.Remove(Gold, out var index))
            _indexes[IsGold] = index;
    }

    public ColumnReport[] Describe(string[][] sample) =>
        [
            .. _names.Select(
                (name, i) =>
                    new ColumnReport(
                        NearNames.Shown(name),
                        FieldAt(i),
                        sample.Select(row => row[i]).FirstOrDefault(cell => cell.Length > 0),
                        How(FieldAt(i))
                    )
            ),
        ];

    string How(string? field) =>
        field switch
        {
            null => "not used",
            Time => "the time of the label",
            Gold => "the task's correct answer",
            IsGold => "whether the row's label is gold",
            _ => field == Answer ? LabelCells.Describe(Kind) : "text",
        };

    /// <summary>
    /// Whether the name is unambiguous in a table that also has work. In a timesheet, "category" is a kind of work, and
    /// "response" may be the work itself.
    /// </summary>
    static bool IsClearInWork(string field, string name) =>
        field == Label
            ? name is "label" or "labels" or "class" or "标签"
            : (field, name) is not (Task, "question" or "question id");

    bool IsOpen(string field) =>
        AnswerFields.Contains(field) ? !AnswerFields.Any(Has) : !Has(field) && !IsReplaced(field);

    /// <summary>Whether a list of columns takes the place of the field.</summary>
    bool IsReplaced(string field) =>
        field switch
        {
            User => Has(UserColumns),
            Task => Has(TaskColumns),
            Question or Gold => Has(QuestionColumns),
            _ => false,
        };

    /// <param name="personInName">
    /// Whether the person comes first or last in a column name that also has the question. Null if the name is only the
    /// person.
    /// </param>
    AnswerColumn ToAnswerColumn(int index, string? personInName)
    {
        var column = new AnswerColumn(index, RatedQuestions.IsRatingName(_names[index]));
        if (Answer != UserColumns)
            return Answer == QuestionColumns ? column with { Question = IdOf(index, ColumnNames.Normalize) } : column;
        if (personInName is null)
            return column with { Person = IdOf(index, CellText.Clean) };
        if (PersonAndQuestion.Split(_names[index], personInName) is var (person, question))
            return column with { Person = person, Question = question };
        Problem ??= TableProblems.Ambiguous(
            PersonAndQuestion.Parameter,
            $"The name of the column {NearNames.Shown(_names[index])} doesn't have both a person and a question."
        );
        return column;
    }

    /// <summary>
    /// The id of the person or question that a column stands for. It is the column's name, or its number if the name is
    /// empty or not unique.
    /// </summary>
    string IdOf(int index, Func<string, string> clean) =>
        clean(_names[index]) is { Length: > 0 } name && _names.Count(other => clean(other) == name) == 1
            ? TaskText.ToId(name)
            : $"{index + 1}";

    void Assign(string field, int[] indexes, string name)
    {
        if (indexes.Length == 0)
            Problem ??= TableProblems.UnknownColumn(
                field,
                $"The table has no column {NearNames.Shown(name)}, which the parameter {field} refers to."
            );
        else
            _indexes[field] = Lists.Contains(field) ? [.. IndexesOf(field).Union([indexes[0]])] : [indexes[0]];
        if (indexes.Length > 1)
            Problem ??= TableProblems.Ambiguous(
                field,
                $"More than one column could be {field}. Choose one by name or number, for example with the "
                    + $"parameter {field}={indexes[0] + 1}."
            );
    }
}
