using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Columns;

namespace Pipeline.Features.Imports.Spreadsheets.Layout;

/// <summary>
/// A table with one column per day. Each filled cell becomes a row with two added columns, its date and its value. So
/// the same work has the same keys as in a table with one row per day.
/// </summary>
sealed partial class DayColumns
{
    readonly TableRows _rows;
    readonly TableMapping _mapping;
    readonly List<DayHeader> _days;

    /// <summary>The header without the days and their totals.</summary>
    readonly string[] _labels;
    readonly HashSet<int> _removed;
    readonly string[] _titles;
    readonly DateOnly? _month;

    /// <summary>The column that holds each row's week or month, or -1.</summary>
    readonly int _period;

    /// <summary>The row that names the days. It may be above or below the header.</summary>
    readonly int _dayRow;

    DayColumns(TableRows rows, TableMapping mapping, TableRow dayRow, List<DayHeader> days)
    {
        (_rows, _mapping, _days, _dayRow) = (rows, mapping, days, dayRow.Number);
        _removed =
        [
            .. days.Select(d => d.Index),
            .. rows.Columns.Index().Where(c => TotalLabels.Of(c.Item) != TotalLabel.None).Select(c => c.Index),
        ];
        _labels =
        [
            .. Enumerable
                .Range(0, Math.Max(rows.Columns.Count, dayRow.Cells.Count))
                .Select(i => _removed.Contains(i) ? "" : rows.Columns.ElementAtOrDefault(i) ?? ""),
        ];
        _titles = TitlesOf(rows, mapping);
        _period = Array.FindIndex(_labels, name =>
            days[0].IsWeekday ? Week().IsMatch(ColumnNames.Normalize(name)) : ChineseNames.Normalize(name) == "month"
        );
        // If the days span two months, such as the 26th to the 25th, the month in a title could be either one. So it
        // isn't used.
        var spansMonths = days.Any(d => d.Number < days[0].Number);
        _month = mapping.Month ?? (spansMonths ? null : DayHeader.MonthOf(_titles));
    }

    /// <summary>The columns of the rows that <see cref="ExpandAsync"/> returns.</summary>
    public IReadOnlyList<string> Names => [.. _labels, "(day)", Range];

    /// <summary>A row whose total isn't the sum of its days. It is known after all rows were read.</summary>
    public string? WrongTotal { get; private set; }

    string Range => $"{_days[0].Text} to {_days[^1].Text}";

    /// <returns>Null if the table has a date column, or no columns for days.</returns>
    public static DayColumns? Find(TableRows rows, TableMapping mapping)
    {
        if (
            rows.Header == 0
            || mapping.ColumnOf(TableField.Timestamp) is { Length: > 0 }
            || mapping.ColumnOf(TableField.Start) is { Length: > 0 }
        )
            return null;
        // In a header of two rows, the other row has weekdays or one merged cell.
        bool IsFree(DayHeader day) =>
            rows.Columns.ElementAtOrDefault(day.Index) is not { Length: > 1 } name
            || DayHeader.Parse(name, 0) is { IsWeekday: true };
        bool IsHeaderRow(TableRow row, List<DayHeader> days) =>
            row.Number == rows.Header
            || (
                days[0].Index > 0
                && days.Skip(1).All(IsFree)
                && (
                    row.Number < rows.Header
                    || row.Cells.Take(days[0].Index).Zip(rows.Columns).All(c => c.First == "" || c.First == c.Second)
                )
            );
        return (
            from row in rows.Head
            where Math.Abs(row.Number - rows.Header.GetValueOrDefault()) <= 1
            let days = DaysIn(row)
            where days.Count > 0 && IsHeaderRow(row, days)
            orderby days[0].IsWeekday
            let table = new DayColumns(rows, mapping, row, days)
            let columns = new TableColumns(table._labels, mapping)
            where !columns.Has(TableField.Timestamp) && !columns.Has(TableField.Start)
            select table
        ).FirstOrDefault();
    }

    /// <summary>The sheet's name, the header and the rows above it.</summary>
    public static string[] TitlesOf(TableRows rows, TableMapping mapping) =>
        [mapping.Sheet?.Name ?? "", .. rows.Head.Where(r => r.Number <= rows.Header).SelectMany(r => r.Cells)];

    /// <summary>Whether a row names days, and the next one repeats a column name under each of them.</summary>
    public static bool HasSplitDays(TableRows rows) =>
        rows
            .Head.Zip(rows.Head.Skip(1))
            .Any(pair =>
                pair.First.Number <= rows.Header
                && pair.First.Cells.Select(DayHeader.Parse).OfType<DayHeader>().ToList() is [var first, var second, ..]
                && second.Index > first.Index + 1
                && pair.Second.At(first.Index).Any(char.IsLetter)
                && pair.Second.At(first.Index) == pair.Second.At(second.Index)
            );

