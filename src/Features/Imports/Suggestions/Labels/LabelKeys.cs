using Pipeline.Features.Imports.Labels.Spreadsheets;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Suggestions.Labels;

/// <summary>
/// The columns that identify a row's person, task and question. Each is null if the table has no such column.
/// </summary>
/// <param name="TaskPart">A second column that identifies the task together with the first.</param>
sealed record LabelKeys(
    ColumnProfile? Person,
    ColumnProfile? Task,
    ColumnProfile? Question,
    ColumnProfile? TaskPart = null
)
{
    public ColumnProfile[] All => [.. new[] { Person, Task, Question, TaskPart }.OfType<ColumnProfile>()];

    /// <summary>For each row, a key of the task and question that it answers.</summary>
    public string[] Subjects(TableProfile table) => table.Keys(Task, TaskPart, Question);
}

/// <summary>Finds the keys by how values repeat: people and tasks recur, but each pair of them occurs once.</summary>
sealed class LabelKeyFinder(MappingDraft draft, LabelColumns named)
{
    /// <summary>
    /// The key columns must distinguish at least this share of the rows. The other rows are repeated answers.
    /// </summary>
    public const double Unique = 0.8;

    /// <summary>Only this many of the best candidates are tried, because columns are compared in pairs.</summary>
    const int CandidatesMax = 30;

    const NameHint Keys = NameHint.Person | NameHint.Task | NameHint.Id | NameHint.Question,
        Values =
            NameHint.Label | NameHint.Gold | NameHint.Derived | NameHint.Unrelated | NameHint.Duration | NameHint.Time;

    readonly TableProfile _table = draft.Table;

    readonly List<ColumnProfile> _candidates =
    [
        .. (
            from column in draft.Table.Columns
            where !column.HasTimes && column.Values.Count >= draft.Table.RowCount * 0.9
            where column.Has(NameHint.Id) || !column.Has(Values)
            where
                !(
                    named.FieldAt(column.Index) is { } use
                    && draft.IsGiven(use)
                    && LabelColumns.AnswerFields.Contains(use)
                )
            orderby column.Has(Keys) descending
            select column
        ).Take(CandidatesMax),
    ];

    /// <summary>Whether the request says who gave the answers.</summary>
    public bool IsPersonGiven => draft.IsGiven(LabelColumns.User) || draft.IsGiven("default_user_id");

    /// <summary>For a table with one row per answer.</summary>
    public LabelKeys FindForRows()
    {
        var keys = new LabelKeys(FindPerson(), null, Named(LabelColumns.Question));
        if (keys.Person is null && !IsPersonGiven && FindPair(_candidates) is { } pair)
            keys = pair with { Question = keys.Question };
        var isTaskGiven = draft.IsGiven(LabelColumns.Task) || named.Has(LabelColumns.TaskColumns);
        keys = keys with { Task = isTaskGiven ? Named(LabelColumns.Task) : keys.Task ?? FindTask(keys) };
        return keys is { Task: not null, Question: null } && !draft.IsGiven(LabelColumns.Question)
            ? Complete(keys)
            : keys;
    }

    /// <summary>For a table with one column per person.</summary>
    public LabelKeys FindForColumns(List<ColumnProfile> people)
    {
        var (task, question) = (Named(LabelColumns.Task), Named(LabelColumns.Question));
        if (draft.IsGiven(LabelColumns.Task) || (task is not null && _table.Uniqueness(task, question) > 0.98))
            return new(null, task, question);
        var others = _candidates.Except(people).ToList();
        foreach (var part in others.Where(c => c.Has(NameHint.Question) && c.Repeats && question is null))
            if (
                others.Find(c => c.Repeats && c.Has(NameHint.Task | NameHint.Id) && _table.Uniqueness(c, part) == 1) is
                { } first
            )
                return new(null, first, part);
        // Prefer a named column, because pandas and R write row numbers into an unnamed first column.
        var best = others
            .Where(IsRowId)
            .MaxBy(c =>
                (
                    c.Name.Length > 0 && !c.Name.StartsWith("Unnamed", StringComparison.Ordinal),
                    c.Has(NameHint.Id),
                    c.Has(NameHint.Task)
                )
            );
        return new(null, best, question);
    }

    /// <summary>
    /// Whether the table has one row per answer. Columns with similar values are then questions or gold, and not one
    /// column per person.
    /// </summary>
    /// <param name="areNumbered">
    /// Whether the columns have numbered names, such as label1 and label2. That suggests one column per person, so only
    /// a person column overrides it.
    /// </param>
    public bool HasRowPerAnswer(List<ColumnProfile> similar, bool areNumbered)
    {
        var others = _candidates.Except(similar).ToList();
        return (named.Missing is null && named.Has(LabelColumns.User))
            || others.Exists(c => c.Has(NameHint.Person))
            || (!areNumbered && others.Count > 0 && !others.Exists(IsRowId))
            || (_table.Rows.Header == 0 && FindPair(others) is not null);
    }

    static bool IsRowId(ColumnProfile column) =>
        !column.Repeats
        && (column.Content != Content.Numbers || column.Index == 0 || column.Has(NameHint.Id | NameHint.Task));

    ColumnProfile? Named(string field) => _table.At(named.IndexOf(field));

    /// <summary>
    /// Finds the person column. The one that was detected by name can be wrong: a column that is only called "name" may
    /// name the task, and an id column may be empty for people without an account.
    /// </summary>
    ColumnProfile? FindPerson()
    {
        var person = Named(LabelColumns.User);
        if (IsPersonGiven)
            return person;
        var best = _candidates
            .Where(c => c.Has(NameHint.Person) && !c.Has(NameHint.Detail) && c.Content != Content.Sentences)
            .MaxBy(c => (c.Repeats, c.Has(NameHint.Id), c.Distinct));
        if (person is null || !(person.Has(NameHint.Person) || person.Repeats))
            return best;
        var fillsGaps =
            best?.Values.Count > person.Values.Count
            && person.Consistency(best.Cells) is 1
            && best.Cells.Where((_, row) => ColumnProfile.IsValue(person.Cells[row])).Distinct().Count()
                == person.Distinct;
        return fillsGaps ? best : person;
    }

