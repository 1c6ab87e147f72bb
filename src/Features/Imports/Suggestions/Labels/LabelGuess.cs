using Pipeline.Features.Imports.Labels.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Suggestions.Labels;

/// <summary>Chooses the columns of a label table by their content, and turns them into parameters.</summary>
sealed class LabelGuess
{
    readonly MappingDraft _draft;
    readonly TableProfile _table;
    readonly LabelColumns _named;
    readonly LabelKeys _keys;
    readonly AnswerFinder _finder;
    readonly List<ColumnProfile> _answers;
    readonly string? _personInName;
    readonly bool _hasColumnPerPerson,
        _areAnswersGiven;

    public LabelGuess(MappingDraft draft)
    {
        (_draft, _table) = (draft, draft.Table);
        _named = new(_table.Rows.Columns, draft.WithPreset, null);
        _areAnswersGiven = _named.Has(_named.Answer) && draft.IsGiven(_named.Answer);
        List<ColumnProfile> given = [.. _named.Answers.Select(answer => _table.Columns[answer.Index])];
        var keys = new LabelKeyFinder(draft, _named);
        var mayFindPeople = !_areAnswersGiven && !keys.IsPersonGiven;
        var grid = mayFindPeople ? PeopleColumns.FindWithQuestions(_table.Columns) : null;
        var people = grid?.Columns ?? (mayFindPeople ? PeopleColumns.Find(_table.Columns) : []);
        _personInName = grid?.Position;
        _hasColumnPerPerson =
            _named.Has(LabelColumns.UserColumns)
            || (
                people.Count > 0
                && (
                    PeopleColumns.AreNamed(people)
                    || !keys.HasRowPerAnswer(people, grid is not null || PeopleColumns.AreNumbered(people))
                )
            );
        _keys = _hasColumnPerPerson ? keys.FindForColumns(_areAnswersGiven ? given : people) : keys.FindForRows();
        _finder = new(_table, _named, _keys);
        _answers =
            _areAnswersGiven ? given
            : _hasColumnPerPerson ? people
            : _finder.Find();
        // Without a person column, the table is plausible only as one person's answers, with one row per task.
        var hasPeople =
            _keys.Person is not null
            || keys.IsPersonGiven
            || (IsNamed && _table.Uniqueness(_keys.All) >= LabelKeyFinder.Unique);
        IsPlausible = _answers.Count > 0 && (_hasColumnPerPerson || (HasTask && hasPeople));
    }

    /// <summary>Whether the table has answers, and a way to tell tasks and people apart.</summary>
    public bool IsPlausible { get; }

    /// <summary>
    /// Describes the missing column if the table has answers but can't be read as labels. Otherwise null.
    /// </summary>
    public string? Lack =>
        IsPlausible || _answers.Count == 0 ? null
        : _keys.Task is { Repeats: true } ? "The table seems to have labels, but no column says who gave them."
        : IsNamed && !HasTask ? "The table seems to have labels, but no column says which task they belong to."
        : null;

    /// <summary>Whether the names of the columns say that they hold answers.</summary>
    public bool IsNamed =>
        _answers.Exists(c => c.Has(NameHint.Label) || c == Named(_named.Answer))
        || (_hasColumnPerPerson && PeopleColumns.AreNamed(_answers));

    /// <summary>Whether several people have answered one task.</summary>
    public bool HasOverlap => _hasColumnPerPerson || HasRecurringTasks;

    /// <summary>Whether a task has rows of several people.</summary>
    public bool HasRecurringTasks => _keys.Task is { } task && _keys.Person?.Consistency(task.Cells) < 1;

    /// <summary>The first required field that neither the request nor the column names provide, or null.</summary>
    public string? Missing => _hasColumnPerPerson && !_areAnswersGiven ? LabelColumns.UserColumns : _named.Missing;

    public List<ColumnProfile> Answers => _answers;

