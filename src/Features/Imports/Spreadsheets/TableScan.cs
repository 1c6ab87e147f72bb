using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Columns;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Spreadsheets;

/// <summary>Scans all rows before any is imported, because one cell can determine the format of another.</summary>
/// <param name="defaultSign">The decimal sign to use if the numbers don't reveal it.</param>
sealed class TableScan(TableColumns columns, TableMapping mapping, DecimalSign defaultSign)
{
    /// <summary>The row limit of spreadsheet programs.</summary>
    const int RowsMax = 1_048_576;

    /// <summary>A column that contains only these words doesn't name users or projects.</summary>
    static readonly HashSet<string> YesAndNo = new(StringComparer.OrdinalIgnoreCase)
    {
        "yes",
        "no",
        "true",
        "false",
        "ja",
        "nein",
    };

    readonly TimeScan _times = new(columns, mapping);
    readonly DecimalSignDetector _signs = new(defaultSign);
    readonly IdColumnCheck _ids = new();
    readonly SpellingCheck _spellings = new();
    readonly Dictionary<int, string> _examples = [];
    readonly HashSet<TableField> _readable = [],
        _notFloatIds = [];
    readonly Dictionary<TableField, string> _unreadable = [];
    string? _withoutUnit;
    double _longestBreak;
    int _rows,
        _types,
        _hoursTypes;

    DurationUnit? Unit => mapping.Unit ?? columns.Unit;

    /// <summary>The first non-empty cell of each column, by column index.</summary>
    public IReadOnlyDictionary<int, string> Examples => _examples;

    /// <summary>
    /// Whether the annotation type column mostly holds values such as <c>Overtime</c>. A few may be ordinary labels.
    /// </summary>
    public bool HasHoursTypes => _hoursTypes > 0 && _hoursTypes * 2 >= _types;

    public bool HasDates => _times.HasDates;

    /// <summary>A warning about ids that may be different spellings of one.</summary>
    public string? SpellingWarning(TableField field) => _spellings.WarningFor(field);

    /// <exception cref="InvalidDataException">The table has too many rows.</exception>
    public void Add(TableRow row)
    {
        if (++_rows > RowsMax)
            throw new InvalidDataException(
                $"The table has more than {RowsMax} rows. Split it into smaller files, for example one per month."
            );
        foreach (var (index, cell) in row.Cells.Index())
            if (cell.Length > 0 && !_examples.ContainsKey(index))
                _examples[index] = NearNames.Shown(cell);
        foreach (var field in TableFields.All)
            if (columns.Cell(field, row.Cells) is { Length: > 0 } text)
            {
                if (Read(field, text, row.Location))
                    _readable.Add(field);
                else
                    _unreadable.TryAdd(field, $"{NearNames.Shown(text)} ({row.Location})");
            }
        _ids.Add(row, columns);
    }

    /// <returns>Null, or what the user must specify before the table can be imported.</returns>
    public Problem? Resolve(out TableFormats formats)
    {
        var dateProblem = _times.Resolve(out var order);
        var numberProblem = _signs.Resolve(mapping.Sign, out var sign);
        formats = new TableFormats(
            order,
            _times.FieldsWithTimeOfDay(),
            sign,
            Unit,
            mapping.Zone,
            _readable.Except(_notFloatIds).ToHashSet()
        )
        {
            MidnightsAreDates = _times.MidnightsAreDates,
            NamingZone = mapping.NamingZone,
            HasDottedTimes = _times.HasDottedTimes,
            Offsets = _times.Offsets,
            BreakUnit = ColumnGuesses.UnitIn(columns.NormalizedName(TableField.Break))
                ?? (_longestBreak < TableFormats.BreakHoursMax ? DurationUnit.Hours : DurationUnit.Minutes),
        };
        return Unreadable() ?? dateProblem ?? numberProblem ?? WithoutUnit() ?? _ids.Duplicate;
    }

