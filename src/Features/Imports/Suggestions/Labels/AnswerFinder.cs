using Pipeline.Features.Imports.Labels.Spreadsheets;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Suggestions.Labels;

/// <summary>
/// Finds the columns that hold answers. They have a set of classes, and their values aren't determined by the task
/// alone or by the person alone.
/// </summary>
sealed class AnswerFinder(TableProfile table, LabelColumns named, LabelKeys keys)
{
    const NameHint NeverAnswers =
            NameHint.Gold
            | NameHint.Derived
            | NameHint.Unrelated
            | NameHint.Time
            | NameHint.Duration
            | NameHint.Project,
        SeldomAnswers = NameHint.Id | NameHint.Name | NameHint.Detail | NameHint.Start | NameHint.End | NameHint.Count;

    readonly string[] _subjects = keys.Subjects(table);
    readonly ColumnProfile? _named = table.At(named.IndexOf(named.Answer));

    /// <summary>The answers of a table with one row per answer. Several columns are several questions.</summary>
    public List<ColumnProfile> Find()
    {
        var columns = FindCandidates();
        // In a Prodigy export, the column "answer" has the person's verdict, such as accept or reject. The column
        // "label" is only the suggestion that they judged.
        if (columns.Find(c => c.Name == "answer" && AnswerValues.AreVerdicts(c)) is { } verdicts)
            return [verdicts];
        var varying = columns.FindAll(Varies);
        var hinted = varying.FindAll(c => c.Has(NameHint.Label));
        // Use the column that was detected by name, unless it is gold. It is gold if it has one value per task, while
        // another column has the same classes and differs between people.
        bool Contradicts(ColumnProfile c) =>
            c.Consistency(_subjects) < 1 && _named.Share(c.Values.ToHashSet().Contains) > 0.8;
        if (_named is not null && (varying.Contains(_named) || !hinted.Exists(Contradicts)))
            return [_named];
        var answers =
            hinted.Count > 0 ? varying.FindAll(c => hinted.Contains(c) || HasClassesOf(hinted, c))
            : varying.Exists(c => c.Consistency(_subjects) < 1) ? varying
            : columns.FindLast(c => c.Has(NameHint.Label)) is { } unanimous ? [unanimous]
            : varying.Count > 0 || columns.Count != 1 ? varying
            : columns;
        // If there are several questions, also include columns with the same classes. Everyone may agree on some
        // questions, and others may have misleading names such as Effort.
        var disputed = FindDisputed(answers);
        return answers.Count + disputed.Count < 2 || (answers.Count < 2 && hinted.Count > 0)
            ? answers
            : [.. answers.Union(disputed).Union(columns.Where(c => HasClassesOf(answers, c))).OrderBy(c => c.Index)];
    }

    /// <summary>The other columns that could hold answers.</summary>
    public List<ColumnProfile> FindUnused(List<ColumnProfile> answers) =>
        [
            .. FindCandidates()
                .Union(table.Columns.Where(HasAnswerPrefix))
                .Union(FindDisputed(answers))
                .Except(answers)
                .Where(c => Varies(c) || HasClassesOf(answers, c) || (c.Has(NameHint.Label) && c.Distinct > 1)),
        ];

    /// <summary>The other columns that have the answers' classes, and differ between the people of a task.</summary>
    List<ColumnProfile> FindDisputed(List<ColumnProfile> answers) =>
        [
            .. table
                .Columns.Except([.. answers, .. keys.All])
                .Where(c =>
                    !c.Has(NameHint.Gold | NameHint.Derived | NameHint.Unrelated | NameHint.Id)
                    && c.Name is not ("" or ['_', ..])
                )
                .Where(c => HasClassesOf(answers, c) && Varies(c) && c.Consistency(_subjects) < 1),
        ];

    public static bool HasClassesOf(List<ColumnProfile> answers, ColumnProfile column) =>
        column.Share(answers.SelectMany(c => c.Values).ToHashSet().Contains) > 0.9;

    /// <summary>Whether everyone gives the same answers, although people differ in another column.</summary>
    public bool AreUnanimous(List<ColumnProfile> answers) =>
        keys.Person is not null
        && answers.TrueForAll(c => c.Consistency(_subjects) == 1)
        && FindUnused(answers).Exists(c => c.Consistency(_subjects) < 1);

    /// <summary>
    /// Finds the gold column. It has the same classes as the answers, and a single value for each task.
    /// </summary>
    public ColumnProfile? FindGold(List<ColumnProfile> answers)
    {
        var classes = answers.SelectMany(c => c.Values).ToHashSet();
        return table
            .Columns.Except([.. answers, .. keys.All])
            .Where(c => c.Has(NameHint.Gold) || c == _named || (table.Rows.Header == 0 && keys.Person is not null))
            .Where(c => named.FieldAt(c.Index) != LabelColumns.IsGold)
            .FirstOrDefault(c => c.Share(classes.Contains) > 0.8 && c.Consistency(_subjects) is 1 or double.NaN);
    }

    /// <summary>Whether the name starts with <c>Answer.</c>, which is how MTurk marks its answer columns.</summary>
    static bool HasAnswerPrefix(ColumnProfile column) => column.Name.Split('.') is ["Answer", _, ..];

    List<ColumnProfile> FindCandidates()
    {
        var hasAnswerPrefixes = table.Columns.Any(HasAnswerPrefix);
        // CrowdFlower and Prodigy start the names of their own columns with an underscore.
        bool Fits(ColumnProfile c) =>
            (hasAnswerPrefixes ? HasAnswerPrefix(c) : c.Name is not ("" or ['_', ..]))
            && named.FieldAt(c.Index) is null or LabelColumns.Task or LabelColumns.Time or LabelColumns.User
            && !c.Has(NeverAnswers)
            && (c.Has(NameHint.Label) || !c.Has(SeldomAnswers) || IsNumberedQuestion(c))
            && (c.HasClasses || HasManyAnswers(c));
        return [.. table.Columns.Except(keys.All).Where(c => c == _named || Fits(c))];
    }

    /// <summary>Whether the column is one of several such as category_1. Unlike comments, they are filled in.</summary>
    bool IsNumberedQuestion(ColumnProfile column) =>
        !column.Has(SeldomAnswers & ~NameHint.Detail)
        && column.Values.Count >= table.RowCount * 0.9
        && table.Columns.Any(other => other != column && PeopleColumns.AreNumbered([column, other]));

    /// <summary>
    /// Whether the column can hold answers although it has many distinct values, as ratings on a fine scale, lists and
    /// joined classes do.
    /// </summary>
    bool HasManyAnswers(ColumnProfile column) =>
        column.Content switch
        {
            Content.Numbers => column.Has(NameHint.Label) || table.Columns.Count == keys.All.Length + 1,
            Content.Words => column.Has(NameHint.Label) || column.Distinct * 4 <= column.Values.Count,
            _ => false,
        };

    /// <summary>
    /// Whether the column varies as answers do. A column with one value per task describes the task, and one with one
    /// value per person describes the person.
    /// </summary>
    bool Varies(ColumnProfile column) =>
        column.Distinct > 1
        && column.Consistency(_subjects) is not 1
        && (column.Has(NameHint.Label) || keys.Person is null || column.Consistency(keys.Person.Cells) is not 1);
}