    /// <returns>Empty unless the row names different days in one style, of which some are next to each other.</returns>
    static List<DayHeader> DaysIn(TableRow row)
    {
        List<DayHeader> days = [.. row.Cells.Select(DayHeader.Parse).OfType<DayHeader>()];
        var pairs = days.Zip(days.Skip(1)).ToList();
        return
            pairs.Any(p => p.Second.Index == p.First.Index + 1)
            && days.DistinctBy(d => d.Text).Count() == days.Count
            && days.DistinctBy(d => (d.IsFullDate, d.IsWeekday, d.Number is null)).Count() == 1
            && pairs.Count(p => p.Second.Number < p.First.Number) <= 1
            ? days
            : [];
    }

    /// <summary>Chooses the added columns. The first rows and the titles decide whether the cells are hours.</summary>
    /// <returns>Null, or what the user must specify.</returns>
    public Problem? Resolve(out TableMapping mapping)
    {
        var cells = _mapping.DayCells ?? (_mapping.Unit is not null || HoldsHours() ? "hours" : null);
        var (date, value) = ($"{_labels.Length + 1}", $"{_labels.Length + 2}");
        mapping = _mapping.With(
            ("day_cells", cells ?? "hours"),
            ("timestamp", date),
            ("duration", cells == "count" ? "" : value),
            ("count", cells == "count" ? value : ""),
            ("duration_unit", _mapping.Unit?.Name ?? (cells == "minutes" ? "min" : "h")),
            // Don't use these columns, because they describe the whole row and not one of its days.
            ("id", ""),
            ("time_of_day", ""),
            ("break", "")
        );
        var layout = $"The table has one column per day ({Range})";
        if (Enumerable.Range(0, _days[0].Index).Any(NamesHoursAndCounts))
            return TableProblems.Invalid($"{layout}, with rows of hours and rows of counts. Send one row per day.");
        if (_days[0].IsWeekday && _period < 0)
            return TableProblems.Invalid(
                $"{layout}, but no dates. Use dates as column names, or add a column named Week starting."
            );
        if (!_days[0].IsFullDate && _period < 0 && _month is null)
            return TableProblems.Ambiguous(
                "month",
                $"{layout}. Add a parameter such as month=2026-11 with the year and month of the first day."
            );
        return cells is null
            ? TableProblems.Ambiguous(
                "day_cells",
                $"{layout}. Add the parameter day_cells=hours, day_cells=minutes or day_cells=count to say what the cells hold."
            )
            : null;
    }

    /// <param name="mapping">The result of <see cref="Resolve"/>.</param>
    public ImportWarning Warning(TableMapping mapping) =>
        new(
            "day_columns",
            $"The table has one column per day ({Range}), and each cell was read as that day's "
                + (
                    mapping.DayCells == "count" ? "number of objects"
                    : mapping.Unit == DurationUnit.Hours ? "hours"
                    : $"duration in {mapping.Unit?.Name}"
                )
                + ". To change this, set day_cells to hours, minutes or count."
                + (
                    _days[0].IsFullDate || _period >= 0
                        ? ""
                        : $" The first day is {_days[0].DateText(_month.GetValueOrDefault(), _days[0])}; set month to change it."
                )
        );

    /// <summary>Reports the file's own columns instead of the added ones.</summary>
    public IEnumerable<ColumnReport> Describe(IEnumerable<ColumnReport> columns, TableMapping mapping) =>
        columns
            .Where(c => c.Column != Names[^2] && c.Column != NearNames.Shown(Range))
            .Concat(
                _removed
                    .Order()
                    .Select(index =>
                        _days.Find(d => d.Index == index) is { } day
                            ? new ColumnReport(
                                day.Text,
                                mapping.DayCells == "count" ? "count" : "duration",
                                null,
                                "the work of that day"
                            )
                            : new ColumnReport(NearNames.Shown(_rows.Columns[index]), null, null, "not used")
                    )
            );

    bool NamesHoursAndCounts(int index) =>
        new TableColumns([.. _rows.Head.Select(row => row.At(index))], new TableMapping()) is var named
        && named.Has(TableField.Duration)
        && named.Has(TableField.Count);