    /// <summary>If none of a column's cells can be parsed, the column was assigned to the wrong field.</summary>
    Problem? Unreadable()
    {
        if (_rows == 0)
            return TableProblems.Invalid("The table has no rows to import. Each row needs a person and a date.");
        foreach (var (field, text) in _unreadable)
            if (!_readable.Contains(field) && !_times.HasOffsets(field))
                return TableProblems.UnreadableColumn(
                    field.Parameter(),
                    $"The column {columns.NameOf(field)} was used as {field.Parameter()}, but none of its "
                        + $"values fit, such as {text}. {Forms(field)}Add the parameter {field.Parameter()}=COLUMN to "
                        + $"choose another column, or {field.Parameter()}= (with no value) if the table has no such column."
                );
        return null;
    }

    string Forms(TableField field) =>
        field.IsTime() && _times.HasRanges ? $"{ClockText.RangeAdvice} "
        : field.IsClock() ? "Times are written like 14:05 or 2:05 PM. "
        : field.IsTime() ? "Dates are written like 2026-12-01, 2026-12-01 14:05 or 2026-12-01 14:05 +01:00. "
        : field is TableField.Duration or TableField.Break ? $"{InformalDurations.Advice} "
        : "";

    Problem? WithoutUnit() =>
        _withoutUnit is null || Unit is not null
            ? null
            : TableProblems.Ambiguous(
                "duration_unit",
                $"{_withoutUnit} in the column {columns.NameOf(TableField.Duration)} has no unit. Add the "
                    + "parameter duration_unit=h, min, s or ms. If the column holds the time of day, add "
                    + "time_of_day=COLUMN instead."
            );

    bool Read(TableField field, string text, string location) =>
        field switch
        {
            _ when field.IsTime() => _times.Add(field, text, location),
            TableField.Break => ReadBreak(text, location),
            TableField.Duration => ReadDuration(text, location),
            TableField.Count => ReadCount(text, location),
            _ => ReadKey(field, text),
        };

    bool ReadBreak(string text, string location)
    {
        if (ParsedDuration.Parse(text) is not { } duration)
            return false;
        // In a column such as "Lunch", 12:30 is more likely the start of the break than a length of 12.5 minutes.
        if (
            duration.MayBeTimeOfDay
            && columns.IsGuessed(TableField.Break)
            && ColumnGuesses.UnitIn(columns.NormalizedName(TableField.Break)) is null
        )
            return false;
        foreach (var number in duration.Numbers)
            _signs.Add(location, text, number);
        if (duration.IsNumber)
            _longestBreak = Math.Max(_longestBreak, duration.Numbers.First().Value(DecimalSign.Unknown));
        return true;
    }

    bool ReadDuration(string text, string location)
    {
        if (ParsedDuration.Parse(text) is not { } duration)
            return false;
        foreach (var number in duration.Numbers)
            _signs.Add(location, text, number);
        var isAmbiguous =
            duration.MayBeTimeOfDay && columns.DurationMayBeTimeOfDay && mapping.ColumnOf(TableField.Duration) is null;
        if (duration.NeedsUnit || isAmbiguous)
            _withoutUnit ??= $"{text} ({location})";
        return true;
    }

    bool ReadCount(string text, string location)
    {
        if (RowReader.ParseCount(text) is not { Whole: not null } count)
            return false;
        _signs.AddCount(location, text, count);
        return true;
    }

    bool ReadKey(TableField field, string text)
    {
        if (field.IsUserOrProject() && mapping.ColumnOf(field) is null && YesAndNo.Contains(text))
            return false;
        if (!text.EndsWith(".0", StringComparison.Ordinal) || !text[..^2].All(char.IsAsciiDigit))
            _notFloatIds.Add(field);
        _spellings.Add(field, text);
        if (field == TableField.AnnotationType)
            (_types, _hoursTypes) = (_types + 1, _hoursTypes + (HoursTypes.IsKnown(text) ? 1 : 0));
        return true;
    }
}