    /// <summary>The columns that seem to hold answers, although detection by name chooses another one.</summary>
    public List<ColumnProfile> OtherAnswers =>
        DescribeOtherAnswers() is not null ? _answers
        : _finder.AreUnanimous(_answers) ? _finder.FindUnused(_answers)
        : [];

    bool HasTask => _keys.Task is not null || _named.Has(LabelColumns.TaskColumns);

    /// <summary>The parameter that chooses the answers.</summary>
    string Parameter =>
        _areAnswersGiven ? _named.Answer
        : _hasColumnPerPerson ? LabelColumns.UserColumns
        : _answers.Count > 1 ? LabelColumns.QuestionColumns
        : KindOf(_answers[0]);

    /// <summary>Adds the parameters for a table that has only labels.</summary>
    public void Apply()
    {
        if (_answers is not [var only] || only != Named(Parameter))
            ChooseAnswers();
        if (_keys.TaskPart is not null)
            ChooseTaskColumns();
        else if (!HasTask)
            _draft.Set(
                LabelColumns.Task,
                "",
                "No column tells the rows apart, so they are numbered. Give each such file its own project."
            );
        else if (_keys.Task is not null)
            Choose(LabelColumns.Task, _keys.Task, NameHint.Task | NameHint.Id);
        if (!_hasColumnPerPerson)
            Choose(LabelColumns.User, _keys.Person, NameHint.Person | NameHint.Name);
        ChooseRest();
        if (!_hasColumnPerPerson && _keys.Person is null)
            _draft.DefaultPerson();
        if (Named(LabelColumns.Project) is null)
            _draft.DefaultProject(isOwn: _hasColumnPerPerson || _keys.Person is not null);
        // Drop a time column that has no dates. A column named "time" can hold a number of seconds, and one named "end"
        // an offset in a text.
        if (Named(LabelColumns.Time) is { Content: not (Content.Dates or Content.DatesAndTimes) })
            _draft.Set(LabelColumns.Time, "");
        _draft.Set("labels_only", "true");
        if (DescribeOtherAnswers() is { } detail)
            _draft.Objection ??= TableProblems.Ambiguous(Parameter, detail);
    }

    /// <summary>
    /// Adds the parameters for the labels in a table of work. They don't change the keys of its rows.
    /// </summary>
    public void ApplyBesideWork()
    {
        ChooseAnswers();
        if (_keys.TaskPart is not null || (_keys.Task is not null && _keys.Task != Named(LabelColumns.Task)))
            ChooseTaskColumns();
        ChooseRest();
    }

    void ChooseAnswers()
    {
        if (_areAnswersGiven)
            return;
        if (_answers is [var only])
        {
            _draft.Choose(Parameter, only, NameHint.Label);
            return;
        }
        _draft.Choose(Parameter, _answers);
        if (_hasColumnPerPerson && _personInName is not null)
            _draft.Set(
                PersonAndQuestion.Parameter,
                _personInName,
                "The names of these columns are read as a person and a question. Set person_in_name to change this."
            );
        _draft.Doubts.Add(
            new(
                "guessed_layout",
                _hasColumnPerPerson
                    ? $"Each of these columns is read as one person's labels: {ColumnProfile.List(_answers)}."
                    : $"Each of these columns is read as one question: {ColumnProfile.List(_answers)}.",
                Parameter
            )
        );
    }

    void ChooseTaskColumns()
    {
        List<ColumnProfile> parts =
        [
            .. new[] { _keys.Task, _keys.TaskPart }.OfType<ColumnProfile>().OrderBy(c => c.Index),
        ];
        _draft.Choose(LabelColumns.TaskColumns, parts);
        if (parts.Count > 1)
            _draft.Doubts.Add(
                new(
                    "guessed_layout",
                    $"These columns together are read as the task: {ColumnProfile.List(parts)}.",
                    LabelColumns.TaskColumns
                )
            );
    }

