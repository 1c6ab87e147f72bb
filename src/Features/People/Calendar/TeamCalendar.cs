namespace Pipeline.Features.People.Calendar;

/// <summary>Consecutive days off, or extra working days.</summary>
/// <param name="To">The last day, which is included.</param>
/// <param name="IsWorking">False for days off, and true for extra working days.</param>
/// <param name="Name">Such as New Year.</param>
sealed record SpecialDays(DateOnly From, DateOnly To, bool IsWorking = false, string? Name = null)
{
    internal int Count => To.DayNumber - From.DayNumber + 1;
}

/// <summary>When a team works.</summary>
/// <param name="TimeZone">The IANA time zone of requests without tz. If null, they use UTC.</param>
/// <param name="WorkingWeekdays">Such as monday. If null, they are learned from each project's work.</param>
/// <param name="SpecialDays">The exceptions to the working weekdays. They must not overlap.</param>
sealed record TeamCalendar(string? TimeZone, string[]? WorkingWeekdays, SpecialDays[] SpecialDays)
{
    public static readonly TeamCalendar Empty = new(null, null, []);

    /// <summary>From Monday to Sunday.</summary>
    public static readonly DayOfWeek[] Week = [.. Enumerable.Range(1, 7).Select(day => (DayOfWeek)(day % 7))];

    public static string NameOf(DayOfWeek weekday) => weekday.ToString().ToLowerInvariant();
}
