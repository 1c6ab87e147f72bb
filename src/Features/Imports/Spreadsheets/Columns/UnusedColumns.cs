using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Spreadsheets.Columns;

/// <summary>
/// Finds the unused columns that look like a duration, a count, a break or a time, by their names or their values.
/// There is one warning for each kind, and one for all columns that are probably harmless.
/// </summary>
sealed partial class UnusedColumns(TablePlan plan)
{
    /// <summary>This many values decide what a column holds.</summary>
    const int SampleSize = 200;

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
                if (column.Values < SampleSize)
                    column.Add(text);
                column.Agrees = column.Agrees && Agrees(column, text, row);
            }
    }

    public IEnumerable<ImportWarning> Warnings()
    {
        var suspects = _columns.Where(c => c.Kind is not null).ToLookup(c => c.Agrees || plan.Preset is not null);
        foreach (var kind in suspects[false].GroupBy(c => c.Kind!.Value))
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
        readonly string _normalized = ChineseNames.Normalize(name);
        int _times,
            _durations,
            _numbers,
            _smallNumbers,
            _withDigits;

        public int Index => index;

        public string Name => name;

        public int Values { get; private set; }

        public bool Agrees { get; set; } = true;

        public DurationUnit? Unit { get; } = ColumnGuesses.UnitIn(ChineseNames.Normalize(name));

        public bool IsBreak { get; } = ColumnGuesses.MentionsBreak(ChineseNames.Normalize(name));

        /// <summary>The field that the column resembles, or null.</summary>
        public TableField? Kind =>
            Values == 0 || Rate().IsMatch(_normalized) ? null
            : IsBreak ? TableField.Break
            : _withDigits == 0 ? null
            : Unit is not null || DurationWord().IsMatch(_normalized) ? TableField.Duration
            : _times * 2 >= Values ? TableField.Timestamp
            : _durations * 2 >= Values ? TableField.Duration
            : _numbers > 0 && IsCount ? TableField.Count
            : OtherNumber().IsMatch(_normalized) ? null
            : TimeWord().IsMatch(_normalized)
                ? (_smallNumbers * 2 >= Values ? TableField.Duration : TableField.Timestamp)
            : _numbers * 2 >= Values ? TableField.Count
            : null;

        bool IsCount =>
            CountWord().IsMatch(_normalized) || (ColumnGuesses.MentionsWork(_normalized) && !Id().IsMatch(_normalized));

        public void Add(string text)
        {
            Values++;
            _withDigits += text.Any(char.IsDigit) ? 1 : 0;
            if (ParsedNumber.TryParse(text, out _))
            {
                _numbers++;
                // Larger numbers may be serial dates or Unix times.
                _smallNumbers += ParsedTime.Parse(text) is { HasDate: true } ? 0 : 1;
            }
            else if (ClockText.Parse(TableField.Timestamp, text, TableReading.Current, false) is not null)
                _times++;
            else if (ParsedDuration.Parse(text) is not null)
                _durations++;
            else if (Clocks().IsMatch(text))
                _times++;
            else if (NumberWithWord().IsMatch(text))
                _numbers++;
        }
    }

    /// <summary>A time such as <c>9am</c>, or a range such as <c>9:00-17:00</c>.</summary>
    [GeneratedRegex(
        @"^\d\d?([:.h]\d\d|\s?[ap]m|(?=\s?[-–]\s?\d\d?\s?[ap]m))(\s?[ap]m|\s?uhr)?(\s?([-–]|to)\s?\d\d?([:.h]\d\d)?\s?([ap]m)?)?$",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex Clocks();

    /// <summary>Such as <c>35 boxes</c>, <c>120pcs</c> or <c>7 Std 30 Min</c>.</summary>
    [GeneratedRegex(@"^\d[\d.,]*\s?\p{L}[\p{L} ]*\.?(\s\d+\s?\p{L}+\.?)?$")]
    private static partial Regex NumberWithWord();

    [GeneratedRegex(@"\b(rate|hourly|amount(?! of)|price|cost|wage|salary|per (hour|hr|h|minute))\b")]
    private static partial Regex Rate();

    [GeneratedRegex(@"\b(ids?|by|percent|score)\b")]
    private static partial Regex Id();

    [GeneratedRegex(@"\b(duration|elapsed|overtime|effort|spent|lead time)\b")]
    private static partial Regex DurationWord();

    [GeneratedRegex(@"\b(count|quantity|qty|(number|no|nr|amount) of|num|total number)\b")]
    private static partial Regex CountWord();

    [GeneratedRegex(@"\b(time|timestamp|date|datetime|start|end|clock|at)\b")]
    private static partial Regex TimeWord();

    [GeneratedRegex(
        @"(\b(ids?|uuid|key|code|no|nr|number|index|row|pay|reward|bonus|usd|eur|gbp|percent|score|confidence|"
            + @"agreement|accuracy|width|height|x|y|week|month|year|version|priority|phone|zip|zone)\b)|^$"
    )]
    private static partial Regex OtherNumber();
}