    /// <summary>
    /// Chooses the question and gold columns, and warns where detection by column name would misread the table.
    /// </summary>
    void ChooseRest()
    {
        var gold = _named.Has(LabelColumns.Gold) ? null : _finder.FindGold(_answers);
        if (Parameter != LabelColumns.QuestionColumns)
        {
            Choose(LabelColumns.Question, _keys.Question, NameHint.Question);
            if (gold is not null)
                Choose(LabelColumns.Gold, gold, NameHint.Gold);
            DoubtConditions();
        }
        else if (_keys.Question is { } part)
            _draft.Choose(LabelColumns.TaskColumns, new[] { _keys.Task, part }.OfType<ColumnProfile>());
        if (_finder.FindUnused(_answers).FindAll(c => c != gold) is [_, ..] unused)
        {
            var detail = $"These columns could hold answers too, but aren't used: {ColumnProfile.List(unused)}.";
            _draft.Doubts.Add(new("unused_answers", detail, Parameter));
        }
        if (_keys.Question is { } question && question != Named(LabelColumns.Question))
            _draft.Warnings.Add(
                new(
                    "unused_question",
                    $"People have one answer for each value in the column {question.Shown}, but only the last one counts. To count them all, add the parameter question={question.Shown}."
                )
            );
        if ((_keys.TaskPart ?? _keys.Task) is { } task && task != Named(LabelColumns.Task))
            _draft.Warnings.Add(
                new("unused_task", $"The column {task.Shown} seems to tell the tasks apart, but it isn't used.")
            );
        AnswerValues.Check(_draft, _answers);
    }

    /// <summary>
    /// Adds a doubt about a column that may name the question. The keys don't reveal it if each person gets a task
    /// under only one aspect or condition, as in some studies.
    /// </summary>
    void DoubtConditions()
    {
        var condition = _table
            .Columns.Except([.. _keys.All, .. _answers])
            .Where(c => c.Has(NameHint.Question) || ColumnNames.Normalize(c.Name) == "condition")
            .FirstOrDefault(c => c is { HasClasses: true, Repeats: true } && c.Consistency(_keys.Subjects(_table)) < 1);
        if (condition is not null && _keys is { Task: not null, Question: null })
            _draft.Doubts.Add(
                new(
                    "guessed_column",
                    $"The column {condition.Shown} could name the question, but it isn't used.",
                    LabelColumns.Question
                )
            );
    }

    /// <returns>Null unless detection by column name would import something other than the answers.</returns>
    string? DescribeOtherAnswers() =>
        _areAnswersGiven || _named.Missing is not null || _answers.Contains(Named(_named.Answer)!) ? null
        : _hasColumnPerPerson ? "The table has one column per person."
        : _named.Has(_named.Answer) ? $"The answers seem to be in the column {_answers[0].Shown}."
        : null;

    void Choose(string parameter, ColumnProfile? column, NameHint hints)
    {
        // Detect the columns again, because each added parameter takes a column, and detection by name may then choose
        // a different one for this field.
        var current = new LabelColumns(_table.Rows.Columns, _draft.Mapping, null);
        if (column?.Index != current.IndexOf(parameter) || current.Problem?.Parameter == parameter)
            _draft.Choose(parameter, column, column == Named(parameter) ? null : hints);
    }

    ColumnProfile? Named(string field) => _table.At(_named.IndexOf(field));

    /// <summary>A span is a list of three values, and a box one of five.</summary>
    string KindOf(ColumnProfile column) =>
        column
            .Values.FirstOrDefault(text => text.StartsWith("[[", StringComparison.Ordinal))
            ?.Split(']')[0]
            .Split(',')
            .Length switch
        {
            3 => LabelColumns.Spans,
            5 => LabelColumns.Boxes,
            _ => column == Named(_named.Answer) ? _named.Answer : LabelColumns.Label,
        };
}
