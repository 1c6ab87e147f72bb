using Cronos;

namespace Pipeline.Analysis.Schedules;

/// <summary>
/// The times at which a schedule is due, as in crontab(5). If both day of month and day of week are restricted, either
/// may match, whereas Cronos would require both.
/// </summary>
sealed class DueTimes
{
    const int DayOfMonth = 2,
        DayOfWeek = 4;

    static readonly (int Min, int Max)[] FieldRanges = [(0, 59), (0, 23), (1, 31), (1, 12), (0, 7)];

    static readonly DateTime SearchStart = new(2000, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    readonly IReadOnlyList<CronExpression> _alternatives;
    readonly TimeZoneInfo _zone;

    /// <summary>
    /// Whether a time that the clocks repeat is due twice, and whether one that they skip is left out.
    /// </summary>
    readonly bool _isInterval,
        _isEveryHour;

    DueTimes(IReadOnlyList<CronExpression> alternatives, TimeZoneInfo zone, string[] fields)
    {
        (_alternatives, _zone) = (alternatives, zone);
        _isEveryHour =
            fields is [_, "*", ..] || fields[0].ToLowerInvariant() is "@hourly" or "@every_minute" or "@every_second";
        _isInterval = _isEveryHour || fields.Take(2).Any(field => field.AsSpan().ContainsAny("*-/"));
    }

    /// <summary>The time zone of the fields.</summary>
    public TimeZoneInfo Zone => _zone;

    /// <param name="zone">Default UTC.</param>
    /// <exception cref="FormatException">The message names the invalid field.</exception>
    public static DueTimes Parse(string text, TimeZoneInfo? zone = null)
    {
        var fields = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (fields is not ([['@', ..]] or [_, _, _, _, _]))
            throw new FormatException(
                $"\"{text}\" has {fields.Length} fields, but a cron expression has five: minute, hour, day of month, month, day of week."
            );
        var matchesEitherDay = fields.Length > 1 && IsRestricted(fields[DayOfMonth]) && IsRestricted(fields[DayOfWeek]);
        if (fields.Length > 1)
            fields = [.. fields.Zip(FieldRanges, Normalize)];
        List<CronExpression> alternatives;
        try
        {
            alternatives = matchesEitherDay
                ?
                [
                    CronExpression.Parse(WithWildcard(fields, DayOfWeek)),
                    CronExpression.Parse(WithWildcard(fields, DayOfMonth)),
                ]
                : [CronExpression.Parse(string.Join(' ', fields))];
        }
        catch (Exception e) when (e is CronFormatException or MissingSeedException)
        {
            throw new FormatException($"\"{text}\": {e.Message}", e);
        }
        return alternatives.TrueForAll(e => e.GetNextOccurrence(SearchStart) is null)
            ? throw new FormatException($"\"{text}\" never matches a date.")
            : new DueTimes(alternatives, zone ?? TimeZoneInfo.Utc, fields);
    }

    /// <summary>
    /// Rewrites valid crontab(5) syntax that Cronos rejects: <c>*</c> in a list, and a step larger than the field's
    /// range.
    /// </summary>
    static string Normalize(string field, (int Min, int Max) range)
    {
        var items = field.Split(',');
        for (var i = 0; i < items.Length; i++)
        {
            if (items.Length > 1 && items[i].StartsWith('*'))
                items[i] = $"{range.Min}-{range.Max}{items[i][1..]}";
            if (
                items[i].Split('/') is [var values, var step]
                && int.TryParse(step, out var stepSize)
                && stepSize > range.Max
                && stepSize <= FieldRanges[0].Max
            )
                items[i] = values == "*" ? $"{range.Min}" : values.Split('-')[0];
        }
        return string.Join(',', items);
    }

    static bool IsRestricted(string field) => field[0] is not ('*' or '?');

    static string WithWildcard(string[] fields, int index) =>
        string.Join(' ', fields.Select((f, i) => i == index ? "*" : f));

    /// <summary>Returns the first due time after this time, or null if there is none.</summary>
    /// <remarks>
    /// Cronos (0.13.0) only matches local times here. With a time zone, it dates a skipped midnight an hour too early,
    /// and can return the given time itself in Europe/Dublin.
    /// </remarks>
    public DateTime? GetNextOccurrence(DateTime time)
    {
        DateTime? first = null;
        var local = time + GetOffsetsAround(time).Min();
        while (
            _alternatives.Min(e => e.GetNextOccurrence(local)) is { } next
            && !(next - GetOffsetsAround(next).Max() >= first)
        )
            first = ToUtc(local = next).Where(due => due > time).Cast<DateTime?>().Append(first).Min();
        return first;
    }

    /// <summary>The offsets before and after a change of the clocks near this time. Mostly, they are equal.</summary>
    TimeSpan[] GetOffsetsAround(DateTime time) =>
        [_zone.GetUtcOffset(time.AddDays(-1)), _zone.GetUtcOffset(time.AddDays(1))];

    IEnumerable<DateTime> ToUtc(DateTime local)
    {
        var offsets = GetOffsetsAround(local);
        var times = offsets
            .Select(offset => local - offset)
            .Where(utc => utc + _zone.GetUtcOffset(utc) == local)
            .ToList();
        if (times.Count > 0 || _isEveryHour)
            return _isInterval ? times : times.Take(1);
        // The clocks skip this time, so it is due when they change.
        var change = local - offsets[1];
        while (_zone.GetUtcOffset(change) == offsets[0])
            change = change.AddMinutes(1);
        return [change];
    }

    /// <summary>Enumerates the due times after this time.</summary>
    public IEnumerable<DateTime> After(DateTime time)
    {
        while (GetNextOccurrence(time) is { } next)
            yield return time = next;
    }

    /// <summary>Returns the latest due time at or before this time, or null if there is none.</summary>
    /// <remarks>
    /// A binary search with Cronos' forward search. Its backward search (0.13.0) ignores the month field when it steps
    /// back from the first day of a month.
    /// </remarks>
    public DateTime? GetPreviousOccurrence(DateTime time)
    {
        DateTime? latest = null;
        // Nothing is due after `end`, up to `time`.
        var (start, end) = (SearchStart, time);
        while (end - start >= TimeSpan.FromSeconds(1))
        {
            var middle = start + ((end - start) / 2);
            if (GetNextOccurrence(middle) is { } due && due <= time)
                latest = start = due;
            else
                end = middle;
        }
        return latest;
    }
}
