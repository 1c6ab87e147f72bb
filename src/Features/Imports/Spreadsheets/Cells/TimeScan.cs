namespace Pipeline.Features.Imports.Spreadsheets.Cells;

/// <summary>Finds out from all rows how a table writes its dates and times.</summary>
sealed class TimeScan(TableColumns columns, TableMapping mapping)
{
    readonly DateOrderDetector _orders = new();
    readonly HashSet<TableField> _withTimeOfDay = [];
    readonly HashSet<TimeSpan> _offsets = [];

    /// <summary>The cells that look like ranges, with what follows the minus if it could also be an offset.</summary>
    readonly HashSet<(TableField Field, TimeSpan? AfterMinus)> _ranges = [];
    (TableField Field, string Cell)? _decimal;
    string? _ambiguousZone;
    bool _startsHaveDates,
        _needsZone;
    int _midnights,
        _otherTimes;

    /// <inheritdoc cref="TableFormats.MidnightsAreDates"/>
    public bool MidnightsAreDates => _midnights > _otherTimes / 10;

    /// <inheritdoc cref="TableFormats.HasDottedTimes"/>
    public bool HasDottedTimes { get; private set; }

    public bool HasDates { get; private set; }

    /// <summary>Whether a column of times has ranges.</summary>
    public bool HasRanges => _ranges.Any(range => range.AfterMinus is not { } end || !_offsets.Contains(end));

    /// <inheritdoc cref="TableFormats.Offsets"/>
    public IReadOnlySet<TimeSpan>? Offsets => HasRanges ? null : _offsets;

    /// <summary>Whether the field has cells that look like ranges, but that other cells show to be times.</summary>
    public bool HasOffsets(TableField field) => !HasRanges && _ranges.Any(range => range.Field == field);

    /// <returns>False if the text isn't a time.</returns>
    public bool Add(TableField field, string text, string location)
    {
        if (field.IsClock())
        {
            HasDottedTimes |= ClockText.IsDotted(text);
            if (_decimal is null && ClockText.IsDecimal(text))
                _decimal = (field, $"{NearNames.Shown(text)} ({location})");
        }
        var range = ClockText.MisreadRange(text);
        if (range is not null)
            _ranges.Add((field, range.HasDate ? range.AfterMinus : null));
        var parsed = ClockText.Parse(field, text, HasDottedTimes);
        // A later cell may show that a range with a date is a time, so it is examined like one.
        if ((parsed ?? (range is { HasDate: true } ? range : null)) is not { } time)
            return false;
        if (range is null && time is { HasDate: true, AfterMinus: { } offset })
            _offsets.Add(offset);
        HasDates |= time.HasDate;
        _needsZone |= time is { Offset: null, ZoneName: null };
        _orders.Add(location, text, time);
        if (time.ZoneName is { } name && ZoneAbbreviations.OffsetOf(name, mapping.NamingZone) is null)
            _ambiguousZone ??= $"{name} ({location})";
        _startsHaveDates |= field == TableField.Start && time.HasDate;
        if (time.TimeOfDay is { } clock && clock != TimeSpan.Zero)
            _withTimeOfDay.Add(field);
        if (field == TableField.Timestamp && time.TimeOfDay is { } at)
            (_midnights, _otherTimes) =
                at == TimeSpan.Zero ? (_midnights + 1, _otherTimes) : (_midnights, _otherTimes + 1);
        return parsed is not null;
    }

    /// <summary>
    /// The fields whose columns have times of day. A column in which every time is midnight usually holds dates or
    /// placeholders. It counts as times only if the column for the other end of the same period has times, as in a
    /// shift from 16:00 to 00:00.
    /// </summary>
    public HashSet<TableField> FieldsWithTimeOfDay()
    {
        var fields = new HashSet<TableField>(_withTimeOfDay);
        void Pair(TableField start, TableField end)
        {
            if (_withTimeOfDay.Overlaps([start, end]) && IsTimeColumn(start) && IsTimeColumn(end))
                fields.UnionWith([start, end]);
        }
        Pair(TableField.Start, TableField.TimeOfDay);
        Pair(TableField.BreakStart, TableField.BreakEnd);
        if (columns.DateIsEndDate && _startsHaveDates && !columns.Has(TableField.TimeOfDay))
            Pair(TableField.Start, TableField.Timestamp);
        return fields;
    }

    /// <returns>Null, or what the user must specify or fix.</returns>
    public Problem? Resolve(out DateOrder order)
    {
        if (_orders.Resolve(mapping.Order, out order) is { } problem)
            return problem;
        if (_ambiguousZone is not null)
            return TableProblems.Ambiguous(
                "time_zone",
                $"The zone name {_ambiguousZone} has several meanings. Add the parameter time_zone with a zone that "
                    + "uses this name, such as America/Chicago, Europe/London or Asia/Kolkata."
            );
        if (_needsZone && mapping.ZoneSource == ZoneSource.Unreadable)
            return TableProblems.ZoneUnreadable;
        return HasDottedTimes && _decimal is var (field, cell)
            ? TableProblems.Ambiguous(
                field.Parameter(),
                $"{cell} in the column {columns.NameOf(field)} looks like decimal hours, while other cells look like "
                    + "times of day. Write the times like 9:30."
            )
            : null;
    }

    bool IsTimeColumn(TableField field) =>
        columns.Has(field)
        && columns.NormalizedName(field).Split(' ') is var words
        && (!words.Contains("date") || words.Contains("time"));
}
