using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Spreadsheets.Layout;

/// <summary>
/// Sums rows in each of the ways that a total row might: by person, project and date, and since the last total.
/// </summary>
sealed class RunningSums(TableColumns columns, TableMapping mapping)
{
    /// <summary>Rows beyond this limit aren't compared. Sheets with total rows are far smaller.</summary>
    const int RowsMax = 20_000;

    /// <summary>
    /// The tolerance per row. A row may be rounded to two decimals, while the total is the sum of the exact values.
    /// </summary>
    double RoundingHours => 0.005 * _unit.Milliseconds / DurationUnit.Hours.Milliseconds;

    readonly DurationUnit _unit = mapping.Unit ?? columns.Unit ?? DurationUnit.Hours;
    readonly Dictionary<Group, Sum> _sums = [];

    /// <summary>Most tables have no totals, so rows are grouped only when a sum is needed.</summary>
    readonly Queue<(Group Key, double? Hours, double? Count)> _ungrouped = [];
    Group _last = new("", "", "");
    Sum _section;
    int _rows;

    /// <summary>Null stands for any value.</summary>
    readonly record struct Group(string? User, string? Project, string? Date);

    readonly record struct Sum(int Rows, double Hours, double Count)
    {
        public Sum Plus(double? hours, double? count) => new(Rows + 1, Hours + (hours ?? 0), Count + (count ?? 0));
    }

    public void Add(TableRow row)
    {
        if (++_rows > RowsMax)
            return;
        var (hours, count) = AmountsOf(row);
        _last = GroupOf(row);
        if (hours is null && count is null)
            return;
        _section = _section.Plus(hours, count);
        _ungrouped.Enqueue((_last, hours, count));
    }

    public void EndSection() => _section = default;

    /// <param name="isOwn">Whether the row names a person, so that it can't be the sum of other people's rows.</param>
    /// <param name="hoursOnly">Whether to ignore the count, and to allow for a total with one decimal.</param>
    /// <returns>How many rows add up to this one, 0 if no group does, or null if there is nothing to compare.</returns>
    public int? RowsSummedBy(TableRow row, bool isOwn = false, bool hoursOnly = false)
    {
        while (_ungrouped.TryDequeue(out var added))
            foreach (var group in Containing(added.Key))
                _sums[group] = _sums.GetValueOrDefault(group).Plus(added.Hours, added.Count);
        var (hours, count) = AmountsOf(row);
        count = hoursOnly ? null : count;
        if (_sums.Count == 0 || _rows > RowsMax || !(hours > 0 || count > 0))
            return null;
        bool Matches(Sum sum) =>
            Math.Abs((hours ?? sum.Hours) - sum.Hours) <= RoundingHours * (sum.Rows + (hoursOnly ? 11 : 1))
            && (count ?? sum.Count) == sum.Count;
        var key = GroupOf(row);
        return Containing(key)
            .Concat(Containing(_last))
            .Where(group => !isOwn || group.User == key.User)
            .Select(group => _sums.GetValueOrDefault(group))
            .Append(!isOwn || _last.User == key.User ? _section : default)
            .Max(sum => Matches(sum) ? sum.Rows : 0);
    }

    Group GroupOf(TableRow row)
    {
        string? Cell(TableField field) => columns.Cell(field, row.Cells) is { Length: > 0 } text ? text : null;
        return new(
            Cell(TableField.UserId) ?? _last.User,
            Cell(TableField.ProjectId) ?? _last.Project,
            Cell(columns.DateField) ?? _last.Date
        );
    }

    static IEnumerable<Group> Containing(Group key) =>
        from user in new[] { key.User, null }
        from project in new[] { key.Project, null }
        from date in new[] { key.Date, null }
        select new Group(user, project, date);

    (double? Hours, double? Count) AmountsOf(TableRow row) =>
        (
            ParsedDuration.Parse(columns.Cell(TableField.Duration, row.Cells))?.Hours(_unit, mapping.Sign),
            RowReader.ParseCount(columns.Cell(TableField.Count, row.Cells))?.Whole
        );
}