    bool HoldsHours()
    {
        var titles = _titles.Select(title => ColumnNames.Normalize(ChineseText.Simplify(title))).ToList();
        if (titles.Any(title => ColumnGuesses.MentionsWork(title) || OtherAmount().IsMatch(title)))
            return false;
        var most = _rows
            .Head.Where(r =>
                r.Number > _rows.Header && r.Number != _dayRow && r.Cells.All(c => TotalLabels.Of(c) == TotalLabel.None)
            )
            .SelectMany(row => _days.Select(day => ParsedDuration.Parse(row.At(day.Index))))
            .Max(duration => duration?.Hours(DurationUnit.Hours, _mapping.Sign));
        // Values of at most 1, such as 1 and 0.5, usually record attendance and not hours.
        return most is > 1 and <= 24 || titles.Any(title => Hours().IsMatch(title));
    }

    /// <summary>
    /// Turns each filled day cell into a row. A row without any values is returned once, without a date.
    /// </summary>
    public async IAsyncEnumerable<TableRow> ExpandAsync(IAsyncEnumerable<TableRow> rows)
    {
        var days = _days;
        await foreach (var row in rows)
        {
            string[] labels = [.. _labels.Select((_, i) => _removed.Contains(i) ? "" : row.At(i))];
            var isHeader = row.Number == _dayRow || IsWeekdayRow(row);
            if (!isHeader && StartsBlock(row))
                (isHeader, days) = (true, DaysIn(row) is [{ IsFullDate: true }, ..] next ? next : []);
            var filled = isHeader ? [] : days.FindAll(day => row.At(day.Index).Length > 0);
            WrongTotal ??= HasWrongTotal(row, filled) ? row.Location : null;
            var start = _days[0].IsFullDate ? DateOnly.MinValue : StartOf(row);
            if (_period >= 0)
                labels[_period] = "";
            if (days.Count == 0 && !isHeader)
                yield return row with
                {
                    Error = "The row follows a second header without full dates. Send each period as its own table.",
                };
            else if (filled.Count == 0 || (start is null && labels.Any(c => TotalLabels.Of(c) >= TotalLabel.Word)))
                yield return row with
                {
                    Cells = isHeader ? [] : labels,
                };
            else if (start is null)
                yield return row with
                {
                    Error =
                        $"The column {NearNames.Shown(_labels[_period])} has no clear date. Write it like 2026-11-02.",
                };
            else
                foreach (var day in filled)
                    yield return row with
                    {
                        Cells = [.. labels, day.DateText(start.Value, days[0]), row.At(day.Index)],
                    };
        }
    }

    /// <summary>A total that is far from the sum of the days is one of something else, such as money.</summary>
    bool HasWrongTotal(TableRow row, List<DayHeader> filled)
    {
        double Value(int index) => ParsedDuration.Parse(row.At(index))?.Hours(DurationUnit.Hours, _mapping.Sign) ?? 0;
        var sum = filled.Sum(day => Value(day.Index));
        var errors = _removed.Except(_days.Select(day => day.Index)).Select(index => Math.Abs(Value(index) - sum));
        return errors.DefaultIfEmpty().Min() is var error && error > 0.05 + (0.005 * filled.Count) && error <= sum / 2;
    }

    /// <summary>Whether the row has the weekdays below a header of dates. They may be single letters.</summary>
    bool IsWeekdayRow(TableRow row) =>
        _days.All(day =>
            row.At(day.Index) is "M" or "T" or "W" or "F" or "S"
            || DayHeader.Parse(row.At(day.Index), 0) is { IsWeekday: true }
        );

    /// <summary>Whether the row is the header of another week or month, below the first.</summary>
    bool StartsBlock(TableRow row) =>
        (_labels.Any(name => name.Length > 0) && _labels.Index().All(c => c.Item == "" || c.Item == row.At(c.Index)))
        || _days.Take(2).All(day => DayHeader.ParseDate(row.At(day.Index)) is not null);

    /// <returns>The first day of the row's week or month, or null if it is unreadable or ambiguous.</returns>
    DateOnly? StartOf(TableRow row)
    {
        if (_period < 0)
            return _month;
        if (!_days[0].IsWeekday)
            return DayHeader.MonthOf([row.At(_period)]);
        if (DayHeader.ParseDate(row.At(_period)) is not { } time)
            return null;
        var orders = new DateOrderDetector();
        orders.Add(row.Location, "", time);
        var isEnd = _labels[_period].Contains("end", StringComparison.OrdinalIgnoreCase);
        return orders.Resolve(_mapping.Order, out var order) is null ? time.Date(order)?.AddDays(isEnd ? -6 : 0) : null;
    }

    [GeneratedRegex("^week( (of|start|starting|beginning|commencing|end|ending))?( date)?$")]
    private static partial Regex Week();

    [GeneratedRegex(@"\b(hours|hrs)\b|工时|小时|时数")]
    private static partial Regex Hours();

    [GeneratedRegex(@"\b(count|quantity|minutes|mins?|seconds|metric|measure|unit)\b|量|[框张条件]数|分钟")]
    private static partial Regex OtherAmount();
}
