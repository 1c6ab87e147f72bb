namespace Pipeline.Features.People.Calendar;

/// <summary>Validates a calendar that a caller has sent.</summary>
static class CalendarRules
{
    const int EntriesMax = 500,
        DaysMax = 3000,
        NameCharactersMax = 100;

    /// <summary>Also sorts the lists and corrects the zone's spelling.</summary>
    /// <returns>Null if the calendar is valid.</returns>
    public static Problem? Check(ref TeamCalendar calendar)
    {
        var (zoneName, weekdays, entries) = calendar;
        if (zoneName is not null)
        {
            // The system also finds Windows names and files such as localtime, which browsers don't know.
            if (!ZoneNames.TryFind(zoneName, out var zone) || !zone.HasIanaId || !char.IsAsciiLetterUpper(zone.Id[0]))
                return Problem.InvalidParameter(
                    "time_zone",
                    "must be null or an IANA time zone, such as Asia/Shanghai."
                );
            zoneName = zone.Id;
        }
        if (weekdays is not null)
        {
            var week = Array.ConvertAll(TeamCalendar.Week, TeamCalendar.NameOf);
            if (weekdays.Length == 0 || weekdays.Except(week).Any())
                return Problem.InvalidParameter(
                    "working_weekdays",
                    $"must be null, or list at least one of {string.Join(", ", week)}."
                );
            weekdays = [.. week.Intersect(weekdays)];
        }
        if (entries.Select(Check).FirstOrDefault(problem => problem is not null) is { } invalid)
            return invalid;
        if (entries.Length > EntriesMax || entries.Sum(entry => entry.Count) > DaysMax)
            return InvalidDays(
                $"A calendar can have {EntriesMax} entries with {DaysMax} days in all. Remove old ones."
            );
        entries = [.. entries.OrderBy(entry => entry.From)];
        foreach (var (earlier, later) in entries.Zip(entries.Skip(1)))
            if (later.From <= earlier.To)
                return InvalidDays($"{later.From:O} is in two entries. Shorten or remove one of them.");
        calendar = new TeamCalendar(zoneName, weekdays, entries);
        return null;
    }

    static Problem? Check(SpecialDays? entry) =>
        entry switch
        {
            null => InvalidDays("An entry is null. Send an object with from and to."),
            { Count: < 1 } => InvalidDays($"The last day, {entry.To:O}, must not be before the first, {entry.From:O}."),
            { From.Year: < 2000 } or { To.Year: > 2999 } => InvalidDays("Dates must be in the years 2000 to 2999."),
            { Name: { } name } when name.Length > NameCharactersMax || name.Any(char.IsControl) => InvalidDays(
                $"A name can have at most {NameCharactersMax} characters, and no control characters."
            ),
            _ => null,
        };

    static Problem InvalidDays(string message) => new(400, "invalid_parameter", message) { Parameter = "special_days" };
}
