using Pipeline.Features.Pay.Rates;
using Pipeline.Features.Statistics.PayableHours;

namespace Pipeline.Features.Pay.Pricing;

/// <param name="Month">Its first day.</param>
/// <param name="EndsAt">Exclusive.</param>
/// <param name="TimeZone">The zone in which the start dates of rates are read.</param>
sealed record PayMonth(DateOnly Month, DateTime StartsAt, DateTime EndsAt, string TimeZone, DateTime? ClosedAt)
{
    const string Pattern = "yyyy-MM";

    /// <summary>Its <see cref="MonthFingerprint"/> when its adjustments were last booked, or null.</summary>
    public string? Fingerprint { get; init; }

    /// <summary>False if it was closed without booking unpaid work. A closed month can't change, so none is due.</summary>
    public bool ListsUnpaid { get; init; } = true;

    public static string Format(DateOnly month) => month.ToString(Pattern, CultureInfo.InvariantCulture);

    /// <returns>Null if the text is a valid month.</returns>
    public static Problem? Parse(string text, out DateOnly month) =>
        DateOnly.TryParseExact(text, Pattern, CultureInfo.InvariantCulture, DateTimeStyles.None, out month)
        && month.Year is >= 2000 and <= 2999
            ? null
            : Problem.InvalidParameter("month", "must be a month in the years 2000 to 2999, such as 2026-11.");

    public static TimeZoneInfo FindZone(string name) =>
        ZoneNames.TryFind(name, out var zone)
            ? zone
            : throw new TimeZoneNotFoundException(
                $"This host doesn't know the team's time zone {name}. Update tzdata."
            );

    /// <summary>Splits the month into periods in which no rate changes.</summary>
    /// <returns>The start of each period followed by the end of the last, and the first day of each period.</returns>
    public (DateTime[] Edges, DateOnly[] Days) SplitAt(RateTable rates) =>
        SplitAt(rates.All.Select(rate => rate.StartDate).Distinct());

    /// <summary>After a change of the zone, a month can reach up to two days beyond its dates.</summary>
    public (DateTime[] Edges, DateOnly[] Days) SplitIntoDays() =>
        SplitAt(Enumerable.Range(-2, 36).Select(Month.AddDays));

    /// <summary>A date belongs to its calendar month, even if a change of the zone has moved the boundaries.</summary>
    /// <param name="days">The first day of each period.</param>
    public PeriodOfDate PeriodsOf(DateOnly[] days) =>
        date =>
            date >= Month && date < Month.AddMonths(1)
                ? Math.Max(0, Array.FindLastIndex(days, day => day <= date))
                : -1;

    (DateTime[] Edges, DateOnly[] Days) SplitAt(IEnumerable<DateOnly> dates)
    {
        var zone = FindZone(TimeZone);
        var changes = dates.Select(day => TimeBuckets.Begin(day, zone));
        DateTime[] starts = [StartsAt, .. changes.Where(time => time > StartsAt && time < EndsAt).Distinct().Order()];
        return (
            [.. starts, EndsAt],
            Array.ConvertAll(starts, start => DateOnly.FromDateTime(TimeZoneInfo.ConvertTimeFromUtc(start, zone)))
        );
    }
}