    /// <summary>Finds the person and task columns by their content, if no column name indicates the person.</summary>
    LabelKeys? FindPair(List<ColumnProfile> columns)
    {
        var recurring = columns.FindAll(c =>
            c.Distinct > 1 && c.Distinct <= c.Values.Count * 0.8 && !c.Has(NameHint.Detail | NameHint.Question)
        );
        var pairs = recurring
            .SelectMany(a => recurring.Where(b => a.Index < b.Index).Select(b => new[] { a, b }))
            .Where(both => _table.Uniqueness(both) >= Unique)
            .OrderByDescending(both => both.Count(LooksLikeTask) == 1)
            .ThenByDescending(both => Math.Round(_table.Uniqueness(both), 1))
            .ThenByDescending(both => both.Min(c => c.Distinct));
        if (
            pairs.FirstOrDefault() is not { } pair
            || _table.Columns.Except(pair).FirstOrDefault(c => c.HasClasses || c.Content == Content.Numbers)
                is not { } label
        )
            return null;
        // Decide which of the two is the task. Answers to the same task agree more often than answers of the same
        // person, and there are usually more tasks than people.
        var task = pair.MaxBy(c =>
            (
                c == Named(LabelColumns.Task),
                LooksLikeTask(c),
                Math.Round(label.Consistency(c.Cells) * 8),
                c.Distinct,
                c.Index
            )
        )!;
        return new(pair.First(c => c != task), task, null);
    }

    static bool LooksLikeTask(ColumnProfile column) =>
        column.Has(NameHint.Task)
        || column.Content == Content.Sentences
        || column.Share(text =>
            text.Contains('/')
            || (Path.GetExtension(text) is [_, >= 'a' and <= 'z', _, ..] and { Length: <= 5 } && !text.Contains('@'))
        ) > 0.9;

    /// <summary>
    /// Finds the task column. Ideally, each of its values occurs for several people, and once for each of them.
    /// </summary>
    ColumnProfile? FindTask(LabelKeys keys)
    {
        bool IsShared(ColumnProfile c) => c.Distinct > 1 && keys.Person?.Consistency(c.Cells) < 1;
        bool IsKey(ColumnProfile c) => _table.Uniqueness(keys.Person, c, keys.Question) >= Unique;
        bool IsNamed(ColumnProfile c) => c.Has(NameHint.Task) || (c.Has(NameHint.Id) && !c.Has(NameHint.Person));
        bool Recurs(ColumnProfile c) => IsShared(c) && c.Distinct <= c.Values.Count * 0.9;
        const NameHint Others = NameHint.Person | NameHint.Detail | NameHint.Project | NameHint.Question;
        var best = _candidates
            .Except(keys.All)
            .Where(c => IsNamed(c) || (!c.Has(Others) && (IsKey(c) || !c.HasClasses)))
            .OrderByDescending(c => (Recurs(c) && IsKey(c), Recurs(c) && IsNamed(c), IsKey(c)))
            .ThenByDescending(c => (IsNamed(c), c.Has(NameHint.Id), c.Has(NameHint.Task)))
            .ThenBy(c => c.Content == Content.Sentences)
            .FirstOrDefault();
        // A text column such as a comment or a title is the task if each value occurs once for each of several people.
        best ??= _candidates.Except(keys.All).FirstOrDefault(c => c.Has(NameHint.Detail) && Recurs(c) && IsKey(c));
        // A column named id may only number the rows, and one named task may hold the kind of task.
        var isBetter = best is not null && IsNamed(best) && IsShared(best) && IsKey(best);
        return Named(LabelColumns.Task) is { } task && (IsShared(task) || !isBetter) ? task : best;
    }

    /// <summary>
    /// If a person has several rows for a task, adds the column that distinguishes them, as the question or as a second
    /// part of the task.
    /// </summary>
    LabelKeys Complete(LabelKeys keys)
    {
        var uniqueness = _table.Uniqueness(keys.All);
        // A few repeated rows are usually corrections, unless the task is a pair of similar ids.
        bool IsSecondId(ColumnProfile c) =>
            uniqueness < 1
            && c.Has(NameHint.Id)
            && c.Distinct * 2 >= keys.Task!.Distinct
            && keys.Person?.Consistency(_table.Keys(keys.Task, c)) < 1;
        var parts =
            from c in _candidates.Except(keys.All)
            where uniqueness < Unique || IsSecondId(c)
            where
                (c.Repeats || c.Has(NameHint.Question))
                && !c.Has(NameHint.Person)
                && _table.Uniqueness([.. keys.All, c]) >= 0.95
            where c.Has(Keys) || keys.Person?.Consistency(_table.Keys(keys.Task, c)) < 1
            // The answers must be in yet another column.
            where _table.Columns.Except([.. keys.All, c]).Any(other => other.HasClasses || other.Has(NameHint.Label))
            orderby c.Has(NameHint.Question) descending, c.Content == Content.Words descending
            select c;
        return parts.FirstOrDefault() switch
        {
            null => keys,
            var part
                when part.Has(NameHint.Question)
                    || (part is { Content: Content.Words, HasClasses: true } && !part.Has(Keys)) => keys with
            {
                Question = part,
            },
            var part => keys with { TaskPart = part },
        };
    }
}
