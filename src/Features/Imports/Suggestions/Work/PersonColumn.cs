using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Layout;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Suggestions.Work;

/// <summary>Finds the column that says who did the work: a few names or ids that repeat.</summary>
static class PersonColumn
{
    const NameHint Others =
        NameHint.Project
        | NameHint.Task
        | NameHint.Detail
        | NameHint.Duration
        | NameHint.Date
        | NameHint.Unrelated
        | NameHint.Label;

    /// <param name="named">The column that was detected by its name, or null.</param>
    /// <param name="free">The columns that no other field has.</param>
    /// <param name="isRowPerPerson">Whether a person has only one row, because the columns are days.</param>
    /// <returns>The candidates, starting with the best.</returns>
    public static List<ColumnProfile> Find(
        ColumnProfile? named,
        IEnumerable<ColumnProfile> free,
        ColumnProfile? date,
        bool isRowPerPerson
    )
    {
        bool IsHinted(ColumnProfile column) => column == named || column.Has(NameHint.Person | NameHint.Name);
        // The person to whom an issue is assigned may not be the one who logged the work.
        var isNamedClearly = named is not null && ColumnNames.Normalize(named.Name) != "assignee";
        return
        [
            .. free.Append(named)
                .OfType<ColumnProfile>()
                .Distinct()
                .Where(c => MayNamePeople(c) && (c == named || !c.Has(Others)))
                .Where(c => IsHinted(c) || HasNames(c, date, isRowPerPerson))
                .OrderByDescending(c => (IsHinted(c), c == named && isNamedClearly, c.Share(IsPersonalName) > 0.8))
                .ThenBy(c => c.Index),
        ];
    }

    /// <returns>A cell that lists several of the column's people, or null.</returns>
    static string? FindShared(ColumnProfile column)
    {
        var names = column.Values.ToHashSet();
        return names.FirstOrDefault(cell => Split(cell) is { Length: > 1 } parts && parts.Any(names.Contains));
    }

    static string[] Split(string cell) => cell.Split([';', ',', '&', '+', '/', '、'], StringSplitOptions.TrimEntries);

    static bool ListsFirstNames(string cell) =>
        Split(cell).All(name => name is [var first, .. var rest] && char.IsUpper(first) && rest.All(char.IsLower));

    /// <summary>Whether the values aren't descriptions, and aren't just yes and no.</summary>
    public static bool MayNamePeople(ColumnProfile column) =>
        column.Content is Content.Words or Content.Numbers
        && column.Share(text => text.Split(' ').Length <= 4 || text.Split(' ').All(word => word.All(char.IsLetter)))
            > 0.5
        && column.Share(text => text.ToLowerInvariant() is "yes" or "no" or "true" or "false") < 1;

    /// <summary>
    /// Whether the values look like people, in a column whose name gives no hint. The first columns get more leeway,
    /// because most tables start with the person.
    /// </summary>
    static bool HasNames(ColumnProfile column, ColumnProfile? date, bool isRowPerPerson)
    {
        // Codes such as B1 count as people only if the column has no name. A named column of people would have a hint
        // in its name.
        bool IsShortName(string text) =>
            text.Split(' ').Length <= 2 && !(text.Any(char.IsDigit) && column.Name.Any(char.IsLetter));
        var recurs = isRowPerPerson || column.Cells.Count < 4 || column.Distinct * 1.5 <= column.Values.Count;
        var looksRight =
            column.Content == Content.Numbers
                ? column.Index == 0 && column.Share(text => text.Length > 2 && text.All(char.IsDigit)) > 0.9
                : column.Share(IsPersonalName) > 0.8
                    || (column.Index < 2 && column.Share(IsShortName) > 0.8)
                    || (
                        !column.Name.Any(char.IsLetter)
                        && FindShared(column) is not null
                        && column.Share(ListsFirstNames) > 0.8
                    );
        return recurs && looksRight && column.Values.Count * 2 > column.Cells.Count && !HasWeekdays(column, date);
    }

    /// <summary>
    /// Whether the column holds weekdays. In any language, they can be recognized because the date determines them.
    /// </summary>
    static bool HasWeekdays(ColumnProfile column, ColumnProfile? date) =>
        column.Share(text => DayHeader.Parse(text, 0) is not null) >= 0.5
        || (
            column.Distinct is >= 4 and <= 7
            && date is not null
            && DateGuesses.Orders.Any(order =>
                column.Consistency([.. date.Cells.Select(text => $"{ParsedTime.Parse(text)?.Date(order)?.DayOfWeek}")])
                > 0.9
            )
        );

    static bool IsPersonalName(string text) =>
        text.Contains('@')
        || (
            text.Split(' ', StringSplitOptions.RemoveEmptyEntries) is { Length: >= 2 and <= 4 } words
            && words.All(word => char.IsUpper(word[0]))
            && !text.Any(char.IsDigit)
        );
}
