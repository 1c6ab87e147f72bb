namespace Pipeline.Features.Imports.Spreadsheets.Cells;

/// <summary>Finds out from all rows how a table writes its dates and times.</summary>
sealed class TimeScan(TableColumns columns, TableMapping mapping)
{
    readonly DateOrderDetector _orders = new();
    readonly HashSet<TableField> _withTimeOfDay = [];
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

    /// <inheritdoc cref="TableFormats.HasRanges"/>
    public bool HasRanges { get; private set; }

    /// <returns>False if the text isn't a time.</returns>
    public bool Add(TableField field, string text, string location)
    {
        if (field.IsClock() && !mapping.IsLegacy)
        {
            HasDottedTimes |= ClockText.IsDotted(text);
            if (_decimal is null && ClockText.IsDecimal(text))
                _decimal = (field, $"{NearNames.Shown(text)} ({location})");
        }
        HasRanges = HasRanges || ClockText.MisreadRange(text) is not null;
        if (ClockText.Parse(field, text, mapping.Reading, HasDottedTimes) is not { } time)
            return false;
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
        return true;
    }

    /// <summary>
    /// The fields whose columns have times of day. A column in which every time is midnight usually holds dates or
    /// placeholders. It counts as times only if the column for the other end of the same period has times, as in a
    /// shift from 16:00 to 00:00.
    /// </summary>
    public HashSet<TableField> FieldsWithTimeOfDay()
    {
        var fields = new HashSet<TableField>(_withTimeOfDay);
        if (mapping.IsLegacy)
            return fields;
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
