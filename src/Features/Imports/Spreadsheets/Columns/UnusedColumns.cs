using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Spreadsheets.Columns;

/// <summary>
/// Finds the unused columns that look like a duration, a count, a break or a time, by their names or their values.
/// There is one warning for each kind, and one for all columns that are probably harmless.
/// </summary>
sealed class UnusedColumns(TablePlan plan)
{
    static readonly DurationUnit[] Units =
    [
        DurationUnit.Hours,
        DurationUnit.Minutes,
        DurationUnit.Seconds,
        DurationUnit.OfMilliseconds,
    ];

    readonly Column[] _columns =
    [
        .. plan
            .Names.Index()
            .Where(c => !plan.Fields.FieldsAt(c.Index).Any())
            .Select(c => new Column(c.Index, c.Item.Length > 0 ? c.Item : $"{c.Index + 1}")),
    ];

    public void Add(ReadRow row)
    {
        foreach (var column in _columns)
            if (column.Index < row.Source.Cells.Count && row.Source.Cells[column.Index] is { Length: > 0 } text)
            {
                if (column.Values.Count < ColumnProfile.ParsedMax)
                    column.Values.Add(text);
                column.Agrees = column.Agrees && Agrees(column, text, row);
            }
    }

    /// <param name="explained">The columns that another warning covers.</param>
    public IEnumerable<ImportWarning> Warnings(HashSet<int> explained)
    {
        var kinds = _columns.ToDictionary(c => c, c => explained.Contains(c.Index) ? null : c.FindKind());
        var suspects = _columns.Where(c => kinds[c] is not null).ToLookup(c => c.Agrees || plan.Preset is not null);
        foreach (var kind in suspects[false].GroupBy(c => kinds[c]))
        {
            var name = NearNames.Shown(kind.First().Name);
            var (what, parameters) = kind.Key switch
            {
                TableField.Break => ("breaks", $"break={name}, or break_start and break_end"),
                TableField.Timestamp => ("dates or times", $"timestamp={name}, start={name} or time_of_day={name}"),
                TableField.Duration => ("durations", $"duration={name}"),
                _ => ("counts or durations", $"count={name} or duration={name}"),
            };
            yield return new(
                "unused_column",
                $"These columns look like {what} but aren't used: {Names(kind)}. To use one, add a parameter such as "
                    + $"{parameters}."
            );
        }
        var reason = plan.Preset is null ? "they agree with the others" : "this format doesn't need them";
        if (suspects[true].Any())
            yield return new(
                "redundant_column",
                $"These columns aren't used, because {reason}: {Names(suspects[true])}. To use one instead, name it in "
                    + "the parameter duration, count, start or timestamp."
            );
    }

    static string Names(IEnumerable<Column> columns) => string.Join(", ", columns.Select(c => NearNames.Shown(c.Name)));

    /// <summary>Whether the cell only repeats the row's duration, count, break, start or end.</summary>
    bool Agrees(Column column, string text, ReadRow row)
    {
        var work = row.Work!;
        var expected = column.IsBreak ? work.Break : row.Time.End - row.Time.Begin;
        // Decimal hours are usually rounded to two places, which is up to 18 seconds.
        bool IsExpected(DurationUnit unit, double? ms) =>
            ms is { } value
            && Math.Abs(value - expected.TotalMilliseconds)
                <= Math.Min(unit == DurationUnit.Hours ? 18_000 : 1000, expected.TotalMilliseconds / 10);
        if (ParsedDuration.Parse(text) is { } duration)
            if (
                (column.Unit is { } own ? [own] : Units).Any(u =>
                    IsExpected(u, duration.Milliseconds(u, plan.Formats.Sign))
                )
                || (
                    column is { Unit: null, IsBreak: false }
                    && plan.Fields.Has(TableField.Count)
                    && text == $"{work.Objects}"
                )
            )
                return true;
        return ParsedTime.Parse(text) is { } time
            && new[] { work.Start, work.End }.Any(used =>
                used is { } at
                && (!time.HasDate || time.Date(plan.Formats.Order) == at.Date)
                && (time.TimeOfDay ?? at.TimeOfDay) == at.TimeOfDay
            );
    }

    sealed class Column(int index, string name)
    {
        public int Index => index;

        public string Name => name;

        /// <summary>The first values.</summary>
        public List<string> Values { get; } = [];

        public bool Agrees { get; set; } = true;

        public DurationUnit? Unit { get; } = NameHints.UnitIn(name);

        public bool IsBreak { get; } = NameHints.Of(name).HasFlag(NameHint.Break);

        /// <summary>The field that the column resembles, or null.</summary>
        public TableField? FindKind()
        {
            var column = new ColumnProfile(index, name, Values);
            var hasNumbers = column.Share(text => RowReader.ParseCount(text) is not null) >= 0.5;
            var words = ChineseNames.Normalize(name);
            var countsWork =
                ColumnGuesses.MentionsWork(words)
                && !words.EndsWith("id", StringComparison.Ordinal)
                && !column.Has(NameHint.Label | NameHint.Person);
            return Values.Count == 0
                || ColumnGuesses.IsRate(words)
                || (column.Has(NameHint.Unrelated) && !column.HasTimes && !column.Has(NameHint.Duration))
                    ? null
                : IsBreak ? TableField.Break
                : !Values.Any(text => text.Any(char.IsDigit)) ? null
                : column.Has(NameHint.Duration) || column.Content == Content.Durations ? TableField.Duration
                : column.HasTimes ? TableField.Timestamp
                : hasNumbers && (column.Has(NameHint.Count) || countsWork) ? TableField.Count
                : column.Has(NameHint.Id | NameHint.Detail | NameHint.Label) ? null
                : column.Has(NameHint.Time | NameHint.Date | NameHint.Start | NameHint.End) ? TableField.Duration
                : hasNumbers ? TableField.Count
                : null;
        }
    }
}
