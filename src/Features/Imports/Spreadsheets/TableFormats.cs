using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Features.Imports.Spreadsheets;

/// <summary>
/// The formats of a table's cells. A single cell can be ambiguous, so they are inferred from all rows.
/// </summary>
/// <param name="Order">The order in dates such as <c>1/12/2026</c>.</param>
/// <param name="FieldsWithTimeOfDay">
/// The fields that have times of day. In all others, midnight means a date without a time.
/// </param>
/// <param name="Unit">The unit of durations that don't have their own.</param>
/// <param name="FloatIdFields">Fields whose ids were all written as floats: <c>12.0</c> means 12.</param>
sealed record TableFormats(
    DateOrder Order,
    IReadOnlySet<TableField> FieldsWithTimeOfDay,
    DecimalSign Sign,
    DurationUnit? Unit,
    TimeZoneInfo Zone,
    IReadOnlySet<TableField> FloatIdFields
)
{
    /// <summary>Breaks without a unit are in hours if they are below this number, and otherwise in minutes.</summary>
    public const double BreakHoursMax = 5;

    /// <summary>
    /// Whether a timestamp at midnight means a date without a time. It does if more than about one in ten timestamps is
    /// midnight. People rarely finish work at that moment, but programs append it to every date as soon as one row has
    /// a time of day.
    /// </summary>
    public bool MidnightsAreDates { get; init; }

    /// <inheritdoc cref="TableMapping.NamingZone"/>
    public required TimeZoneInfo NamingZone { get; init; }

    /// <summary>
    /// Whether times of day are written like <c>9.00</c>. Then <c>0.30</c> means 0:30, and not 0.3 days.
    /// </summary>
    public bool HasDottedTimes { get; init; }

    /// <summary>
    /// The table's offsets behind UTC. If one time ends in <c>14:00-05:00</c>, then <c>19:00-05:00</c> isn't a range.
    /// Null if the table also has ranges that these offsets don't explain.
    /// </summary>
    public IReadOnlySet<TimeSpan>? Offsets { get; init; }

    public DurationUnit BreakUnit { get; init; } = DurationUnit.Minutes;

    /// <returns>Null if the text isn't a valid time.</returns>
    public CellTime? Time(TableField field, string text)
    {
        if (ClockText.Parse(field, text, HasDottedTimes, Offsets) is not { } time)
            return null;
        var date = time.Date(Order);
        return time.HasDate && date is null
            ? null
            : new CellTime(
                date,
                time.TimeOfDay == TimeSpan.Zero && !FieldsWithTimeOfDay.Contains(field) ? null : time.TimeOfDay,
                time.ZoneName is { } name ? ZoneAbbreviations.OffsetOf(name, NamingZone) : time.Offset
            )
            {
                MayBeAfternoon = time.MayBeAfternoon,
            };
    }

    /// <returns>Null if the number isn't a whole number.</returns>
    public double? Count(ParsedNumber? number) =>
        number is { IsAmbiguousWhole: true } ambiguous ? ambiguous.Value(Sign) : number?.Whole;

    /// <returns>Null if the text isn't a valid duration.</returns>
    public double? Milliseconds(string text) => ParsedDuration.Parse(text)?.Milliseconds(Unit, Sign);

    /// <summary>
    /// A break of <c>0:30</c> or <c>1:00</c> is in hours and minutes, whatever the column's name says.
    /// </summary>
    /// <returns>Null if the text isn't a valid duration.</returns>
    public double? BreakMilliseconds(string text) =>
        text.ToLowerInvariant() is "no" or "none" or "nil" or "no break" ? 0
        : ParsedDuration.Parse(text) is not { } duration ? null
        : !duration.IsNumber
        && duration.Milliseconds(DurationUnit.Hours, Sign) is < BreakHoursMax * 3_600_000 and var ms
            ? ms
        : duration.Milliseconds(duration.IsNumber ? BreakUnit : DurationUnit.Minutes, Sign);
}

/// <summary>A date, a time of day, or both.</summary>
readonly record struct CellTime(DateOnly? Date, TimeSpan? TimeOfDay, TimeSpan? Offset)
{
    /// <inheritdoc cref="ParsedTime.MayBeAfternoon"/>
    public bool MayBeAfternoon { get; init; }
}
