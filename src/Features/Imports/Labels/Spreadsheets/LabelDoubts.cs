using Pipeline.Features.Imports.Suggestions.Labels;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Labels.Spreadsheets;

/// <summary>Checks the columns that a label table is read with, whether detected, suggested or given.</summary>
sealed class LabelDoubts(TableProfile table, LabelColumns columns)
{
    const NameHint NoAnswers =
        NameHint.Gold | NameHint.Derived | NameHint.Unrelated | NameHint.Id | NameHint.Duration | NameHint.Time;

    readonly List<ColumnProfile> _answers = [.. columns.Answers.Select(a => table.At(a.Index)).OfType<ColumnProfile>()];
    readonly ColumnProfile? _person = table.At(columns.IndexOf(LabelColumns.User));

    /// <summary>The columns that say what a row's answer is about.</summary>
    readonly ColumnProfile?[] _subject =
    [
        .. new[] { LabelColumns.Task, LabelColumns.TaskColumns, LabelColumns.Question }
            .SelectMany(columns.IndexesOf)
            .Select(index => table.At(index)),
    ];

    IEnumerable<ColumnProfile> Unused => table.Columns.Where(c => columns.FieldAt(c.Index) is null && c.HasClasses);

    /// <summary>The unused columns that seem to hold answers too.</summary>
    public IEnumerable<ColumnProfile> UnusedAnswers => Unused.Where(HasAnswers);

    /// <summary>A column that seems to be a part of the task, or null.</summary>
    public ColumnProfile? FindTaskPart() => Unused.Concat(_answers).FirstOrDefault(SplitsTasks);

    /// <summary>
    /// Whether an unused column has the answers' classes, and is named like them or stands next to several questions.
    /// Everyone may agree on it.
    /// </summary>
    bool HasAnswers(ColumnProfile column) =>
        !column.Has(NoAnswers)
        && column.Name is not ("" or ['_', ..])
        && AnswerFinder.HasClassesOf(_answers, column)
        && (
            _answers.Exists(answer => PeopleColumns.AreNumbered([answer, column]))
            || (
                columns.Answer == LabelColumns.QuestionColumns
                && !(column.Distinct > 1 && _person is not null && column.Consistency(_person.Cells) is 1)
            )
        );

    /// <summary>
    /// Whether the column names several things that are judged under each task, such as the outputs of three systems.
    /// Nearly every task then has several of its values several times, and the other answers agree within each.
    /// </summary>
    bool SplitsTasks(ColumnProfile column)
    {
        // If most people answer a task repeatedly, the suggestion finds the column.
        if (
            _person is null
            || column.Distinct < 2
            || !column.HasClasses
            || table.Uniqueness([_person, .. _subject]) < LabelKeyFinder.Unique
        )
            return false;
        var subjects = table.Keys(_subject);
        // Two answers that depend on each other also split a task, so an answer needs stronger evidence.
        var valuesMin = _answers.Contains(column) ? column.Distinct : 2;
        var complete = column
            .Cells.Zip(subjects)
            .GroupBy(row => row.Second, row => row.First)
            .Select(cells => cells.CountBy(cell => cell).Count(value => value.Value > 1) >= valuesMin)
            .ToList();
        if (complete.Count < 3 || complete.Count(isComplete => isComplete) < complete.Count * 0.8)
            return false;
        var parts = table.Keys([column, .. _subject]);
        var others = _answers.FindAll(answer => answer != column);
        return others.Sum(a => 1 - a.Consistency(parts)) < 0.8 * others.Sum(a => 1 - a.Consistency(subjects));
    }
}
