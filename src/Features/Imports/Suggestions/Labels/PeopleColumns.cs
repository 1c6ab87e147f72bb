using Pipeline.Features.Imports.Labels.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Layout;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Suggestions.Labels;

/// <summary>
/// Finds the answer columns of a table that has one column per annotator. Such columns use the same classes.
/// </summary>
static class PeopleColumns
{
    const NameHint Others = NameHint.Id | NameHint.Gold | NameHint.Derived | NameHint.Unrelated | NameHint.Duration;

    /// <summary>Finds columns such as <c>r1_tone</c>, one for each person and each of several questions.</summary>
    /// <returns>The columns and where their names have the person, or null.</returns>
    public static (List<ColumnProfile> Columns, string Position)? FindWithQuestions(
        IReadOnlyList<ColumnProfile> columns
    )
    {
        // First try clear names of people, such as r1 or rater. They show whether the person comes first or last in a
        // column name, and they exclude columns such as tone_final.
        static bool IsClear(string person) => person.Any(char.IsDigit) || NameHints.Of(person).HasFlag(NameHint.Person);
        foreach (var isPerson in (Func<string, bool>[])[IsClear, _ => true])
        foreach (var position in (string[])[PersonAndQuestion.First, PersonAndQuestion.Last])
            if (FindGrid(columns, position, isPerson) is [_, ..] grid)
                return (grid, position);
        return null;
    }

    /// <returns>Empty unless the same people have a column for each of several questions.</returns>
    static List<ColumnProfile> FindGrid(
        IReadOnlyList<ColumnProfile> columns,
        string position,
        Func<string, bool> isPerson
    )
    {
        var questions = (
            from column in columns.Where(MayBePerson)
            let parts = PersonAndQuestion.Split(column.Name, position)
            where
                parts is var (person, question) && isPerson(person) && !NameHints.Of(question).HasFlag(NameHint.Person)
            group (Column: column, parts!.Value.Person) by parts.Value.Question into answers
            where
                answers.Count() > 1
                && answers.Skip(1).All(other => SometimesAgree(answers.First().Column, other.Column))
            select answers.ToList()
        ).ToList();
        var all = questions.SelectMany(answers => answers).ToList();
        var people = all.DistinctBy(answer => answer.Person).Count();
        return questions.Count > 1 && questions.TrueForAll(answers => answers.Count == people)
            ? [.. all.Select(answer => answer.Column).OrderBy(column => column.Index)]
            : [];
    }

    /// <returns>The largest such group, or none. Columns that are named after people come first.</returns>
    public static List<ColumnProfile> Find(IReadOnlyList<ColumnProfile> columns)
    {
        var left = columns.Where(MayBePerson).ToList();
        var classes = left.ToDictionary(c => c, c => c.Values.ToHashSet());
        List<List<ColumnProfile>> groups = [];
        while (left is [var first, ..])
        {
            // One annotator may use few classes, so a column joins if it resembles one of the first members.
            List<ColumnProfile> group = [first];
            for (var member = 0; member < Math.Min(group.Count, 5); member++)
                group.AddRange([.. left.Except(group).Where(other => AreAlike(group[member], other, classes))]);
            group.Sort((a, b) => a.Index - b.Index);
            left.RemoveAll(group.Contains);
            groups.Add(WithoutSummaries(group));
        }
        return groups.Where(group => group.Count > 1).MaxBy(group => (AreNamed(group), group.Count)) ?? [];
    }

    /// <summary>Leaves out a summary column, such as label_all next to label_1 and label_2.</summary>
    static List<ColumnProfile> WithoutSummaries(List<ColumnProfile> group)
    {
        if (group.FindAll(c => c.Has(NameHint.Person)) is { Count: > 1 } named)
            return named;
        var numbered = group.Where(c => c.Has(NameHint.Label)).GroupBy(StemOf).MaxBy(alike => alike.Count());
        return numbered?.Count() * 2 > Math.Max(2, group.Count) ? [.. numbered!] : group;
    }

    public static bool AreNamed(List<ColumnProfile> group) => group.TrueForAll(c => c.Has(NameHint.Person));

    /// <summary>Whether the names differ only in a number or a letter.</summary>
    public static bool AreNumbered(List<ColumnProfile> group) =>
        group.Select(StemOf).Distinct().ToList() is [{ Length: > 1 }];

    /// <summary>
    /// Whether the column may hold one person's answers. It doesn't if it has times, or is named after a month or a
    /// total, because it then holds hours.
    /// </summary>
    static bool MayBePerson(ColumnProfile column) =>
        column.Content is Content.Words or Content.Numbers
        && !column.Has(Others)
        && (column.Has(NameHint.Person | NameHint.Label) || !column.Has(NameHint.Task))
        && column.Share(text => text.Contains(':') && text.Any(char.IsDigit)) < 0.5
        && DayHeader.MonthOf([column.Name]) is null
        && TotalLabels.Of(column.Name) == TotalLabel.None;

    static bool SometimesAgree(ColumnProfile a, ColumnProfile b) =>
        a.HasClasses
        && b.HasClasses
        && a.Cells.Zip(b.Cells).Any(row => ColumnProfile.IsValue(row.First) && row.First == row.Second);

    static bool AreAlike(ColumnProfile a, ColumnProfile b, Dictionary<ColumnProfile, HashSet<string>> classes)
    {
        var both = a
            .Cells.Zip(b.Cells)
            .Take(ColumnProfile.ParsedMax)
            .Where(row => ColumnProfile.IsValue(row.First) && ColumnProfile.IsValue(row.Second))
            .ToList();
        var same = both.Count(row => row.First == row.Second);
        var isNumbered = StemOf(a) is { Length: > 0 } stem && stem == StemOf(b) && a.Content == b.Content;
        // Numbered columns must agree in some row, which rules out ids in columns such as worker1 and worker2. Numbers
        // are exempt, because ratings on a fine scale are seldom equal.
        if (isNumbered && a.Has(NameHint.Person | NameHint.Label))
            return same > 0 || both.Count < 10 || a.Content == Content.Numbers;
        // Two identical columns of unique values are copies of an id or a text, and not two people's answers.
        if (same == both.Count && both.Count > 2 && a.Distinct == a.Values.Count)
            return false;
        return (same > 0 && same >= both.Count * 0.3 && a.Distinct > 1 && b.Distinct > 1)
            || (
                a.HasClasses
                && b.HasClasses
                && (same > 0 || both.Count < 10)
                && a.Share(classes[b].Contains) >= 0.5
                && b.Share(classes[a].Contains) >= 0.5
            );
    }

    /// <summary>
    /// The name without digits and single letters, so that <c>rater1</c> and <c>rater2</c> have the same stem, as do
    /// <c>Coder A</c> and <c>Coder B</c>.
    /// </summary>
    static string StemOf(ColumnProfile column) =>
        string.Join(
            ' ',
            string.Concat(ColumnNames.Normalize(column.Name).Where(c => !char.IsDigit(c)))
                .Split(' ')
                .Where(word => word.Length > 1)
        );
}
